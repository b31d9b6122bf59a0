import type {
  BackupList,
  CertificateList,
  LogLine,
  MemberDocument,
  MemberSample,
  TenantDocument,
} from '../../console/model/types.ts';
import { nextStepsOf } from '../../lambdas/api-kit/next-steps.ts';
import { requestRules } from '../../lambdas/api-kit/refusals.ts';
import type { TenantState } from '../../lambdas/api-kit/tenant-document.ts';
import type { TeamDocument } from '../../lambdas/features/5-oversight/teams/document.ts';
import type { Operation, TimelineEvent } from '../../lambdas/model/operation.ts';
import { conditionTypes } from '../../lambdas/model/record/condition.ts';

/** Sample API documents for tests that need no control plane. `test/console/fleet.test.ts` validates them. */
export const zones = ['eu-west-1a', 'eu-west-1b', 'eu-west-1c'];
const ulid = (number: number): string => `01KCMZ5T0V${String(number).padStart(16, '0')}`;

export const secondsAgo = (seconds: number): string => new Date(Date.now() - seconds * 1_000).toISOString();

function usualActivity(phase: TenantDocument['phase']): TenantDocument['activity'] {
  if (phase === 'available' || phase === 'degraded') return 'serving';
  return phase === 'updating' ? 'changing' : phase;
}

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
    version: '3.6.18',
    healthy: true,
    problem: null,
    seenAt: secondsAgo(20),
    taskArn: null,
    made: {
      version: '3.6.18',
      size: 'small',
      storageGiB: 10,
      volume: 'ebs',
      quotaMiB: 2_048,
      taskDefinition: 'etcd-nanny-c1:7',
    },
    replaceRequested: null,
    retirement: null,
    ...changed,
  };
}

const messages: Readonly<Record<string, string>> = {
  Ready: 'The cluster is accepting writes.',
  AllMembersHealthy: 'All members are healthy.',
  SpreadOverZones: 'Members are in three zones.',
  UpToDate: 'All members match the spec.',
  BackupFresh: 'Backups are at most 10 s behind.',
  BackupProven: 'A backup was restored and compared 3 h ago.',
  SpaceAvailable: 'The database uses 12 % of its quota.',
  QuorumSafe: 'The cluster can tolerate one member failure.',
  ClusterIdConsistent: 'All members have the same cluster ID.',
  MembersKnown: 'etcd lists exactly the expected members.',
  ClocksAgree: 'Clocks differ by less than 50 ms.',
  AuthorityCurrent: 'The certificate authority is valid for 9 years.',
};

const allAccepted = Object.fromEntries(
  Object.keys(requestRules).map((name) => [name, { accepted: true }]),
) as TenantDocument['requests'];

/** Adds the next steps that the API would give, or updates them after a test has changed the document. */
export const withNextSteps = (
  tenant: TenantState,
  operations: readonly Operation[] = [],
): TenantDocument => ({
  ...tenant,
  nextSteps: nextStepsOf(tenant, operations, new Date()),
});

export function tenantDocument(tenantId: string, changed: Partial<TenantDocument> = {}): TenantDocument {
  const number = [...tenantId].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 99_991, 7);
  const members = [0, 1, 2].map((index) => memberDocument(number * 3 + index));
  return withNextSteps({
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
      since: secondsAgo(86_400),
    })),
    seenAt: secondsAgo(20),
    usage: {
      at: secondsAgo(20),
      sizeBytes: 257_700_000,
      inUseBytes: 201_300_000,
      quotaBytes: 2 ** 31,
      revision: 4_861_330,
      compactRevision: 4_722_870,
      fullInSeconds: null,
    },
    alarms: { etcd: [], cloudWatch: [] },
    clusterId: 'cdf818194e3a8c32',
    version: '3.6.18',
    endpoints: members.map(({ clientUrl }) => clientUrl!),
    members,
    spec: {
      members: 3,
      version: '3.6.18',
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
      auth: 'on',
      users: {},
    },
    cell: 'c1',
    createdAt: secondsAgo(40 * 86_400),
    generation: 1,
    observedGeneration: 1,
    operation: null,
    aside: [],
    startFailure: null,
    remediation: null,
    question: null,
    queued: null,
    closedZone: null,
    hibernated: null,
    migration: null,
    departure: null,
    worker: null,
    certificateAuthority: { validUntil: secondsAgo(-9 * 365 * 86_400), rotation: null },
    expiring: [],
    losses: [],
    memoryKill: null,
    deprecation: null,
    sizeAdvice: null,
    paused: null,
    stackResources: [],
    activity: usualActivity(changed.phase ?? 'available'),
    requests: allAccepted,
    cancellations: {},
    ...changed,
  });
}

export const operation = (tenantId: string, changed: Partial<Operation> = {}): Operation => ({
  operationId: ulid(1),
  tenantId,
  kind: 'create',
  state: 'succeeded',
  requestedBy: 'arn:aws:iam::123456789012:user/anna',
  createdAt: secondsAgo(40 * 86_400),
  updatedAt: secondsAgo(40 * 86_400 - 95),
  endedAt: secondsAgo(40 * 86_400 - 95),
  message: 'The cluster is available',
  steps: [],
  ...changed,
});

export const event = (index: number, changed: Partial<TimelineEvent> = {}): TimelineEvent => ({
  eventId: ulid(10_000 - index),
  tenantId: 'payments',
  at: secondsAgo(10 + index * 7),
  kind: 'seen',
  message: '',
  ...changed,
});

/** A day of hourly snapshots with a complete change stream. */
export function backupList(tenantId: string): BackupList {
  const backups = Array.from({ length: 24 }, (_, hour) => {
    const contentAt = secondsAgo(hour * 3_600 + 1_260);
    const revision = 4_812_000 - hour * 140_000 - (hour % 5) * 31_000;
    return {
      backupId: ulid(100 + hour),
      tenantId,
      incarnation: 1,
      key: `c1/${tenantId}/1/full/${ulid(100 + hour)}.snap`,
      sha256: 'ab'.repeat(32),
      bytes: 231_000_000 - hour * 2_000_000,
      revision,
      etcdVersion: '3.6.18',
      member: 'm4x9q2abc',
      reason: hour === 7 ? ('on-demand' as const) : ('scheduled' as const),
      startedAt: contentAt,
      contentAt,
      endedAt: contentAt,
      expiresAt: secondsAgo((hour - 24) * 3_600 + 1_260),
      ...(hour === 3 && {
        proof: { at: secondsAgo(3 * 3_600), revision, keys: 181_204, hash: 3_123_456_789, seconds: 41 },
      }),
      ...(hour === 11 && {
        damaged: { at: secondsAgo(3_600), problem: 'checksum mismatch' },
      }),
    };
  });
  return {
    backups,
    restorable: { from: secondsAgo(86_400), until: secondsAgo(3), revision: 4_861_330 },
    gaps: [],
    rpoSeconds: 10,
    rpoAt: secondsAgo(40),
    holder: 'm4x9q2abc',
    trouble: null,
    unchecked: null,
    nextFullAt: secondsAgo(-2_340),
  };
}

const sampleLines = [
  ['etcd', 'info', 'finished scheduled compaction', { 'compact-revision': 4_721_003, took: '212.4ms' }],
  ['nanny', 'info', 'Shipping the change stream', { revision: 4_861_330 }],
  [
    'etcd',
    'warn',
    'lost TCP streaming connection with remote peer',
    { 'remote-peer-id': '8e9e05c523be', error: 'EOF' },
  ],
  ['etcd', 'info', 'saved snapshot to disk', { 'snapshot-index': 4_860_000 }],
] as const;

export const logLines = (members: readonly string[], count: number): LogLine[] =>
  Array.from({ length: count }, (_, index) => {
    const [source, level, message, fields] = sampleLines[index % sampleLines.length]!;
    const member = members[index % members.length]!;
    return { id: String(index), at: secondsAgo(5 + index * 9), member, source, level, message, fields };
  });

export const certificateList = (): CertificateList => ({
  total: 3,
  certificates: ['root', 'kube-apiserver', 'alice'].map((user, index) => ({
    user,
    serialNumber: `5f0c9e4b7a61d2c8804e1f3a95b7d02${index}`,
    issuedAt: secondsAgo(3_600 + index * 86_400),
    notAfter: secondsAgo(-30 * 86_400),
    requestedBy: 'arn:aws:sts::123456789012:assumed-role/platform-admin/anna',
    withdrawn: user === 'alice',
  })),
});

/** Steady load on each member, with a burst of writes and a leader change ten minutes ago. */
export function memberSamples(members: readonly string[], step: number, since: string): MemberSample[] {
  const end = Math.floor(Date.now() / 1_000 / step);
  const count = end - Math.floor(Date.parse(since) / 1_000 / step);
  return Array.from({ length: count }, (_, n) => count - 1 - n).flatMap((age) =>
    members.map((member, index) => {
      const noise = Math.abs(Math.sin(age * 12.9 + index * 7.3));
      const burst = age === Math.round(600 / step) ? 1 : 0;
      return {
        at: new Date((end - age) * step * 1_000).toISOString(),
        member,
        reads: 60 + 25 * index + 20 * noise,
        writes: 10 + 6 * noise + (index === 0 ? 900 * burst : 0),
        requestP50Ms: 3 + noise + 9 * burst,
        requestP99Ms: 9 + 8 * noise + 180 * burst,
        syncP99Ms: 3 + 2 * noise + 24 * burst,
        watchers: 140 + 35 * index,
        leaderChanges: burst,
      };
    }),
  );
}

/** A team with two tenants, whose limit of vCPUs has been lowered below its usage. */
export const teamDocument = (name: string): TeamDocument => ({
  name,
  prefix: `${name}-`,
  limits: { tenants: 5, vcpu: 2, largestSize: 'large' },
  labels: {},
  usage: { tenants: 2, vcpu: 3, storageGiB: 60, largestSize: 'small' },
  cost: { usdPerMonth: 106.4, region: 'us-east-1', pricesAsOf: '2026-11-01' },
  tenants: ['prod', 'test'].map((stage) => ({
    tenantId: `${name}-${stage}`,
    vcpu: 1.5,
    storageGiB: 30,
    size: 'small',
    usdPerMonth: 53.2,
  })),
  unreadable: [],
});
