import * as z from 'zod';
import type { FieldProblem } from '../../../contracts/lib/errors.ts';
import { migrationSourceSchema } from '../../features/migration/state.ts';
import { snapshotSchema } from '../../features/restore/routes/import-snapshot.ts';
import type { ApiDeps } from '../deps.ts';
import { problemsOf } from '../issues.ts';
import { type ReadSpec, readSpec, specInputSchema } from '../spec-input.ts';

/** Removes old members without waiting for clients to discover the new ones. */
const fast = z.boolean().optional();

export const specBodySchema = z.strictObject({ spec: specInputSchema.optional(), fast });

const outer = z.strictObject({ spec: z.unknown().optional(), fast });

export interface SpecBody extends ReadSpec {
  readonly fast: boolean;
}

/** The spec is parsed separately, so that problems inside and outside it are reported together. */
export function readSpecBody(
  raw: unknown,
  deps: Pick<ApiDeps, 'versions' | 'tenantDefaults'>,
): { value: SpecBody; problems: readonly FieldProblem[] } {
  const parsed = outer.safeParse(raw);
  const problems = parsed.success
    ? []
    : problemsOf(parsed.error).map((problem) =>
        problem.field === '' ? { field: 'body', message: problem.message } : problem,
      );
  const isObject = typeof raw === 'object' && raw !== null && !Array.isArray(raw);
  const value = readSpec(
    isObject ? (raw as { spec?: unknown }).spec : undefined,
    deps.versions,
    deps.tenantDefaults,
  );
  return {
    value: { ...value, fast: parsed.data?.fast ?? false },
    problems: [...problems, ...value.problems],
  };
}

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
