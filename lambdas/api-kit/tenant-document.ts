import * as z from 'zod';
import { departureSchema } from '../../contracts/api/migration/departure.ts';
import { adjustmentsSchema } from '../../contracts/api/requests/adjustments.ts';
import { howToAdd, type VersionCatalog } from '../../contracts/api/requests/choose-version.ts';
import { clientUrl } from '../../contracts/etcd/addresses.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import {
  etcdIdSchema,
  isoTimeSchema,
  memberNameSchema,
  tenantIdSchema,
  ulidSchema,
} from '../../contracts/spec/names.ts';
import { tenantSpecSchema } from '../../contracts/spec/spec.ts';
import { workPhases } from '../../contracts/wire/work-order.ts';
import { activityOf, hasActivity, hasMoved } from '../engine/activity-of.ts';
import { conditionsNow } from '../engine/age.ts';
import { clientsDocument, clientsDocumentSchema } from '../features/1-cluster/health/clients.ts';
import { lossDocument, lossDocumentSchema, lossesOf } from '../features/1-cluster/health/losses.ts';
import { readyOf } from '../features/1-cluster/health/outage.ts';
import { type Deferred, opensFor, shownOf, wantedSpec } from '../features/1-cluster/operations/deferred.ts';
import { usageDocument, usageDocumentSchema } from '../features/1-cluster/space/usage-document.ts';
import { declaredUsers } from '../features/1-cluster/users/declared.ts';
import { deprecationSchema, tenantDeprecation } from '../features/1-cluster/versions/deprecation.ts';
import { authorityDocument, authorityDocumentSchema } from '../features/2-records/certificates/document.ts';
import { expiringOf, expiringSchema } from '../features/2-records/certificates/expiry.ts';
import {
  startFailureDocument,
  startFailureDocumentSchema,
} from '../features/3-maintenance/membership/start-failure-document.ts';
import { windowEntryOf } from '../features/3-maintenance/repair/plan/scheduled.ts';
import { waitingWorkSchema } from '../features/3-maintenance/repair/queue-document.ts';
import { approvalDocuments, waitsForApproval } from '../features/4-lifecycle/handover/approval.ts';
import { migrationDocument, migrationDocumentSchema } from '../features/4-lifecycle/migration/document.ts';
import { alarmsDocument, alarmsDocumentSchema } from '../features/5-oversight/monitoring/alarms-document.ts';
import type { ApiCell, Cell } from '../model/cell.ts';
import { deletionOf, isBeingDeleted } from '../model/deletion.ts';
import { membersIn, membersOf } from '../model/members.ts';
import { type Operation, operationSchema } from '../model/operation.ts';
import { conditionSchema } from '../model/record/condition.ts';
import { handoverOf } from '../model/record/handover.ts';
import { type Member, madeSchema } from '../model/record/member.ts';
import { replaceRequestsOf } from '../model/record/membership.ts';
import { memoryKillSchema, recentMemoryKill } from '../model/record/memory-kill.ts';
import { pauseSchema } from '../model/record/operations.ts';
import { turnOf } from '../model/record/repair.ts';
import { sizingSchema } from '../model/record/sizing.ts';
import { stackResourcesSchema } from '../model/record/stack-resource.ts';
import type { Phase, TenantRecord } from '../model/record/tenant.ts';
import { tenantTeamSchema } from '../model/team.ts';
import { withDeletionProgress } from './deletion-progress.ts';
import { requestsDocument, requestsDocumentSchema } from './requests-document.ts';

const phases = [
  'creating',
  'available',
  'updating',
  'degraded',
  'recovering',
  'hibernated',
  'deleting',
  'failed',
  'moved',
] as const satisfies Phase[];

/** A member as the API shows it. Unknown values are null, so that every key is always present. */
export const memberDocumentSchema = z.strictObject({
  name: memberNameSchema,
  zone: z.string(),
  ip: z.string().nullable(),
  clientUrl: z.string().nullable(),
  etcdId: etcdIdSchema.nullable(),
  /** Its role in the etcd cluster; `none` before it has joined and once it is leaving. */
  role: z.enum(['voting', 'learner', 'none']),
  state: z.enum(['requested', 'launching', 'joined', 'learner', 'voting', 'leaving']),
  isLeader: z.boolean(),
  version: z.string().nullable(),
  healthy: z.boolean(),
  /** Why it is not healthy. */
  problem: z.string().nullable(),
  /** When `healthy` was last seen: in the member's own report, or in the last reconcile. null until then. */
  seenAt: isoTimeSchema.nullable(),
  taskArn: z.string().nullable(),
  /** Its launch settings. If they differ from the spec, the member will be replaced. */
  made: madeSchema.nullable(),
  /** It is to be replaced on request, for this reason. */
  replaceRequested: z.string().nullable(),
  /** AWS has announced that it will stop the member's task at `date`. The member is replaced before then. */
  retirement: z.strictObject({ noticedAt: isoTimeSchema, date: isoTimeSchema }).nullable(),
});

const operationRefSchema = z.strictObject({
  operationId: z.string(),
  kind: operationSchema.shape.kind,
  state: operationSchema.shape.state,
  message: z.string(),
  /** Present while it waits for the maintenance window: when that opens. */
  startsAt: isoTimeSchema.optional(),
});

export const nextStepSchema = z.strictObject({
  // biome-ignore format: a list of words
  code: z.enum([
    'approve', 'skip-disks', 'migrate', 'delete', 'start-failure', 'wake', 'condition', 'resume', 'blocked',
    'test-clients', 'finish-rotation', 'patch', 'acknowledge', 'renew', 'unobserved', 'alarms', 'no-repair',
    'large-lease',
  ]),
  /** `soon` can wait until a repair has ended. With only `optional` steps, the tenant needs no attention. */
  urgency: z.enum(['now', 'soon', 'optional']),
  title: z.string(),
  text: z.string(),
  /** The command of the CLI that takes the step, quoted for a shell. */
  command: z.string().optional(),
  /** The ID of the question, offer, loss, certificate or lease, or the name of the member. */
  subject: z.string().optional(),
  /** The condition that `text` explains. */
  condition: conditionSchema.shape.type.optional(),
  /** Names of pages in docs/runbooks. */
  runbooks: z.array(z.string()).optional(),
});

export const tenantDocumentSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** Unique to this tenant: a later tenant of the same name has another id. */
  id: ulidSchema,
  /** The id of the deleted tenant of the same name that this one was restored from, or null. */
  restoredFrom: ulidSchema.nullable(),
  /** The endpoint for clients, independent of the current members. It resolves inside the VPC. */
  dnsEndpoint: z.string(),
  dnsName: z.string(),
  /** The endpoint of the tenant's cell, for clients in other networks. Absent without the setting `cellEndpoint`. */
  cellEndpoint: z
    .strictObject({
      /** The PrivateLink service. */
      serviceName: z.string(),
      /** The load balancer. */
      dnsName: z.string(),
      /** The names of your own that the endpoint accepts for this tenant. */
      dnsNames: z.array(z.string()),
    })
    .optional(),
  phase: z.enum(phases),
  /** The reason for the phase; null if the phase needs no explanation. */
  reason: z.string().nullable(),
  /** `Unknown` with the reason `NotSeenLately` if the last reconcile is too old. */
  conditions: z.array(conditionSchema),
  /** When the control plane last observed any member; null until it has. */
  seenAt: isoTimeSchema.nullable(),
  /** The size and revision of the database; null until the first measurement, and during hibernation. */
  usage: usageDocumentSchema.nullable(),
  alarms: alarmsDocumentSchema,
  clusterId: etcdIdSchema.nullable(),
  /** The oldest version that a member runs, or the version in the spec until members have reported. */
  version: z.string(),
  /** Why the tenant should be patched; null unless it runs or names a deprecated etcd version. */
  deprecation: deprecationSchema.nullable(),
  /**
   * Current addresses of the voting members, each valid until its member is replaced. Empty until the cluster has
   * formed.
   */
  endpoints: z.array(z.string()),
  members: z.array(memberDocumentSchema),
  spec: tenantSpecSchema,
  /** The users of the spec that a declaration has listed, and that the next one may remove. Absent if there are none. */
  declaredUsers: z.array(z.string()).optional(),
  team: tenantTeamSchema.optional(),
  /** The `EtcdTenant` resources of CloudFormation that manage the tenant. */
  stackResources: stackResourcesSchema,
  /** Present if the control plane has changed fields of the spec by itself. A PUT of the earlier values keeps these. */
  adjustments: adjustmentsSchema.optional(),
  cell: z.string(),
  createdAt: isoTimeSchema,
  generation: z.int(),
  observedGeneration: z.int(),
  /** The operation in progress, else the first of `aside`; null without any. */
  operation: operationRefSchema.nullable(),
  /**
   * Deferred operations, which block nothing: they wait for the maintenance window, or change nothing (backups,
   * drills).
   */
  aside: z.array(operationRefSchema),
  /** Why new members do not start, in the words of AWS or etcd, and what to do. null if there is no such problem. */
  startFailure: startFailureDocumentSchema.nullable(),
  /** The repair in progress, or null. It takes precedence over `operation`. */
  remediation: z
    .strictObject({
      operationId: z.string(),
      kind: z.enum(['remediate', 'recover']),
      since: isoTimeSchema,
      reason: z.string(),
      message: z.string(),
      /** An operator has to approve (POST …/recovery/approve) before it continues; `reason` says what would be lost. */
      waitsForApproval: z.boolean(),
    })
    .nullable(),
  /** What an operator has to approve (POST …/recovery/approve) before the cluster is replaced; null if nothing is asked. */
  question: z
    .strictObject({
      id: z.string(),
      text: z.string(),
      /** Writes after this revision may be lost; null if the question states no loss. */
      revision: z.int().nullable(),
    })
    .nullable(),
  /** Present while disks are being examined. To continue without them, approve its id like that of a question. */
  offer: z.strictObject({ id: z.string(), text: z.string(), revision: z.int().nullable() }).optional(),
  /** A repair that waits for its turn, or planned work and its earliest start; null if nothing waits. */
  queued: waitingWorkSchema.nullable(),
  /** The zone in which no new member is placed, as of the tenant's last check; null if all zones are open. */
  closedZone: z.strictObject({ zone: z.string(), state: z.enum(['outage', 'evacuating']) }).nullable(),
  /** Since when the tenant is hibernated, with its data in a snapshot; null while it is awake. */
  hibernated: z.strictObject({ since: isoTimeSchema, revision: z.int(), bytes: z.int() }).nullable(),
  /** The move of a running etcd into this tenant; null if the tenant was created otherwise. */
  migration: migrationDocumentSchema.nullable(),
  /** The tenant that takes over from this one; null unless the phase is `moved`. */
  departure: departureSchema.nullable(),
  /** The worker task that restores a backup outside the cluster, or null. */
  worker: z
    .strictObject({
      purpose: z.enum(['drill', 'restore']),
      /** The number of attempts, including this one. */
      attempt: z.int(),
      since: isoTimeSchema,
      phase: z.enum(['launching', ...workPhases, 'done', 'failed']),
      /** Progress within the phase; null if there is nothing to count. */
      bytes: z.int().nullable(),
      totalBytes: z.int().nullable(),
    })
    .nullable(),
  /** The CA that signs the tenant's certificates, and the state of its rotation; null until there is one. */
  certificateAuthority: authorityDocumentSchema.nullable(),
  /** Long-lived client certificates and client CAs that expire soon or have just expired, the earliest first. */
  expiring: z.array(expiringSchema),
  /** Writes that recoveries have lost or may have lost, until an operator acknowledges that. */
  losses: z.array(lossDocumentSchema),
  /** The last member that was killed for lack of memory; null if there was none in the last week. */
  memoryKill: memoryKillSchema.nullable(),
  ...clientsDocumentSchema.shape,
  /** The recommended size as of `at`; null until the first query. It is applied only if `spec.autoscale` is set. */
  sizeAdvice: z
    .strictObject({
      at: isoTimeSchema,
      /** null if there are not enough metrics. */
      recommended: sizingSchema.shape.recommended.unwrap().nullable(),
      reason: z.string(),
      /** Why autoscale does not follow it now. */
      held: z.string().nullable(),
    })
    .nullable(),
  /** Automation is off since then, or null. */
  paused: pauseSchema.nullable(),
  /** What a user has to do, most urgent first. */
  nextSteps: z.array(nextStepSchema),
  ...requestsDocumentSchema.shape,
});

export type TenantDocument = z.infer<typeof tenantDocumentSchema>;
/** The part of the document that follows from the record alone. */
export type TenantState = Omit<TenantDocument, 'nextSteps'>;
export type NextStep = z.infer<typeof nextStepSchema>;
export type MemberDocument = z.infer<typeof memberDocumentSchema>;

/** Name that lists the addresses of all members, in the private DNS namespace of the cell. */
export const dnsNameOf = (tenantId: string, cell: Pick<Cell, 'namespaceName'>): string =>
  `${tenantId}.${cell.namespaceName}`;

export const clusterIdOf = (tenant: TenantRecord): string | undefined =>
  tenant.incarnation.state === 'formed' ? tenant.incarnation.clusterId : undefined;

/** Client URLs of the voting members, in the order of their names. */
export const endpointsOf = (tenant: TenantRecord): string[] =>
  membersIn(tenant, 'voting').map((member) => clientUrl(member.ip));

function memberDocument(member: Member, tenant: TenantRecord): MemberDocument {
  const replaceRequested = replaceRequestsOf(tenant)[member.name];
  const ip = 'ip' in member ? (member.ip ?? null) : null;
  const inCluster = member.state === 'voting' || member.state === 'learner';
  return {
    name: member.name,
    zone: member.zone,
    ip,
    clientUrl: ip === null ? null : clientUrl(ip),
    etcdId: 'etcdId' in member ? (member.etcdId ?? null) : null,
    role: inCluster ? (member.state as 'voting' | 'learner') : 'none',
    state: member.state,
    ...observedFields(member, tenant, inCluster),
    taskArn: 'taskArn' in member ? (member.taskArn ?? null) : null,
    made: member.made ?? null,
    replaceRequested: replaceRequested ?? null,
    retirement: member.retirement ?? null,
  };
}

function observedFields(
  member: Member,
  tenant: TenantRecord,
  inCluster: boolean,
): Pick<MemberDocument, 'isLeader' | 'version' | 'healthy' | 'problem' | 'seenAt'> {
  const seen = 'seen' in member ? member.seen : undefined;
  const down = inCluster ? whyDown(member, tenant) : undefined;
  const mayServe = inCluster && down === undefined;
  return {
    isLeader: mayServe && (seen?.isLeader ?? false),
    version: seen?.version ?? null,
    healthy: mayServe && (seen?.healthy ?? false),
    problem: seen?.problem ?? down ?? null,
    // A reconcile that sees no change does not save the member again, so the time of the last reconcile counts too.
    seenAt: seen ? (seen.unseenSince ?? latest(seen.at, tenant.health?.seenAt)) : null,
  };
}

/** What overrules a member's last known state, which the sweep does not keep up to date during a handover. */
function whyDown({ taskStopped, finalSeal }: Member, tenant: TenantRecord): string | undefined {
  if (taskStopped || finalSeal) return 'it has stopped';
  if (hasMoved(tenant)) return 'the tenant has moved';
  const isReplaced = handoverOf(tenant) !== undefined && activityOf(tenant).observed !== 'regularly';
  const ready = readyOf(tenant);
  return isReplaced && ready && ready.status !== 'True' ? 'its cluster is being replaced' : undefined;
}

const latest = (at: string, other: string | undefined): string =>
  other !== undefined && Date.parse(other) > Date.parse(at) ? other : at;

function versionFields(
  tenant: TenantRecord,
  catalog: VersionCatalog | undefined,
): Pick<TenantDocument, 'version' | 'deprecation'> {
  const seen = membersIn(tenant, 'voting').flatMap((member) => member.seen?.version ?? []);
  const deprecation = hasActivity(tenant, 'deleting', 'moved', 'vacating')
    ? undefined
    : tenantDeprecation(
        tenant.tenantId,
        wantedSpec(tenant).version,
        seen,
        (version) => catalog && howToAdd(catalog, version),
      );
  return { version: seen.sort(compareVersions)[0] ?? tenant.spec.version, deprecation: deprecation ?? null };
}

/** The remediation has the exact turn. The copy of the queue entry follows only at the next sweep. */
function queuedDocument(tenant: TenantRecord, now: Date): TenantDocument['queued'] {
  const [startsAt, { queued }] = [turnOf(tenant), tenant.schedule];
  if (startsAt !== undefined) {
    const urgency = tenant.health?.unhealthySince === undefined ? 'planned' : 'repair';
    return { urgency, reason: tenant.remediation!.reason, startsAt };
  }
  // Only work that needs a turn has a cost.
  if (queued?.costMs === undefined) return windowEntryOf(tenant, now) ?? null;
  return { urgency: queued.urgency, reason: queued.reason, startsAt: queued.startsAt };
}

/** To its users, a tenant is `deleting` from the request on, also while its final backup is taken. */
function phaseFields(tenant: TenantRecord): Pick<TenantDocument, 'phase' | 'reason'> {
  const { status } = tenant;
  const phase = isBeingDeleted(tenant) ? 'deleting' : status.phase;
  return { phase, reason: phase === status.phase && 'reason' in status ? status.reason : null };
}

function hibernatedDocument({ status }: TenantRecord): TenantDocument['hibernated'] {
  if (status.phase !== 'hibernated') return null;
  const { revision, bytes } = status.source;
  return { since: status.since, revision, bytes };
}

function specDocument(tenant: TenantRecord): Pick<TenantDocument, 'spec' | 'declaredUsers' | 'adjustments'> {
  const declared = declaredUsers(tenant);
  return {
    spec: wantedSpec(tenant),
    ...(declared.length > 0 && { declaredUsers: declared }),
    ...(tenant.adjustments && { adjustments: tenant.adjustments }),
  };
}

const departureOf = (tenant: TenantRecord) => (hasMoved(tenant) ? tenant.departure! : null);

function workerDocument({ work }: TenantRecord): TenantDocument['worker'] {
  if (work === undefined) return null;
  const { purpose, attempt, progress, requestedAt: since } = work;
  const running = progress?.state === 'running' ? progress : undefined;
  const phase =
    running?.phase ?? (progress?.state === 'running' ? undefined : progress?.state) ?? 'launching';
  const [bytes, totalBytes] = [running?.bytes ?? null, running?.totalBytes ?? null];
  return { purpose, attempt, since, phase, bytes, totalBytes };
}

function cellEndpointOf({ tenantId }: TenantRecord, { endpoint }: Pick<ApiCell, 'endpoint'>) {
  if (endpoint === undefined) return {};
  const dnsNames = Object.keys(endpoint.dnsNames).filter((name) => endpoint.dnsNames[name] === tenantId);
  return { cellEndpoint: { ...endpoint, dnsNames } };
}

/** @param operations those that the record names, when they could be read */
export function tenantDocument(
  tenant: TenantRecord,
  cell: Pick<ApiCell, 'namespaceName' | 'endpoint'>,
  operations: readonly Operation[],
  now: Date,
  catalog?: VersionCatalog,
): TenantState {
  const { remediation, deferred = [], stackResources = [] } = tenant;
  const closedZone = tenant.zones?.closed;
  const current = deletionOf(tenant) ?? shownOf(tenant);
  const found = (id: string | undefined) => operations.find(({ operationId }) => operationId === id);
  const summaryOf = (entry: Deferred) => {
    const { operationId, kind } = entry;
    const startsAt = deferred.includes(entry) ? opensFor(tenant, entry, now)?.toISOString() : undefined;
    const stored = found(operationId);
    const operation = stored && withDeletionProgress(stored, tenant, now);
    const { state = 'pending', message = '' } = operation ?? {};
    return { operationId, kind, state, message, ...(startsAt && { startsAt }) };
  };
  const dnsName = dnsNameOf(tenant.tenantId, cell);
  return {
    tenantId: tenant.tenantId,
    id: tenant.id,
    restoredFrom: tenant.continues?.id ?? null,
    dnsEndpoint: clientUrl(dnsName),
    dnsName,
    ...cellEndpointOf(tenant, cell),
    ...phaseFields(tenant),
    conditions: conditionsNow(tenant, now),
    seenAt: tenant.health?.seenAt ?? null,
    usage: usageDocument(tenant),
    alarms: alarmsDocument(tenant),
    clusterId: clusterIdOf(tenant) ?? null,
    ...versionFields(tenant, catalog),
    endpoints: endpointsOf(tenant),
    members: membersOf(tenant).map((member) => memberDocument(member, tenant)),
    ...specDocument(tenant),
    stackResources,
    cell: tenant.cell,
    createdAt: tenant.createdAt,
    generation: tenant.generation,
    // The spec is not reached while part of it belongs to a deferred operation.
    observedGeneration: Math.min(
      tenant.observedGeneration,
      deferred.some(({ wanted }) => wanted !== undefined) ? tenant.generation - 1 : tenant.generation,
    ),
    operation: current === undefined ? null : summaryOf(current),
    aside: deferred.map(summaryOf),
    startFailure: startFailureDocument(tenant),
    remediation:
      remediation === undefined
        ? null
        : {
            operationId: remediation.operationId,
            kind: remediation.kind,
            since: remediation.since,
            reason: remediation.reason,
            message: found(remediation.operationId)?.message ?? '',
            waitsForApproval: waitsForApproval(tenant),
          },
    ...approvalDocuments(tenant),
    queued: queuedDocument(tenant, now),
    closedZone: closedZone
      ? { zone: closedZone.zone, state: closedZone.evacuate ? 'evacuating' : 'outage' }
      : null,
    hibernated: hibernatedDocument(tenant),
    migration: migrationDocument(tenant, now),
    departure: departureOf(tenant),
    worker: workerDocument(tenant),
    certificateAuthority: authorityDocument(tenant),
    expiring: expiringOf(tenant, now),
    losses: lossesOf(tenant).map(lossDocument),
    memoryKill: recentMemoryKill(tenant.health?.memoryKill, now),
    ...clientsDocument(tenant, now),
    sizeAdvice: tenant.sizing
      ? {
          at: tenant.sizing.at,
          recommended: tenant.sizing.recommended ?? null,
          reason: tenant.sizing.reason,
          held: tenant.sizing.held ?? null,
        }
      : null,
    paused: tenant.paused ?? null,
    ...requestsDocument(tenant),
  };
}
