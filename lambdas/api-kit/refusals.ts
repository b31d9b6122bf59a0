/**
 * Why the state of a tenant does not allow a request. The routes enforce these rules and the tenant document reports
 * them, so they read nothing but the record.
 */

import { describeDeparture, successorOf } from '../../contracts/api/migration/departure.ts';
import { operationNoun } from '../../contracts/api/wording/operations.ts';
import type { RequestKind } from '../engine/activities.ts';
import { activityOf, hasMoved, isResting } from '../engine/activity-of.ts';
import { deferredOf, resumable } from '../features/1-cluster/operations/deferred.ts';
import { quotaTooSmall } from '../features/1-cluster/space/observe.ts';
import { lastOf } from '../features/2-records/backup/catalogue/last.ts';
import { replacesAll } from '../features/2-records/certificates/ca.ts';
import { cancel } from '../features/5-oversight/cancellation/cancel.ts';
import { isBeingDeleted } from '../model/deletion.ts';
import { membersIn } from '../model/members.ts';
import type { Operation } from '../model/operation.ts';
import { handoverOf } from '../model/record/handover.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { ApiError, type ApiProblemCode, MovedError } from './problem.ts';
import { joinsRunningOperation, type WorkKind } from './spec-work.ts';

export interface Refusal {
  readonly code: ApiProblemCode;
  /** A sentence that a user interface can show beside a button. */
  readonly reason: string;
  /** What the sender of the request should do. The CLI and the console show it too, so it names no route. */
  readonly advice?: string;
  readonly retrySeconds?: number;
}

type Rule = (tenant: TenantRecord) => Refusal | undefined;

/** The names are public: see "Accepted requests" in docs/reference/api.md. */
export const requestRules = {
  update: whyNoUpdate,
  scale: (tenant) => whyNoSpecWork(tenant, 'scale'),
  resize: (tenant) => whyNoSpecWork(tenant, 'resize'),
  upgrade: (tenant) => whyNoSpecWork(tenant, 'patch'),
  replace: whyNotIdle,
  backup: (tenant) => whyNotBackedUp(tenant, 'no backup can be taken'),
  drill: whyNoDrill,
  restore: whyNoRestore,
  clone: whyNoUpdate,
  hibernate: (tenant) => whyNotHealthy(tenant, 'hibernated'),
  wake: whyNoWake,
  connect: (tenant) => whyMoved(tenant) ?? whyNoConnection(tenant),
  issue: (tenant) => whyMoved(tenant) ?? whyNoUpdate(tenant) ?? whyCaIsRetired(tenant) ?? whyNoCa(tenant),
  revoke: (tenant) => whyMoved(tenant) ?? whyNoCa(tenant) ?? whyNoUpdate(tenant),
  rotateCa: (tenant) => whyNotIdle(tenant) ?? whyNoCa(tenant) ?? whyNoSecondRotation(tenant),
  finishRotation: (tenant) => whyNotIdle(tenant) ?? whyNoRotationWaits(tenant),
  // It can speed up a rotation that is in progress.
  retireCa: (tenant) =>
    isRotating(tenant) ? undefined : (whyNotIdle(tenant, 'retire-ca') ?? whyNoCa(tenant)),
  delete: (tenant) => whyNoUpdate(tenant) ?? whyProtected(tenant) ?? whyHeld(tenant),
} satisfies Record<string, Rule>;

export type RequestName = keyof typeof requestRules;

/** @throws ApiError */
export const requireAccepted = (tenant: TenantRecord, request: RequestName): void =>
  refuseIf(tenant, requestRules[request](tenant));

/** From the cutover of a move on, a change of access would not reach the new tenant. @throws ApiError */
export const requireAccessChangeable = (tenant: TenantRecord): void =>
  refuseIf(tenant, whyMoved(tenant) ?? whyNoUpdate(tenant));

function refuseIf(tenant: TenantRecord, refusal: Refusal | undefined): void {
  if (refusal?.code === 'moved') throw new MovedError('moved', refusal.reason, tenant.departure!.to);
  if (refusal !== undefined) throw errorOf(refusal);
}

export const errorOf = ({ code, reason, advice, retrySeconds }: Refusal): ApiError =>
  new ApiError(
    code,
    advice ? `${reason} ${advice}` : reason,
    retrySeconds ? { 'retry-after': String(retrySeconds) } : {},
  );

const whenAvailable = 'Try again when it is available.';

/** Reads the table of activities. @param why the refusal, unless the tenant is being deleted */
function whyNotInActivity(tenant: TenantRecord, request: RequestKind, why = busy): Refusal | undefined {
  if (activityOf(tenant).accepts.includes(request)) return undefined;
  if (!isBeingDeleted(tenant)) return whyMoved(tenant) ?? why(tenant);
  const reason = `Tenant "${tenant.tenantId}" is being deleted.`;
  return { code: 'deleting', reason, advice: 'Wait until it is gone, then create it again.' };
}

function whyMoved(tenant: TenantRecord): Refusal | undefined {
  if (!hasMoved(tenant)) return undefined;
  return {
    code: successorOf(tenant) ? 'moved' : 'conflict',
    reason: `Tenant "${tenant.tenantId}" ${describeDeparture(tenant.departure!)}.`,
  };
}

/** Until the commit of its move, the tenant may have the only copy of its data. */
const whyHeld: Rule = (tenant) => (tenant.departure?.state === 'held' ? whyMoved(tenant) : undefined);

function whyNoUpdate(tenant: TenantRecord): Refusal | undefined {
  return whyNotInActivity(tenant, 'update');
}

/**
 * Operations run one at a time. A repair in progress does not block the request: it finishes first, and the operation
 * starts when the cluster is healthy.
 */
export function whyNotIdle(tenant: TenantRecord, request: RequestKind = 'change'): Refusal | undefined {
  return whyNotInActivity(tenant, request) ?? (tenant.operation && underWay(tenant));
}

function busy(tenant: TenantRecord): Refusal {
  const { tenantId, operation, status } = tenant;
  const { name, controller } = activityOf(tenant);
  if (controller === 'create' || operation?.kind === 'create') {
    const reason = `Tenant "${tenantId}" is still being created.`;
    return { code: 'still-creating', reason, advice: whenAvailable, retrySeconds: 5 };
  }
  if (operation !== undefined) return underWay(tenant);
  if (name === 'hibernated') {
    const advice = `Wake it up first: nanny wake ${tenantId}`;
    return { code: 'not-available', reason: `Tenant "${tenantId}" is hibernated.`, advice };
  }
  if (name === 'failed' && 'reason' in status) {
    const reason = `Tenant "${tenantId}" has failed: ${status.reason}.`;
    return { code: 'not-available', reason, advice: 'Delete it and create it again.' };
  }
  const reason = `Tenant "${tenantId}" has lost its quorum and is being recovered.`;
  return { code: 'recovering', reason, advice: whenAvailable, retrySeconds: 15 };
}

function underWay(tenant: TenantRecord): Refusal {
  const { tenantId, operation } = tenant;
  const { kind, operationId } = operation!;
  const isCancellable = whyNoCancellation(tenant, operation!) === undefined;
  return {
    code: 'operation-under-way',
    reason: `Tenant "${tenantId}" has a ${operationNoun(kind)} in progress, and operations run one at a time.`,
    advice: `Try again when it has ended${isCancellable ? `, or cancel it: nanny cancel ${tenantId} ${operationId}` : '.'}`,
    retrySeconds: 15,
  };
}

function whyNoSpecWork(tenant: TenantRecord, work: WorkKind): Refusal | undefined {
  const startsNothing = isResting(tenant) || joinsRunningOperation(tenant, work) || deferredOf(tenant, work);
  return startsNothing ? whyNoUpdate(tenant) : whyNotIdle(tenant);
}

function whyNotBackedUp(tenant: TenantRecord, consequence: string): Refusal | undefined {
  if (activityOf(tenant).isBackedUp) return whyNoUpdate(tenant);
  const reason = `Tenant "${tenant.tenantId}" is ${tenant.status.phase}: ${consequence}.`;
  return whyMoved(tenant) ?? whyNoUpdate(tenant) ?? { code: 'not-available', reason, advice: whenAvailable };
}

function whyNoDrill(tenant: TenantRecord): Refusal | undefined {
  const { tenantId } = tenant;
  if (isResting(tenant)) return undefined;
  const refusal = whyNotBackedUp(tenant, 'there is nothing to compare a backup with');
  if (refusal !== undefined || lastOf(tenant) !== undefined) return refusal;
  return {
    code: 'not-available',
    reason: `There is no full snapshot of "${tenantId}" to verify yet.`,
    advice: `Take one first: nanny backup create ${tenantId}`,
  };
}

/** An operation whose cluster is gone and whose next one does not serve. A restore may be the only way out. */
export function isStranded(tenant: TenantRecord): boolean {
  const handover = handoverOf(tenant);
  if (handover === undefined || handover.cause === 'recover' || !handover.isIrreversible) return false;
  return handover.stage.name === 'verify' || tenant.incarnation.state !== 'formed';
}

/** A repair in progress does not block a restore, which replaces the cluster that is being repaired. */
function whyNoRestore(tenant: TenantRecord): Refusal | undefined {
  const { suspended } = activityOf(tenant);
  // An operation that waits for a repair is deferred, because the repair may never end without the restore.
  const isFree = !tenant.operation || (suspended && resumable.includes(suspended.kind)) || isStranded(tenant);
  const isPossible = isFree && (tenant.incarnation.state === 'formed' || handoverOf(tenant));
  return (
    whyNotInActivity(tenant, 'restore', cannotRestore) ?? (isPossible ? undefined : cannotRestore(tenant))
  );
}

function cannotRestore(tenant: TenantRecord): Refusal {
  if (tenant.operation !== undefined) return underWay(tenant);
  if (activityOf(tenant).name === 'failed') return { ...busy(tenant), code: 'recovering' };
  const reason = `A cluster of tenant "${tenant.tenantId}" is being started.`;
  return { code: 'recovering', reason, advice: whenAvailable, retrySeconds: 15 };
}

export const whyNoMove: Rule = (tenant) => whyNotHealthy(tenant, 'moved');

function whyNotHealthy(tenant: TenantRecord, action: string): Refusal | undefined {
  const reason = `Tenant "${tenant.tenantId}" is degraded or being repaired: only a healthy cluster can be ${action}.`;
  const isHealthy = activityOf(tenant).accepts.includes('hibernate') && tenant.status.phase === 'available';
  return (
    whyNotIdle(tenant) ?? (isHealthy ? undefined : { code: 'members-unhealthy', reason, retrySeconds: 15 })
  );
}

function whyNoWake(tenant: TenantRecord): Refusal | undefined {
  if (tenant.operation !== undefined) return whyNoUpdate(tenant) ?? underWay(tenant);
  const reason = `Tenant "${tenant.tenantId}" is not hibernated, so it cannot be woken up.`;
  return whyNotInActivity(tenant, 'wake', () => ({ code: 'operation-under-way', reason }));
}

function whyNoConnection(tenant: TenantRecord): Refusal | undefined {
  const { tenantId, incarnation, pki, status } = tenant;
  if (incarnation.state === 'formed' && membersIn(tenant, 'voting').length > 0 && pki) return undefined;
  const reason = `Tenant "${tenantId}" has no cluster to connect to yet (phase ${status.phase}).`;
  const words = isResting(tenant) ? busy(tenant) : { reason, advice: whenAvailable };
  return { ...words, code: 'still-creating', retrySeconds: 2 };
}

function whyNoCa({ tenantId, pki }: TenantRecord): Refusal | undefined {
  if (pki !== undefined) return undefined;
  const reason = `Tenant "${tenantId}" is still being created and has no certificate authority yet.`;
  return { code: 'still-creating', reason, advice: whenAvailable, retrySeconds: 2 };
}

function whyCaIsRetired({ tenantId, pki }: TenantRecord): Refusal | undefined {
  if (!replacesAll(pki?.rollover)) return undefined;
  const reason = `The certificate authority of "${tenantId}" is being replaced immediately: a certificate issued now would be refused within minutes.`;
  return { code: 'operation-under-way', reason, advice: 'Try again shortly.', retrySeconds: 5 };
}

export const isRotating = ({ operation, pki }: TenantRecord): boolean =>
  operation?.kind === 'rotate-ca' && pki?.rollover !== undefined;

/** If clients have rejected the new CA, a second request checks them again. */
function whyNoSecondRotation({ tenantId, pki }: TenantRecord): Refusal | undefined {
  const rollover = pki?.rollover;
  if (rollover === undefined || (rollover.phase === 'grace' && rollover.refusal)) return undefined;
  if (rollover.phase !== 'grace') {
    const reason = `A rotation of the certificate authority of "${tenantId}" is waiting to continue.`;
    return { code: 'conflict', reason, advice: `See its state: nanny get ${tenantId}` };
  }
  return {
    code: 'conflict',
    reason: `A rotation of the certificate authority of "${tenantId}" is waiting for its clients until ${rollover.until}.`,
    advice: `When every client uses a new certificate and the new ca.pem, end it: nanny cert rotate-ca ${tenantId} --finish`,
  };
}

function whyNoRotationWaits({ tenantId, pki }: TenantRecord): Refusal | undefined {
  if (pki?.rollover?.phase === 'grace') return undefined;
  const reason = `No rotation of the certificate authority of "${tenantId}" is waiting for clients.`;
  return { code: 'conflict', reason, advice: `See its state: nanny get ${tenantId}` };
}

function whyProtected({ tenantId, spec }: TenantRecord): Refusal | undefined {
  if (!spec.deletionProtection) return undefined;
  return {
    code: 'deletion-protected',
    reason: `Tenant "${tenantId}" has deletion protection.`,
    advice: `Turn it off first: nanny update ${tenantId} --no-deletion-protection`,
  };
}

export function whyNoCancellation(
  tenant: TenantRecord,
  { operationId, kind }: Pick<Operation, 'operationId' | 'kind'>,
): Refusal | undefined {
  const refusal = (why: string): Refusal => ({
    code: 'not-cancellable',
    reason: `The ${operationNoun(kind)} of "${tenant.tenantId}" cannot be cancelled now: ${why}.`,
  });
  const ending = cancel(tenant, operationId, '');
  if (ending.kind === 'refused') return refusal(ending.reason);
  const { quotaMiB } = (ending.kind === 'turned' ? ending.tenant : tenant).spec;
  const tooSmall = quotaMiB < tenant.spec.quotaMiB && quotaTooSmall(quotaMiB, tenant.space?.dataBytes);
  return tooSmall ? refusal(`the former quota of ${tooSmall}`) : undefined;
}
