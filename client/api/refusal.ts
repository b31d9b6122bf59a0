import * as z from 'zod';
import { parseJson } from '../../contracts/lib/parse-json.ts';

const problemSchema = z.object({
  code: z.string(),
  detail: z.string(),
  subject: z.string().optional(),
  asOf: z.string().optional(),
  requestId: z.string().optional(),
  problems: z.array(z.object({ field: z.string(), message: z.string() })).optional(),
  movedTo: z.object({ tenantId: z.string(), id: z.string(), url: z.string(), region: z.string() }).optional(),
});
/** A REST API writes `Message` if IAM has denied the request (aws-samples/aws-cross-account-private-api-demo#1). */
const gatewaySchema = z.union([
  z.object({ message: z.string() }),
  z.object({ Message: z.string() }).transform(({ Message }) => ({ message: Message })),
]);

/** The body of an error response. Only the API's own errors have a `code`; the others come from API Gateway or a proxy. */
export type Refusal = Partial<z.infer<typeof problemSchema>> & { readonly detail: string };

export function readRefusal(text: string): Refusal {
  const json = parseJson(text);
  return (
    problemSchema.safeParse(json).data ?? {
      detail: gatewaySchema.safeParse(json).data?.message ?? text.slice(0, 200),
    }
  );
}

/** The code of a refusal that has none, because it comes from API Gateway or a proxy. */
export function gatewayCodeOf(status: number): 'forbidden' | 'throttled' | 'unexpected-answer' {
  if (status === 401 || status === 403) return 'forbidden';
  return status === 429 ? 'throttled' : 'unexpected-answer';
}

/** Whether the same request may succeed later. The API answers 503 to ask for a retry. */
export const isTransientStatus = (status: number | undefined): boolean =>
  [429, 500, 502, 503, 504].includes(status ?? 0);
