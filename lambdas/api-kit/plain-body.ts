import type * as z from 'zod';
import { problemsOf } from '../../contracts/api/requests/issues.ts';
import type { BodyReader } from './endpoint.ts';

/** Reads a body with its schema alone. @param optional a request without body means `{}` */
export const plainBody = <T extends z.ZodType>(schema: T, optional = false): BodyReader<z.output<T>> => ({
  schema,
  optional,
  read(raw) {
    const parsed = schema.safeParse(raw);
    return parsed.success
      ? { value: parsed.data, problems: [] }
      : { value: raw as z.output<T>, problems: problemsOf(parsed.error) };
  },
});
