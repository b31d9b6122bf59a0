/** What one write does to a tenant. A plan and the write that follows it both use this, so they can be compared. */
import { createHash } from 'node:crypto';
import type { Backup } from '../../../../contracts/api/backups/backup.ts';
import { changedFields, type SpecInput } from '../../../../contracts/api/requests/spec-input.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import { type FieldName, fieldsOfSpec, isWork } from '../../../../contracts/spec/spec.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { isResting } from '../../../engine/activity-of.ts';
import { opensFor, wantedSpec } from '../../../features/1-cluster/operations/deferred.ts';
import { adoptedUsers, declaredUsers } from '../../../features/1-cluster/users/declared.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { effectsOf } from './plan-effects.ts';
import type { Effect, FieldChange } from './plan-schema.ts';

export interface Outcome {
  /** Empty for a new tenant. */
  readonly changes: readonly FieldChange[];
  readonly effects: readonly Effect[];
  /** Equal for two outcomes if a person who has confirmed one has confirmed the other. */
  readonly ifPlan: string;
  readonly isNew: boolean;
}

const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32);

/** No creation needs a confirmation, so its plan says only that the tenant does not exist yet. */
export const creation: Outcome = { changes: [], effects: [], ifPlan: hashOf('new'), isNew: true };

/** The backups, if a request with these fields can depend on them. */
export const backupsFor = async (
  { store }: Pick<ApiDeps, 'store'>,
  tenant: TenantRecord,
  { backup, monthlyBackups }: SpecInput,
): Promise<Backup[]> =>
  isResting(tenant) || (backup ?? monthlyBackups) !== undefined ? store.listBackups(tenant.tenantId) : [];

export function outcomeOf(
  before: TenantRecord | undefined,
  after: TenantRecord,
  backups: readonly Backup[],
  now: Date,
): Outcome {
  const effects = effectsOf(before, after, backups, now);
  if (before === undefined) return { ...creation, effects };
  const [from, to] = [wantedSpec(before), wantedSpec(after)];
  const all = Object.fromEntries(fieldsOfSpec.map(([name]) => [name, to[name] ?? null]));
  const adopted = adoptedUsers(before, declaredUsers(after));
  const fields = new Set(changedFields(all, from));
  if (adopted.length > 0) fields.add('users');
  const changes = [...fields].map((field) => ({
    field,
    from: from[field] ?? null,
    to: to[field] ?? null,
    ...timeOf(field, after, now),
    ...(field === 'users' && adopted.length > 0 && { adopted }),
  }));
  // The price and the number of expiring snapshots drift without any change. Interruptions follow from the changes, or
  // from a password, which a plan does not know.
  const lasting = effects.flatMap(({ code, message }) =>
    code === 'raises-price' || code === 'interrupts-clients' ? [] : [code === 'loses-data' ? code : message],
  );
  return { changes, effects, ifPlan: hashOf([before.id, changes.map(essenceOf), lasting]), isNew: false };
}

function timeOf(field: FieldName, after: TenantRecord, now: Date): Pick<FieldChange, 'when' | 'notBefore'> {
  if (!isWork(field)) return { when: 'now' };
  if (isResting(after)) return { when: 'wake' };
  const deferred = after.deferred?.find(({ wanted = {} }) => field in wanted);
  const opens = deferred && opensFor(after, deferred, now);
  return opens ? { when: 'window', notBefore: opens.toISOString() } : { when: 'operation' };
}

/** Of labels and users, only the entries that change count, so that others can change theirs meanwhile. */
function essenceOf({ field, from, to, adopted }: FieldChange): unknown {
  if (field !== 'labels' && field !== 'users') return [field, to];
  const [before, after] = [new Map(Object.entries(from ?? {})), new Map(Object.entries(to ?? {}))];
  const names = [...new Set([...before.keys(), ...after.keys()])].sort();
  const changed = names.filter((name) => !isSameValue(before.get(name), after.get(name)));
  return [field, changed.map((name) => [name, before.get(name), after.get(name)]), adopted];
}

/**
 * Call it with the record that is about to be written. A write that changes no field passes, because it may repeat one
 * whose answer was lost.
 * @throws ApiError `plan-changed`, `needs-confirmation`
 */
export function requirePlanned(tenantId: string, outcome: Outcome, ifPlan: string | undefined): void {
  const { changes, effects, isNew } = outcome;
  const grave = effects.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message);
  if (ifPlan === undefined || ifPlan === outcome.ifPlan || (changes.length + grave.length === 0 && !isNew))
    return;
  if (ifPlan !== 'harmless') {
    throw new ApiError(
      'plan-changed',
      `Tenant "${tenantId}" has changed since the plan was made, and this request would now have other effects. Nothing was changed. Plan the change again.`,
    );
  }
  if (grave.length > 0)
    throw new ApiError(
      'needs-confirmation',
      `Nothing was changed, because this needs a confirmation: ${grave.join(' ')} To confirm it with the CLI, add --yes.`,
    );
}
