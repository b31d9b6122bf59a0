import {
  describeDeparture,
  describeSuccessor,
  type TenantAddress,
} from '../../../contracts/api/migration/departure.ts';
import type { TenantDocument } from '../../api-kit/tenant-document.ts';
import { roleOf } from '../../model/record/stack-resource.ts';

/** The tenant as the template describes it. */
export interface WantedTenant {
  readonly tenantId: string;
  /** The fields that the template states, and the defaults of those that it no longer states. */
  readonly spec: Readonly<Record<string, unknown>>;
  /** Whether the declared users stay if `spec` has no `users`. */
  readonly keepUsers?: boolean;
  /** Whether an existing tenant may be adopted. */
  readonly adopt: boolean;
  readonly finalBackup: boolean;
  /** Whether the tenant outlives the resource. */
  readonly retained: boolean;
  readonly timeoutMs: number;
}

export type Ask =
  | { readonly kind: 'create'; readonly wanted: WantedTenant }
  | { readonly kind: 'update'; readonly wanted: WantedTenant; readonly physicalId: string }
  | { readonly kind: 'delete'; readonly wanted: WantedTenant; readonly physicalId: string };

/**
 * The progress of a CloudFormation request. It is passed in the event when the function continues in a new invocation.
 */
export interface Progress {
  readonly startedAt: string;
  /** This request created the tenant. If the request fails, the tenant is deleted again. */
  readonly created?: boolean;
  readonly operationId?: string;
  /** The API's last response: nothing to change, operation started, try later, or deletion protection is on. */
  readonly answer?: 'agreed' | 'accepted' | 'busy' | 'protected';
  /** The effects of the changes that the API has accepted, each with its code. */
  readonly effects?: readonly string[];
  /** The id of the tenant that the request applies to, in case its name is reused. */
  readonly id?: string;
}

/**
 * Whether the current tenant of the name belongs to this stack. Names can be reused, so it may belong to another team.
 * `unknown`: neither the secret nor the tenant's operations identify the owner.
 */
export type Whose = 'own' | 'other' | 'unknown';

type OperationRef = NonNullable<TenantDocument['operation']>;

export interface Observed {
  readonly tenant?: Pick<
    TenantDocument,
    'phase' | 'reason' | 'operation' | 'remediation' | 'spec' | 'createdAt' | 'id' | 'restoredFrom'
  > & {
    readonly aside: readonly Pick<OperationRef, 'operationId'>[];
    readonly departure?: TenantDocument['departure'] | undefined;
    readonly stackResources: TenantDocument['stackResources'];
  };
  /** For a deletion: why it must leave the tenant. */
  readonly keptBecause?: string | undefined;
  /** The successor of a tenant that was deleted after a move. */
  readonly movedTo?: TenantAddress;
  /** Absent if `isNew(ask)`, because such a request creates or adopts a tenant. */
  readonly whose?: Whose | undefined;
  /** ARN of the caller that requested its creation; absent when that is no longer known. */
  readonly creator?: string;
  /** The state of the operation in `progress`. */
  readonly tracked?: { readonly kind: string; readonly state: string; readonly message: string };
}

export type Move =
  | { readonly do: 'put' }
  | { readonly do: 'delete' }
  /** Deletes the resource, but not its tenant. */
  | { readonly do: 'release'; readonly tenantId: string; readonly note: string }
  /** Turns off deletion protection for a tenant that has never held data. */
  | { readonly do: 'unprotect' }
  | { readonly do: 'wait'; readonly why: string }
  /** The tenant is as wanted; `note` says what it still waits for. */
  | { readonly do: 'finish'; readonly note?: string }
  /** Fails an update of a tenant that has moved, but lets its rollback succeed. */
  | { readonly do: 'refuse-update'; readonly reason: string }
  | { readonly do: 'fail'; readonly reason: string };

/** Physical id for a tenant that was never created, so that the Delete of CloudFormation's rollback does nothing. */
export const refusedId = (tenantId: string): string => `refused:${tenantId}`;
export const isRefused = (physicalId: string): boolean => physicalId.startsWith('refused:');

/** Whether the request is for a tenant that this resource did not represent before. */
export const isNew = (ask: Ask): boolean =>
  ask.kind === 'create' || (ask.kind === 'update' && ask.physicalId !== ask.wanted.tenantId);

/** Clocks of the function and of the API may differ by so much. */
const skewMs = 5_000;

/** Whether this request created the tenant, even if the API's response was lost. */
export const hasMade = (seen: Observed, progress: Progress, roleName: string): boolean =>
  isBy(seen.creator, roleName) &&
  seen.tenant?.phase !== 'deleting' &&
  Date.parse(seen.tenant?.createdAt ?? '') >= Date.parse(progress.startedAt) - skewMs;

/** A session of the role, and no user, token or other role that only has its name somewhere. */
export const isBy = (arn: string | undefined, roleName: string): boolean => roleOf(arn) === roleName;

/** Level-triggered: the same observation always gives the same move. */
export function plan(ask: Ask, seen: Observed, progress: Progress, roleName: string, now: Date): Move {
  const { tenant } = seen;
  const { tenantId, timeoutMs } = ask.wanted;
  const minutes = Math.round(timeoutMs / 60_000);
  const deadline = Date.parse(progress.startedAt) + timeoutMs;
  const wait = (why: string): Move =>
    now.getTime() < deadline
      ? { do: 'wait', why }
      : { do: 'fail', reason: `Tenant "${tenantId}" was not ready within ${minutes} minutes: ${why}` };
  if (ask.kind === 'delete') return planDelete(ask.physicalId, seen, progress, wait);
  const moved = planMoved(ask, seen);
  if (moved) return moved;

  if (tenant === undefined) {
    if (!isNew(ask) || progress.created)
      return {
        do: 'fail',
        reason: `Tenant "${tenantId}" is gone: it was deleted, but not by this stack. ${adviceAfterDeletion}`,
      };
    return now.getTime() < deadline ? { do: 'put' } : wait('it could not be created');
  }
  if (isNew(ask) && tenant.phase === 'deleting') return wait('a tenant of this name is still being deleted');
  const reason = whyNotManaged(ask, { ...seen, tenant }, progress, roleName);
  if (reason !== undefined) return { do: 'fail', reason };
  // A change of the users is no work on the members, so the tenant does not list its operation.
  if (seen.tracked?.kind === 'update' && seen.tracked.state === 'running')
    return wait(`etcd does not have this change yet: ${seen.tracked.message}`);
  return planSpec(tenantId, { ...seen, tenant }, progress, { now, deadline, wait });
}

function planMoved(ask: Ask, { tenant, movedTo = tenant?.departure?.to }: Observed): Move | undefined {
  if (movedTo === undefined || isNew(ask)) return undefined;
  const what = tenant?.departure ? describeDeparture(tenant.departure) : describeSuccessor(movedTo);
  const advice = `Once the move is finished, deploy the stack against that deployment, with tenantName: '${movedTo.tenantId}' and adopt: true.`;
  return {
    do: 'refuse-update',
    reason: `Tenant "${ask.wanted.tenantId}" ${what}. Nothing was changed. ${advice}`,
  };
}

type SeenTenant = Observed & Required<Pick<Observed, 'tenant'>>;

/** Why the stack cannot manage the existing tenant. */
function whyNotManaged(ask: Ask, seen: SeenTenant, progress: Progress, roleName: string): string | undefined {
  const { tenant } = seen;
  const { tenantId, adopt } = ask.wanted;
  if (isNew(ask) && !progress.created && !adopt && !(ask.kind === 'update' && isBy(seen.creator, roleName)))
    return takenText(tenantId);
  if (seen.whose === 'other') return otherText(tenantId);
  if (seen.whose === 'unknown' && !adopt) return unknownText(tenantId);
  if (tenant.phase === 'deleting')
    return `Tenant "${tenantId}" is being deleted, not by this stack. ${adviceAfterDeletion}`;
  if (tenant.phase === 'failed')
    return `Tenant "${tenantId}" has failed: ${tenant.reason ?? 'its timeline says why'}`;
  return undefined;
}

/** These leave the cluster's address, identity and CA as they are. */
const harmlessKinds: readonly string[] = ['scale', 'resize', 'patch', 'replace', 'backup', 'drill'];

/** The tenant's operation, unless the API has taken the template's spec and that operation has nothing to do with it. */
export function awaitedOperation(
  { operation, aside }: NonNullable<Observed['tenant']>,
  { answer, operationId }: Progress,
): OperationRef | null {
  const isAnswered = answer === 'agreed' || answer === 'accepted';
  const isOwnOpen = [operation, ...(aside ?? [])].some((each) => each?.operationId === operationId);
  return isAnswered && !isOwnOpen && harmlessKinds.includes(operation?.kind ?? '') ? null : operation;
}

/** Sends the template's spec, and waits until the tenant has it. */
function planSpec(
  tenantId: string,
  seen: SeenTenant,
  progress: Progress,
  { now, deadline, wait }: { now: Date; deadline: number; wait: (why: string) => Move },
): Move {
  const { tenant } = seen;
  const operation = awaitedOperation(tenant, progress);
  const { answer } = progress;
  const isLater = Date.parse(operation?.startsAt ?? '') >= deadline && answer !== 'busy';
  if (operation !== null && !isLater)
    return answer === undefined
      ? { do: 'put' }
      : wait(`its ${operation.kind} is in progress: ${operation.message}`);
  if (answer === 'agreed') {
    const note =
      operation && `its ${operation.kind} waits for the maintenance window at ${operation.startsAt}`;
    return { do: 'finish', ...(note && { note }) };
  }
  if (answer === 'accepted' && seen.tracked?.state === 'failed') {
    const { kind, message } = seen.tracked;
    return { do: 'fail', reason: `The ${kind} of tenant "${tenantId}" failed: ${message}` };
  }
  if (now.getTime() < deadline) return { do: 'put' };
  return wait(tenant.remediation?.message ?? 'its spec is not yet what the template says');
}

function planDelete(
  tenantId: string,
  { tenant, whose, keptBecause }: Observed,
  { answer }: Progress,
  wait: (why: string) => Move,
): Move {
  if (tenant === undefined) return { do: 'finish' };
  if (whose === 'other')
    return { do: 'finish', note: `"${tenantId}" is another tenant now, which is left alone` };
  if (keptBecause !== undefined)
    return { do: 'release', tenantId, note: `"${tenantId}" is not deleted, because ${keptBecause}` };
  if (whose === 'unknown') return { do: 'fail', reason: unknownText(tenantId) };
  if (tenant.phase === 'deleting') return wait(tenant.operation?.message ?? 'it is being deleted');
  if (answer !== 'protected') return { do: 'delete' };
  // Deletion protection must not block the rollback of a create that never completed.
  if (tenant.phase === 'creating' || tenant.phase === 'failed') return { do: 'unprotect' };
  return {
    do: 'fail',
    reason:
      'The tenant has deletion protection, and so the stack cannot delete it. Deploy it with deletionProtection: false ' +
      'first, or keep the tenant with removalPolicy RETAIN.',
  };
}

const adviceAfterDeletion =
  'Nothing was changed, because an empty cluster in its place would look like data loss. Its backups stay for 35 days ' +
  '(nanny backup list); remove the resource from the stack, or give it another tenantName.';

const otherText = (tenantId: string): string =>
  `The tenant "${tenantId}" of this stack was deleted by other means, and another tenant has the name now. That tenant was not ` +
  'changed. Remove the resource from the stack, or give it another tenantName.';

const unknownText = (tenantId: string): string =>
  `It is not certain that the tenant "${tenantId}" belongs to this stack: the secret of the stack holds no credentials of it, and no known operation ` +
  'shows that the stack created it. Nothing was changed. If the tenant belongs to the stack, deploy it with adopt: true; if not, remove it with removalPolicy RETAIN.';

const takenText = (tenantId: string): string =>
  `Tenant "${tenantId}" already exists, and this resource did not create it. Choose another tenantName, or take it over ` +
  'with adopt: true; the stack then updates and deletes it. Also set adopt: true if you have moved the construct.';
