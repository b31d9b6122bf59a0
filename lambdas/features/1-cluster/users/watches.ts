// etcd checks the permission for a watch only when it begins (`isWatchPermitted` in server/etcdserver/api/v3rpc/watch.go),
// and has no call that ends one. So a loss of read access is complete only when each member's etcd has been restarted.

import { grantsFor, losesReading } from '../../../../contracts/etcd/users.ts';
import { allKeys } from '../../../../contracts/spec/users.ts';
import type { UsersAnswer } from '../../../../contracts/wire/users.ts';
import { activityOf } from '../../../engine/activity-of.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { modeFor } from './order.ts';
import { awaitsFirstUsers, requestsOf } from './state.ts';
import { remembering, withState } from './store.ts';

/** Whether some client may read less with authentication than without. */
const restrictsSomebody = ({ spec, users }: TenantRecord): boolean =>
  spec.clientCas.length > 0 ||
  users?.removed !== undefined ||
  users?.foreign !== undefined ||
  Object.values(spec.users).some((permissions) => losesReading(grantsFor(allKeys), grantsFor(permissions)));

/** Whether a request that turns `before` into `after` is followed by restarts. */
export function closesWatches(before: TenantRecord, after: TenantRecord): boolean {
  const isSwitch = before.spec.auth === 'off' && after.spec.auth === 'on';
  const isLoss = after.users?.loss !== before.users?.loss || (isSwitch && restrictsSomebody(after));
  return isLoss && activityOf(after).isObserved;
}

/** @returns undefined unless the order has taken read access away from a cluster that clients may have reached */
export function withOpenWatches(
  tenant: TenantRecord,
  ordered: TenantRecord,
  { auth, authRevision, lossRevision = 0 }: UsersAnswer,
): TenantRecord | undefined {
  const { loss, applied, waiting } = ordered.users ?? {};
  const isSwitch = applied?.auth !== 'on' && restrictsSomebody(ordered);
  // Only the nanny knows of access that root had granted just before.
  const hasTakenAway = lossRevision > (applied?.authRevision ?? 0);
  const isLoss = modeFor(ordered) !== 'check' && (loss !== undefined || isSwitch || hasTakenAway);
  if (auth === 'off' || !isLoss) return undefined;
  // No client knows a new cluster yet. But an operation waits only if the tenant had members that served.
  if (awaitsFirstUsers(ordered) && waiting === undefined) return undefined;
  const members = [...membersIn(tenant, 'voting'), ...membersIn(tenant, 'learner')].map(({ name }) => name);
  const names = requestsOf(ordered).map(({ name }) => name);
  const users = remembering(tenant.users?.openWatches?.users, names);
  return withState(tenant, { openWatches: { authRevision, members, users } });
}

/** The members that still have to be restarted. */
export const membersWithOpenWatches = ({ users, members }: TenantRecord): string[] =>
  users?.openWatches?.members.filter((name) => ['voting', 'learner'].includes(members[name]?.state ?? '')) ??
  [];

/** @param planned the record from before the restart. A newer loss needs another one. */
export function withWatchesClosed(tenant: TenantRecord, planned: TenantRecord, member: string): TenantRecord {
  const open = tenant.users?.openWatches;
  if (open === undefined || open.authRevision !== planned.users?.openWatches?.authRevision) return tenant;
  return withState(tenant, {
    openWatches: { ...open, members: open.members.filter((name) => name !== member) },
  });
}
