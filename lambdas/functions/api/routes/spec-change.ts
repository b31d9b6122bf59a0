import { requireUnexpired } from '../../../../contracts/api/pki/client-cas.ts';
import { keptValues } from '../../../../contracts/api/requests/declaration.ts';
import { refuseProblems } from '../../../../contracts/api/requests/issues.ts';
import { newValueProblems } from '../../../../contracts/api/requests/new-values.ts';
import { requireFitting, type SpecInput, withFields } from '../../../../contracts/api/requests/spec-input.ts';
import { minorOf } from '../../../../contracts/etcd/versions.ts';
import { InvalidRequestError } from '../../../../contracts/lib/errors.ts';
import { clientCasText } from '../../../../contracts/spec/client-cas.ts';
import { type FieldName, isWork, type TenantSpec } from '../../../../contracts/spec/spec.ts';
import type { Context } from '../../../api-kit/endpoint.ts';
import type { Answer } from '../../../api-kit/idempotency.ts';
import { newOperation, recordMerged, requestReconcile } from '../../../api-kit/operations.ts';
import { noteReservation } from '../../../api-kit/placement.ts';
import { requireAccepted, requireAccessChangeable } from '../../../api-kit/refusals.ts';
import type { SpecBody } from '../../../api-kit/spec-body.ts';
import {
  joinsRunningOperation,
  requireVersionStep,
  requireWakeable,
  type WorkKind,
  workFor,
} from '../../../api-kit/spec-work.ts';
import { announce, hurried, hurriedText, refOf, withOperation } from '../../../api-kit/start-operation.ts';
import { cellOf, changeTenant, documentOf } from '../../../api-kit/tenant-access.ts';
import { isResting } from '../../../engine/activity-of.ts';
import { withoutAutoscaledSize } from '../../../features/1-cluster/operations/adjustments.ts';
import {
  deferredOf,
  shownOf,
  valuesOf,
  wantedSpec,
  withDeferred,
  withoutWanted,
} from '../../../features/1-cluster/operations/deferred.ts';
import { quotaTooSmall } from '../../../features/1-cluster/space/observe.ts';
import { describeUsersChange } from '../../../features/1-cluster/users/describe.ts';
import { isApplied } from '../../../features/1-cluster/users/state.ts';
import { shorteningIn } from '../../../features/2-records/backup/routes/own-backups.ts';
import { membersIn, membersOf, withMembers } from '../../../model/members.ts';
import type { Operation } from '../../../model/operation.ts';
import { dueNow } from '../../../model/record/engine.ts';
import type { Member } from '../../../model/record/member.ts';
import { withoutSpacePause } from '../../../model/record/space.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import {
  fieldsChangedBy,
  givesAccess,
  holdersFor,
  recordUpdate,
  requireCurrentRecord,
  withAccessChange,
  withAllUsers,
} from './access-change.ts';
import { type PatchBody, withLabelChanges } from './label-changes.ts';
import { backupsFor, outcomeOf, requirePlanned } from './plan-outcome.ts';
import type { Effect } from './plan-schema.ts';
import { operationForSameSpec, pendingFor, type SpecRequest } from './same-spec.ts';

/**
 * Changes an existing tenant's spec as requested, or throws the reason why it cannot. Fields that affect members start
 * one operation; all other fields change immediately, in the same write.
 */
export async function applySpec(
  tenant: TenantRecord,
  request: PatchBody,
  context: Context,
  how: SpecRequest,
  ifPlan: string | undefined,
): Promise<Answer> {
  const { deps } = context;
  const backups = await backupsFor(deps, tenant, request.input);
  if (fieldsToSet(request.input, tenant, how).some(givesAccess)) await requireCurrentRecord(deps, tenant);
  const holders = await holdersFor(deps, tenant, request.input);
  let text = '';
  let effects: readonly Effect[] = [];
  let operation = newOperation(context, tenant.tenantId, 'update', '');
  const { tenant: saved, changed } = await changeTenant(deps, tenant.tenantId, (newest) => {
    requireAccepted(newest, 'update');
    const body = withKeptValues(withLabelChanges(request, newest.spec.labels), newest, how);
    const { input } = body;
    const names = fieldsToSet(input, newest, how);
    const wanted = { ...body, resolved: withAllUsers(body.resolved, newest) };
    const change =
      names.length === 0
        ? withSameSpec(context, newest, { ...wanted, input: ownFields(request, newest, how) }, operation, how)
        : withChangedSpec(context, newest, wanted, operation, names);
    if (change === undefined) return undefined;
    if (names.includes('version')) requireWakeable(newest, change.tenant.spec.version, backups);
    operation = change.operation;
    text = change.text ?? text;
    const after = withSideEffects(change.tenant, names, how);
    const access = { before: newest, after, input, names, holders, operation };
    const now = deps.clock.now();
    const { tenant: next, notes } = names.some(givesAccess)
      ? withAccessChange(access, now)
      : { tenant: after, notes: [] };
    const outcome = outcomeOf(newest, next, backups, now);
    requirePlanned(newest.tenantId, outcome, ifPlan);
    effects = outcome.effects;
    text = [text, ...notes, shorteningIn(backups, newest, wantedSpec(next), now) ?? []].flat().join('; ');
    return next;
  });
  if (!changed) {
    operation = await operationForSameSpec(context, saved, ownFields(request, saved, how), how);
    return { status: 200, body: { tenant: await documentOf(deps, saved), operation, effects: [] } };
  }
  const spec = wantedSpec(saved);
  if (spec.members !== wantedSpec(tenant).members) await noteReservation(deps, { ...saved, spec });
  operation = await recordChange(context, saved, operation, text);
  if (operation.kind !== 'update' && !isApplied(saved)) await requestReconcile(deps, saved, 'sweep');
  return { status: 202, body: { tenant: await documentOf(deps, saved), operation, effects } };
}

/** A PATCH turns authentication on even if the spec has it on, because root may just have turned it off in etcd. */
function fieldsToSet(input: SpecInput, tenant: TenantRecord, how: SpecRequest): FieldName[] {
  const names = fieldsChangedBy(input, tenant);
  return how === 'change' && input.auth === 'on' && !names.includes('auth') ? [...names, 'auth'] : names;
}

const keptIn = ({ input }: SpecBody, tenant: TenantRecord, how: SpecRequest) =>
  how === 'declaration' ? keptValues(input, { ...tenant, spec: wantedSpec(tenant) }) : {};

function withKeptValues(body: SpecBody, tenant: TenantRecord, how: SpecRequest): SpecBody {
  const kept = keptIn(body, tenant, how);
  return { ...body, input: { ...body.input, ...kept }, resolved: { ...body.resolved, ...kept } };
}

/** The request without the fields whose values the control plane has chosen. Nobody waits for that work. */
function ownFields(body: SpecBody, tenant: TenantRecord, how: SpecRequest): SpecInput {
  const kept = keptIn(body, tenant, how);
  return Object.fromEntries(Object.entries(body.input).filter(([name]) => !(name in kept)));
}

function withSideEffects(tenant: TenantRecord, names: readonly FieldName[], how: SpecRequest): TenantRecord {
  const next = names.includes('autoQuotaMiB') ? withoutSpacePause(tenant) : tenant;
  return how === 'declaration' && names.includes('size') ? withoutAutoscaledSize(next) : next;
}

/** The record to save, the operation that carries out the request, and a description of what changes. */
interface Change {
  readonly tenant: TenantRecord;
  readonly operation: Operation;
  readonly text?: string;
}

const paceOf = ({ fast }: SpecBody) => (fast ? { fast: true as const } : {});

/**
 * A request that changes no field can still speed up an operation. A change with the current version gives the members
 * the image of the last deploy.
 */
function withSameSpec(
  context: Context,
  newest: TenantRecord,
  wanted: SpecBody,
  draft: Operation,
  how: SpecRequest,
): Change | undefined {
  const { clock } = context.deps;
  const sooner = wanted.fast ? hurried(newest, clock.now()) : undefined;
  // A declaration speeds up only its own work.
  const own = sooner && (pendingFor(sooner, wanted.input, how) ?? (how === 'change' && shownOf(sooner)));
  if (sooner && own) return { tenant: sooner, operation: { ...draft, ...refOf(own) }, text: hurriedText };
  if (how !== 'change' || wanted.input.version === undefined || !needsImage(context, newest))
    return undefined;
  requireAccepted(newest, 'upgrade');
  const message = 'Patching requested: members get the image of the last deploy';
  const operation: Operation = { ...draft, ...paceOf(wanted), kind: 'patch', message };
  return { tenant: withOperation(newest, operation, clock.now()), operation };
}

/** Changes the fields immediately, adds them to a running or deferred operation, or starts an operation. */
function withChangedSpec(
  context: Context,
  newest: TenantRecord,
  wanted: SpecBody,
  draft: Operation,
  names: FieldName[],
): Change {
  const { clock } = context.deps;
  const work = isResting(newest) ? undefined : workFor(names);
  const spec = requireValidSpec(context, newest, wanted, names);
  const text = names.map((name) => describeChange(name, wantedSpec(newest), spec)).join(', ');
  // The newest request replaces older values that still wait for an operation to begin.
  const current = withoutWanted(newest, names);
  requireFitting(wantedSpec({ ...current, spec }));
  if (work === undefined) {
    const changed = withSpec(current, spec, newest.observedGeneration === newest.generation);
    const tenant = isUnderWay(newest) ? dueNow(changed, clock.now()) : changed;
    return { tenant, operation: { ...draft, kind: 'update', message: text }, text };
  }
  requireAccepted(newest, work === 'patch' ? 'upgrade' : work);
  const changing = valuesOf(spec, Object.fromEntries(names.filter(isWork).map((name) => [name, undefined])));
  if (joinsRunningOperation(newest, work)) {
    const under = newest.operation!;
    const along = { ...under, before: { ...valuesOf(newest.spec, changing), ...under.before } };
    const next = withSpec({ ...current, operation: along }, spec, false);
    const tenant = (wanted.fast && hurried(next, clock.now())) || next;
    return { tenant, operation: { ...draft, ...refOf(under) }, text };
  }
  const waiting = deferredOf(current, work);
  if (waiting !== undefined) {
    if (work === 'patch') requireVersionStep(newest, spec.version);
    const next = { ...waiting, ...paceOf(wanted), wanted: { ...waiting.wanted, ...changing } };
    const deferred = current.deferred!.map((entry) => (entry === waiting ? next : entry));
    const tenant = { ...withDeferred(current, deferred), generation: newest.generation + 1 };
    return { tenant, operation: { ...draft, ...refOf(waiting) }, text };
  }
  if (work === 'patch') requireVersionStep(newest, spec.version);
  const minorStep = minorOf(newest.spec.version) !== minorOf(spec.version);
  const note = minorStep ? ' (a full snapshot is taken before)' : '';
  const message = `${purposes[work]} requested: ${text}${note}`;
  const operation = { ...draft, ...paceOf(wanted), kind: work, message };
  const before = valuesOf(newest.spec, changing);
  const tenant = withOperation(withSpec(current, spec, false), operation, clock.now(), before);
  return { tenant, operation, text };
}

/** The spec with the requested fields. Throws if the tenant cannot have it. */
function requireValidSpec(
  { deps }: Context,
  newest: TenantRecord,
  wanted: SpecBody,
  names: FieldName[],
): TenantSpec {
  const spec = requireFitting(withFields(newest.spec, wanted, names));
  refuseProblems(newValueProblems(spec, newest.spec));
  if (isResting(newest) && names.includes('version')) requireVersionStep(newest, spec.version);
  if (names.includes('clientCas')) requireAccessChangeable(newest);
  if (names.includes('quotaMiB')) requireSpaceForData(newest, spec);
  requireUnexpired(spec.clientCas, deps.clock.now(), [
    ...newest.spec.clientCas,
    ...wantedSpec(newest).clientCas,
  ]);
  return spec;
}

/** A higher quota is always accepted, even if it is still too small. @throws InvalidRequestError */
function requireSpaceForData(tenant: TenantRecord, { quotaMiB }: TenantSpec): void {
  const message =
    quotaMiB < tenant.spec.quotaMiB ? quotaTooSmall(quotaMiB, tenant.space?.dataBytes) : undefined;
  if (message === undefined) return;
  throw new InvalidRequestError(`The quota of ${message}.`, [{ field: 'spec.quotaMiB', message }]);
}

/** Whether a deploy has changed the image since the members were launched, and no operation is rolling it out yet. */
function needsImage({ deps }: Context, tenant: TenantRecord): boolean {
  if (tenant.operation?.kind === 'patch' || deferredOf(tenant, 'patch') !== undefined) return false;
  const now = cellOf(deps, tenant).taskDefinitions[tenant.spec.volume];
  return membersIn(tenant, 'voting').some(({ made }) => made !== undefined && made.taskDefinition !== now);
}

const purposes: Readonly<Record<WorkKind, string>> = {
  scale: 'Scaling',
  resize: 'Resizing',
  patch: 'Patching',
};

/** Writes the change that the record holds into the operation's item and the timeline. */
async function recordChange(
  context: Context,
  saved: TenantRecord,
  operation: Operation,
  text: string,
): Promise<Operation> {
  const { deps } = context;
  if (operation.kind === 'update') {
    const done = await recordUpdate(context, saved, operation, text);
    // The operation in progress may wait for a field that has changed: its window, or a time-out.
    if (isUnderWay(saved)) await requestReconcile(deps, saved);
    return done;
  }
  const running = await deps.store.getOperation(saved.tenantId, operation.operationId);
  if (running === undefined) return announce(context, saved, operation);
  const message = `The ${running.kind} in progress also makes this change: ${text}`;
  const merged = await recordMerged(context, running, message);
  if (saved.operation?.fast) await requestReconcile(deps, saved);
  return merged;
}

const isUnderWay = ({ operation, remediation, deferred }: TenantRecord): boolean =>
  (operation ?? remediation ?? deferred) !== undefined;

function withSpec(tenant: TenantRecord, spec: TenantSpec, settled: boolean): TenantRecord {
  const generation = tenant.generation + 1;
  return {
    ...withMembers(
      tenant,
      membersOf(tenant).map((member) => withCompaction(member, tenant.spec)),
    ),
    spec,
    generation,
    observedGeneration: settled ? generation : tenant.observedGeneration,
  };
}

/** A member whose record has no `autoCompaction` runs with the value that the spec had before this change. */
const withCompaction = (member: Member, { autoCompaction }: TenantSpec): Member =>
  member.made === undefined || member.made.autoCompaction !== undefined
    ? member
    : { ...member, made: { ...member.made, autoCompaction } };

function describeChange(name: keyof TenantSpec, before: TenantSpec, after: TenantSpec): string {
  if (name === 'users') return describeUsersChange(before.users, after.users);
  if (name === 'auth' && before.auth === after.auth) return `auth is ${after.auth}`;
  return name === 'clientCas'
    ? `${name} ${clientCasText(before[name])} → ${clientCasText(after[name])}`
    : `${name} ${show(before[name])} → ${show(after[name])}`;
}

const show = (value: unknown): string =>
  value === undefined ? 'none' : typeof value === 'string' ? value : JSON.stringify(value);
