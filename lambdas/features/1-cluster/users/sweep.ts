// Applies changes of the users to a running cluster, regardless of any other work on the tenant, and reports the outcomes.

import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import { notYet } from '../../../engine/step-handler.ts';
import type { SweepDeps } from '../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { controlPlane, type Operation } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { UsersState } from '../../../model/record/users.ts';
import { ended } from '../operations/ended.ts';
import { revocationOf, withRevocation } from '../operations/revocation.ts';
import { hasOutcomes } from './plan.ts';
import { isApplied } from './state.ts';
import { applyUsers } from './steps.ts';
import { withState } from './store.ts';
import { membersWithOpenWatches } from './watches.ts';

type Deps = Pick<SweepDeps, 'store' | 'nannies' | 'dispatcher' | 'clock' | 'ids' | 'log'>;

type Waiting = NonNullable<UsersState['waiting']>[number];

const againSeconds = 2;
/** Longer than the API may take between its writes of the record and of the operation. */
const unannouncedMs = 60_000;

/** @param member through which the users are applied or checked, if that is due */
export async function syncUsers(deps: Deps, tenantId: string, member: string | undefined): Promise<void> {
  const known = await deps.store.get(tenantId);
  const tenant = known && member !== undefined ? await sendOrder(deps, known, member) : known;
  if (tenant === undefined || !hasOutcomes(tenant)) return;
  await endOperations(deps, await closeWatches(deps, tenant));
}

async function sendOrder(
  deps: Deps,
  tenant: TenantRecord,
  member: string,
): Promise<TenantRecord | undefined> {
  const { store, clock } = deps;
  const { tenantId } = tenant;
  const outcome = await applyUsers(deps, tenant, member).catch((error: unknown) => {
    if (error instanceof ControlPlaneError) return notYet(error.message);
    throw error;
  });
  if (outcome.notYet !== undefined) {
    deps.log.warn(`etcd's users were not updated: ${outcome.notYet}`, { tenantId });
    await dispatch(deps, tenant, clock.now(), { kind: 'wanted', controller: 'sweep', seconds: againSeconds });
    return tenant;
  }
  const { tenant: saved, saved: isRecorded } = await updateTenant(deps, tenant, (stored) =>
    outcome.mutate?.(stored),
  );
  if (isRecorded && outcome.event !== 'none') {
    const event = { eventId: deps.ids.ulid(), tenantId, at: clock.now().toISOString() };
    await store.appendEvent({ ...event, kind: 'done', requestedBy: controlPlane, message: outcome.message });
  }
  if (saved === undefined) return undefined;
  // The spec may have changed during the call.
  if (!isApplied(saved) || !isRecorded)
    await dispatch(deps, saved, clock.now(), { kind: 'wanted', controller: 'sweep' });
  // A failover takes the users from the descriptor.
  else if (saved.generation !== tenant.generation || !isApplied(tenant))
    await dispatch(deps, saved, clock.now(), { kind: 'wanted', controller: 'backup' });
  return saved;
}

/** Begins the operation that restarts the members, again if an earlier one has failed. */
async function closeWatches(deps: Deps, known: TenantRecord): Promise<TenantRecord> {
  const isDue = (tenant: TenantRecord) => membersWithOpenWatches(tenant).length > 0 && !revocationOf(tenant);
  if (!isDue(known)) return known;
  const now = deps.clock.now();
  const operation: Operation = {
    operationId: deps.ids.ulid(),
    tenantId: known.tenantId,
    kind: 'withdraw',
    state: 'pending',
    requestedBy: controlPlane,
    createdAt: now.toISOString(),
    updatedAt: now.toISOString(),
    message: 'Closing the watches of users that have lost access',
    steps: [],
  };
  const { tenant = known, saved } = await updateTenant(deps, known, (stored) =>
    isDue(stored) ? withRevocation(stored, operation, now) : undefined,
  );
  if (saved) {
    await deps.store.putOperation(operation);
    await dispatch(deps, tenant, now, { kind: 'changed' });
  }
  return tenant;
}

const deletedText =
  'Nothing was changed, because the user has just been deleted or made in etcd itself. See "nanny user list", and try again.';

/** An operation is closed before it leaves the record. */
async function endOperations(deps: Deps, tenant: TenantRecord): Promise<void> {
  const { waiting = [], openWatches } = tenant.users ?? {};
  const isClosing = membersWithOpenWatches(tenant).length > 0 || revocationOf(tenant) !== undefined;
  const done = new Set<string>();
  for (const entry of waiting) {
    const isDue = entry.outcome !== undefined && !(entry.outcome === 'closing' && isClosing);
    if (isDue && (await endOperation(deps, tenant.tenantId, entry))) done.add(entry.operationId);
  }
  if (done.size === 0 && (isClosing || openWatches === undefined)) return;
  await updateTenant(deps, tenant, (stored) =>
    withState(stored, {
      waiting: stored.users?.waiting?.filter(({ operationId }) => !done.has(operationId)),
      ...(!isClosing && membersWithOpenWatches(stored).length === 0 && { openWatches: undefined }),
    }),
  );
}

/** @returns false if the API may still write the operation's item */
async function endOperation({ store, clock }: Deps, tenantId: string, entry: Waiting): Promise<boolean> {
  const operation = await store.getOperation(tenantId, entry.operationId);
  const now = clock.now();
  if (operation === undefined) return now.getTime() - Date.parse(entry.since) >= unannouncedMs;
  if (operation.endedAt !== undefined) return true;
  await store.putOperation(
    entry.outcome === 'deleted'
      ? ended(operation, 'failed', deletedText, now)
      : ended(operation, 'succeeded', operation.message, now),
  );
  return true;
}
