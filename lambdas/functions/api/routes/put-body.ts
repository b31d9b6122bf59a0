import * as z from 'zod';
import { problemsOf } from '../../../../contracts/api/requests/issues.ts';
import type { FieldProblem } from '../../../../contracts/lib/errors.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { readSpecBody, type SpecBody, specBodySchema } from '../../../api-kit/spec-body.ts';
import { snapshotSchema } from '../../../features/4-lifecycle/restore/routes/import-snapshot.ts';
import { migrationSourceSchema } from '../../../model/record/migration.ts';

/** The data that a new tenant starts with. */
const initialDataSchema = z.object({
  snapshot: snapshotSchema.optional(),
  /** A running etcd, and the size of its database. The members wait for a copy of it. */
  migrateFrom: migrationSourceSchema.extend({ bytes: z.int().min(1) }).optional(),
});

export const putBodySchema = specBodySchema.extend(initialDataSchema.shape);

export type PutBody = SpecBody & z.infer<typeof initialDataSchema>;

/** Like `readSpecBody`, plus the snapshot or the cluster from which a new tenant starts. */
export function readPutBody(
  raw: unknown,
  deps: Pick<ApiDeps, 'versions' | 'tenantDefaults'>,
): { value: PutBody; problems: readonly FieldProblem[] } {
  const isObject = typeof raw === 'object' && raw !== null && !Array.isArray(raw);
  if (!isObject) return readSpecBody(raw, deps);
  const { snapshot, migrateFrom, ...rest } = raw as Record<string, unknown>;
  const parsed = initialDataSchema.safeParse({ snapshot, migrateFrom });
  const { value, problems } = readSpecBody(rest, deps);
  const both =
    snapshot && migrateFrom ? [{ field: 'migrateFrom', message: 'cannot be combined with "snapshot"' }] : [];
  return {
    value: { ...value, ...parsed.data },
    problems: [...problems, ...(parsed.success ? both : problemsOf(parsed.error))],
  };
}
