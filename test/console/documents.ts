import type { BackupList, MemberDocument, TenantDocument } from '../../console/model/types.ts';
import { conditionTypes } from '../../lambdas/core/model/condition.ts';
import type { Operation, TimelineEvent } from '../../lambdas/core/model/operation.ts';

/**
 * Documents as the API answers them, for pages and models that need no control plane. `test/console/fleet.test.ts`
 * checks them against the API's schemas.
 */
const zones = ['eu-west-1a', 'eu-west-1b', 'eu-west-1c'];
const ulid = (number: number): string => `01KCMZ5T0V${String(number).padStart(16, '0')}`;

export const before = (seconds: number): string => new Date(Date.now() - seconds * 1_000).toISOString();

export function memberDocument(index: number, changed: Partial<MemberDocument> = {}): MemberDocument {
  const name = `m${(0x10000000 + index * 7_654_321).toString(36).padStart(8, '0').slice(-8)}`;
  const ip = `10.0.${index % 3}.${20 + (index % 200)}`;
  return {
    name,
    zone: zones[index % 3]!,
    ip,
    clientUrl: `https://${ip}:2379`,
    etcdId: (0x8e9e05c52164 + index).toString(16),
    role: 'voting',
    state: 'voting',
    isLeader: index % 3 === 0,
    version: '3.6.16',
    healthy: true,
    problem: null,
    seenAt: before(20),
    taskArn: null,
    made: {
      version: '3.6.16',
      size: 'small',
      storageGiB: 10,
      volume: 'ebs',
      quotaMiB: 2_048,
      taskDefinition: 'etcd-nanny-c1:7',
    },
    replaceRequested: null,
    ...changed,
  };
}

const messages: Readonly<Record<string, string>> = {
  Ready: 'The cluster takes writes.',
  AllMembersHealthy: 'All members are healthy.',
  SpreadOverZones: 'Members are in three zones.',
  UpToDate: 'All members are as the spec says.',
  BackupFresh: 'Every write of before the last 4 s is in S3.',
  BackupProven: 'A backup was restored and compared 3 h ago.',
  SpaceAvailable: 'The database uses 12 % of its quota.',
  QuorumSafe: 'One member may fail without a stop of writes.',
  ClusterIdConsistent: 'All members are of one cluster.',
  MembersKnown: 'etcd lists the members that it should.',
  ClocksAgree: 'Clocks differ by less than 50 ms.',
  AuthorityCurrent: 'The certificate authority is valid for 9 years.',
};

export function tenantDocument(tenantId: string, changed: Partial<TenantDocument> = {}): TenantDocument {
  const number = [...tenantId].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 99_991, 7);
  const members = [0, 1, 2].map((index) => memberDocument(number * 3 + index));
  return {
    tenantId,
    id: ulid(number),
    restoredFrom: null,
    dnsEndpoint: `https://${tenantId}.c1.etcd-nanny.internal:2379`,
    dnsName: `${tenantId}.c1.etcd-nanny.internal`,
    phase: 'available',
    reason: null,
    conditions: conditionTypes.map((type) => ({
      type,
      status: 'True' as const,
      reason: 'Fine',
      message: messages[type] ?? '',
      since: before(86_400),
    })),
    seenAt: before(20),
    clusterId: 'cdf818194e3a8c32',
    version: '3.6.16',
    endpoints: members.map(({ clientUrl }) => clientUrl!),
    members,
    spec: {
      members: 3,
      version: '3.6.16',
      size: 'small',
      storageGiB: 10,
      volume: 'ebs',
      quotaMiB: 2_048,
      autoCompaction: { mode: 'periodic', retentionMinutes: 60 },
      maxRequestKiB: 1_536,
      maxTxnOps: 128,
      deletionProtection: false,
      recovery: 'auto',
      quorumLossConfirmSeconds: 60,
      unreachableSeconds: 20,
      zoneOutageHoldMinutes: 30,
      clientRefreshSeconds: 300,
      backup: { intervalMinutes: 60, pointInTimeHours: 24, drillHours: 24 },
    },
    cell: 'c1',
    createdAt: before(40 * 86_400),
    generation: 1,
    observedGeneration: 1,
    operation: null,
    aside: [],
    remediation: null,
    hibernated: null,
    worker: null,
    certificateAuthority: { validUntil: before(-9 * 365 * 86_400), rotation: null },
    sizeAdvice: null,
    paused: null,
    ...changed,
  };
}

export const operation = (tenantId: string, changed: Partial<Operation> = {}): Operation => ({
  operationId: ulid(1),
  tenantId,
  kind: 'create',
  state: 'succeeded',
  requestedBy: 'arn:aws:iam::123456789012:user/anna',
  createdAt: before(40 * 86_400),
  updatedAt: before(40 * 86_400 - 95),
  endedAt: before(40 * 86_400 - 95),
  message: 'The cluster is available',
  steps: [],
  ...changed,
});

export const event = (index: number, changed: Partial<TimelineEvent> = {}): TimelineEvent => ({
  eventId: ulid(10_000 - index),
  tenantId: 'payments',
  at: before(10 + index * 7),
  kind: 'seen',
  message: '',
  ...changed,
});

/** A day of hourly backups, each second of it restorable, one proven. */
export function backupList(tenantId: string): BackupList {
  const backups = Array.from({ length: 24 }, (_, hour) => {
    const contentAt = before(hour * 3_600 + 1_260);
    const revision = 4_812_000 - hour * 140_000 - (hour % 5) * 31_000;
    return {
      backupId: ulid(100 + hour),
      tenantId,
      incarnation: 1,
      key: `c1/${tenantId}/1/full/${ulid(100 + hour)}.snap`,
      sha256: 'ab'.repeat(32),
      bytes: 231_000_000 - hour * 2_000_000,
      revision,
      etcdVersion: '3.6.16',
      member: 'm4x9q2abc',
      reason: hour === 7 ? ('on-demand' as const) : ('scheduled' as const),
      startedAt: contentAt,
      contentAt,
      endedAt: contentAt,
      ...(hour === 3 && {
        proof: { at: before(3 * 3_600), revision, keys: 181_204, hash: 3_123_456_789, seconds: 41 },
      }),
      ...(hour === 11 && {
        damaged: { at: before(3_600), problem: 'its sum is not that of what was stored' },
      }),
    };
  });
  return {
    backups,
    restorable: { from: before(86_400), until: before(3), revision: 4_861_330 },
    gaps: [],
    rpoSeconds: 4,
    rpoAt: before(40),
    holder: 'm4x9q2abc',
    trouble: null,
    nextFullAt: before(-2_340),
  };
}
