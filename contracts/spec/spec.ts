import * as z from 'zod';
import { clientCasInput, clientCasSchema, clientCasText, meaningOfCas } from './client-cas.ts';
import { dnsNamesInput, dnsNamesSchema, meaningOfNames } from './dns-names.ts';
import { labelsSchema, labelsText } from './labels.ts';
import { etcdVersionSchema } from './names.ts';
import { type AnyField, type DefaultContext, field } from './spec-field.ts';

export const memberCounts = [1, 3, 5] as const;

/**
 * Fargate cpu (1/1024 vCPU) and memory (MiB) of each size class: valid Fargate pairs. Each size has at least the CPU and
 * at least the memory of the one before it, so "larger" is unambiguous. The two largest are those of etcd's examples for
 * 1,000 and 3,000 Kubernetes nodes (etcd.io, op-guide/hardware).
 */
export const sizeClasses = {
  micro: { cpu: 256, memory: 512 },
  mini: { cpu: 256, memory: 1024 },
  small: { cpu: 512, memory: 1024 },
  medium: { cpu: 1024, memory: 2048 },
  large: { cpu: 2048, memory: 4096 },
  xlarge: { cpu: 4096, memory: 8192 },
  '2xlarge': { cpu: 8192, memory: 32_768 },
  '4xlarge': { cpu: 16_384, memory: 65_536 },
} as const;

export type SizeClass = keyof typeof sizeClasses;

/** The most ephemeral storage that Fargate gives a task. EBS volumes have the same limit here. */
export const storageLimitGiB = 200;

/** The smallest first. */
export const sizesInOrder = Object.keys(sizeClasses) as [SizeClass, ...SizeClass[]];

export const sizeSchema = z.enum(sizesInOrder);

export const autoCompactionSchema = z.discriminatedUnion('mode', [
  z.strictObject({ mode: z.literal('off') }),
  z.strictObject({ mode: z.literal('periodic'), retentionMinutes: z.int().min(1).max(10080) }),
  z.strictObject({ mode: z.literal('revision'), retentionRevisions: z.int().min(100).max(1_000_000_000) }),
]);

/**
 * What etcd takes in one request: 1.5 MiB and 128 operations of a transaction by default (`DefaultMaxRequestBytes`,
 * `DefaultMaxTxnOps` in server/embed/config.go). Beyond 10 MiB it warns at its start (`recommendedMaxRequestBytes` in
 * server/etcdserver/server.go), and one revision would be more than the change stream takes (node-image/src/backup).
 * etcd has no upper bound for operations. But if a watch asks for fragments, sending it one revision takes time that
 * grows with the square of the changes (`sendFragments` in server/etcdserver/api/v3rpc/watch.go): less than a second
 * for 10,000.
 */
export const requestLimits = {
  maxRequestKiB: { least: 1536, most: 10_240 },
  maxTxnOps: { least: 128, most: 10_000 },
} as const;

const raisable = ({ least, most }: { least: number; most: number }) => z.int().min(least).max(most);

/** A full snapshot is taken every `intervalMinutes`. The changes in between are saved every few seconds. */
const backupSchema = z.strictObject({
  intervalMinutes: z.int().min(5).max(1440),
  /** Every revision and second of the last so many hours can be restored; of older states, what retention keeps. */
  pointInTimeHours: z.int().min(1).max(168),
  /** How often a drill restores the newest backup in a task of its own and compares it with the live cluster. */
  drillHours: z.int().min(1).max(168),
});

const maintenanceWindowSchema = z.strictObject({
  days: z
    .array(z.enum(['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']))
    .min(1)
    .max(7),
  start: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'must be a UTC time such as 03:30'),
  minutes: z.int().min(30).max(1440),
});

const autoscaleSchema = z
  .strictObject({ min: sizeSchema, max: sizeSchema })
  .refine(({ min, max }) => sizesInOrder.indexOf(min) <= sizesInOrder.indexOf(max), {
    message: 'min must not be larger than max',
  });

/**
 * Every field of a tenant's spec. Made from this table: the stored schema, what the API takes, defaults, which operation a
 * change starts, the options of `nanny`, the lines of `nanny get` and docs/reference/spec.md. How to add a field:
 * docs/development/add-a-spec-field.md.
 */
export const specFields = {
  members: field(z.literal([...memberCounts]), {
    inEveryRecord: true,
    default: 3,
    change: 'scale',
    about: 'Number of voting members: 1, 3 or 5.',
    flags: [{ flag: '--members <n>', form: 'count', help: 'voting members: 1, 3 or 5' }],
    line: 'Spec',
    show: (members) => (members === 1 ? '1 member' : `${members} members`),
  }),
  version: field(etcdVersionSchema, {
    inEveryRecord: true,
    input: z.string().max(32),
    defaultText: 'see nanny versions',
    change: 'patch',
    about: 'The etcd version. A minor version such as `3.6` selects its latest offered patch release.',
    flags: [{ flag: '--version <version>', form: 'text', help: 'etcd version, or a minor such as 3.6' }],
    line: 'Spec',
    show: (version) => `version ${version}`,
  }),
  size: field(sizeSchema, {
    inEveryRecord: true,
    default: 'small',
    change: 'resize',
    about: 'CPU and memory of each member. See [Sizes](#sizes).',
    flags: [
      {
        flag: '--size <size>',
        form: 'text',
        help: `${sizesInOrder.slice(0, -1).join(', ')} or ${sizesInOrder.at(-1)}`,
      },
    ],
    line: 'Spec',
    show: (size) => `size ${size}`,
  }),
  /** Ephemeral storage of Fargate: 21..200; an EBS volume: 5..200. */
  storageGiB: field(z.int().min(5).max(storageLimitGiB), {
    inEveryRecord: true,
    default: ({ volume }) => (volume === 'ephemeral' ? 21 : 10),
    defaultText: '10, or 21 for ephemeral',
    change: 'resize',
    about:
      'Disk size of each member: 5 to 200 for `ebs`, 21 to 200 for `ephemeral`. It must be at least 2.2 × the quota + 0.5 GiB.',
    flags: [{ flag: '--storage <GiB>', form: 'GiB', help: 'disk size per member' }],
    line: 'Spec',
    show: (storageGiB) => `${storageGiB} GiB`,
  }),
  volume: field(z.enum(['ebs', 'ephemeral']), {
    inEveryRecord: true,
    default: 'ebs',
    change: 'resize',
    about:
      "`ebs` gives each member a gp3 volume that outlives its task. `ephemeral` uses the task's own storage, which is lost when the task stops.",
    flags: [{ flag: '--volume <kind>', form: 'text', help: 'ebs or ephemeral' }],
    line: 'Spec',
    show: (volume) => `volume ${volume}`,
  }),
  /** etcd's quota-backend-bytes. etcd's own default is 2 GiB, its advised maximum 8 GiB. */
  quotaMiB: field(z.int().min(16).max(8192), {
    inEveryRecord: true,
    default: 2048,
    change: 'resize',
    about: "Maximum size of etcd's database: 16 to 8192.",
    flags: [{ flag: '--quota <size>', form: 'MiB', help: "etcd's database quota, such as 2048MiB or 2GiB" }],
    line: 'Spec',
    show: (quotaMiB) => `quota ${quotaMiB} MiB`,
  }),
  autoCompaction: field(autoCompactionSchema, {
    inEveryRecord: true,
    default: { mode: 'periodic', retentionMinutes: 60 },
    defaultText: '60m',
    change: 'resize',
    about:
      'How much history etcd keeps: `{"mode": "periodic", "retentionMinutes": 60}`, `{"mode": "revision", "retentionRevisions": 10000}` or `{"mode": "off"}`. Use `off` if kube-apiserver compacts etcd itself. Kamaji turns that off and needs 5 minutes here.',
    flags: [
      {
        flag: '--auto-compaction <what>',
        form: 'compaction',
        help: 'history to keep: a time such as 60m, a number of revisions, or off',
      },
    ],
    line: 'Spec',
    show: (wanted) => `compaction ${compactionText(wanted)}`,
  }),
  /** etcd's max-request-bytes: a value and its key, or a whole transaction. */
  maxRequestKiB: field(raisable(requestLimits.maxRequestKiB), {
    default: requestLimits.maxRequestKiB.least,
    change: 'resize',
    about:
      'Largest request that etcd accepts: 1536 to 10240. See [Request limits](limits.md#request-limits).',
    flags: [{ flag: '--max-request <size>', form: 'KiB', help: 'maximum request size, up to 10MiB' }],
    line: 'Requests',
    show: (maxRequestKiB) => `up to ${maxRequestKiB} KiB`,
  }),
  /** etcd's max-txn-ops. The limit holds for the comparisons and for the operations of each branch separately. */
  maxTxnOps: field(raisable(requestLimits.maxTxnOps), {
    default: requestLimits.maxTxnOps.least,
    change: 'resize',
    about: 'Maximum number of operations in a transaction: 128 to 10000.',
    flags: [
      { flag: '--max-txn-ops <n>', form: 'count', help: 'maximum operations per transaction, up to 10000' },
    ],
    line: 'Requests',
    show: (maxTxnOps) => `${maxTxnOps} operations a transaction`,
  }),
  grpc: field(z.enum(['shared', 'native']), {
    default: 'shared',
    change: 'resize',
    about:
      "`shared` serves gRPC and HTTP on port 2379. `native` gives gRPC clients etcd's own, faster gRPC server there, and moves HTTP to port 2377. See [Native gRPC](../guides/clients.md#native-grpc).",
    flags: [
      {
        flag: '--grpc <mode>',
        form: 'text',
        help: 'shared, or native: faster for gRPC clients, with HTTP on port 2377',
      },
    ],
    line: 'Protocols',
    quiet: true,
    show: (grpc) =>
      grpc === 'native' ? 'native gRPC on port 2379, HTTP on port 2377' : 'gRPC and HTTP on port 2379',
  }),
  dnsNames: field(dnsNamesSchema, {
    input: dnsNamesInput,
    meaning: meaningOfNames,
    default: [],
    defaultText: 'none',
    change: 'resize',
    about:
      'Up to 10 additional DNS names for the server certificates, for example for [disaster recovery](../guides/disaster-recovery.md). A change replaces the whole list.',
    flags: [
      {
        flag: '--dns-names <names>',
        form: 'names',
        help: 'your own DNS names for the server certificates, separated by commas; none removes them',
      },
    ],
    line: 'DNS names',
    quiet: true,
    show: (names) => names.join(', '),
  }),
  clientCas: field(clientCasSchema, {
    input: clientCasInput,
    meaning: meaningOfCas,
    default: [],
    defaultText: 'none',
    change: 'resize',
    about:
      'Up to 2 CA certificates of your own, each in PEM and of at most 2560 characters. etcd also accepts their client certificates, under any user name including `root`. See [Trust your own CA](../guides/certificates.md#trust-your-own-ca). A change replaces the whole list.',
    flags: [
      {
        flag: '--client-ca <file>',
        form: 'files',
        help: 'certificate of your own CA, to trust for clients; repeatable; replaces the existing ones; none removes them',
      },
    ],
    line: 'Client CAs',
    quiet: true,
    show: clientCasText,
  }),
  deletionProtection: field(z.boolean(), {
    inEveryRecord: true,
    default: false,
    change: 'update',
    about: 'If true, requests to delete the tenant are refused.',
    flags: [
      {
        flag: '--deletion-protection',
        form: 'yes',
        help: 'protect the tenant from deletion',
      },
      {
        flag: '--no-deletion-protection',
        form: 'yes',
        help: 'allow deletion again',
        onlyChanges: true,
      },
    ],
    line: 'Protection',
    show: (isProtected) => (isProtected ? 'cannot be deleted' : 'none'),
  }),
  recovery: field(z.enum(['auto', 'approve']), {
    default: 'auto',
    change: 'update',
    about:
      'What happens after a permanent loss of quorum. `auto` rebuilds the cluster from the best available source. `approve` reports the expected data loss and waits for `nanny approve`.',
    flags: [
      {
        flag: '--recovery <policy>',
        form: 'text',
        help: 'after permanent quorum loss: auto, or approve to wait for approval',
      },
    ],
    line: 'Recovery',
    quiet: true,
    show: (recovery) => (recovery === 'approve' ? 'only when approved (nanny approve)' : 'automatic'),
  }),
  /** Shorter when ECS confirms a majority STOPPED. */
  quorumLossConfirmSeconds: field(z.int().min(10).max(3600), {
    default: 60,
    change: 'update',
    about:
      'Time without quorum before a recovery starts: 10 to 3600. The wait is shorter if ECS confirms that a majority has stopped.',
    flags: [
      {
        flag: '--quorum-loss-confirm <time>',
        form: 'seconds',
        help: 'time without quorum before a recovery starts',
      },
    ],
    line: 'Recovery',
    quiet: true,
    show: (seconds) => `after ${seconds} s without quorum`,
  }),
  unreachableSeconds: field(z.int().min(5).max(3600), {
    default: 20,
    change: 'update',
    about:
      'Time for which two independent sources must find a member unreachable before it is replaced: 5 to 3600.',
    flags: [
      {
        flag: '--unreachable <time>',
        form: 'seconds',
        help: 'replace a member that is unreachable for this long',
      },
    ],
    line: 'Repairs',
    quiet: true,
    show: (seconds) => `members that are unreachable for ${seconds} s`,
  }),
  /** Rule S4. */
  zoneOutageHoldMinutes: field(z.int().min(0).max(1440), {
    default: 30,
    change: 'update',
    about: 'Time to wait in a zone outage before replacing its members in the other zones: 0 to 1440.',
    flags: [
      {
        flag: '--zone-outage-hold <time>',
        form: 'minutes',
        help: 'time to wait in a zone outage before moving members to other zones',
      },
    ],
    line: 'Repairs',
    quiet: true,
    show: (minutes) => `zones that are out for ${minutes} min`,
  }),
  /**
   * For this long a client may know only the members that it last looked up. So a member that serves leaves only when
   * its clients know another one (plan/membership/clients.ts). Patroni 4.1 keeps etcd's member list for ten times its
   * `ttl`: 300 s (dcs/etcd.py, set_ttl). gRPC's resolvers look a name up at most every 30 s (grpc-go,
   * MinResolutionInterval).
   */
  clientRefreshSeconds: field(z.int().min(0).max(600), {
    default: 300,
    change: 'update',
    about:
      'Time that your clients need to discover new members: 0 to 600. During planned changes, old members keep serving until clients have had this long.',
    flags: [
      {
        flag: '--client-refresh <time>',
        form: 'seconds',
        help: 'time that clients need to discover new members; planned changes wait this long',
      },
    ],
    line: 'Clients',
    quiet: true,
    show: (seconds) => `discover new members within ${seconds} s`,
  }),
  backup: field(backupSchema, {
    input: backupSchema.partial(),
    inParts: true,
    default: { intervalMinutes: 60, pointInTimeHours: 24, drillHours: 24 },
    change: 'update',
    about:
      '`intervalMinutes` (5 to 1440) is the time between full snapshots, `pointInTimeHours` (1 to 168) the point-in-time restore window, and `drillHours` (1 to 168) the time between drills. Omitted parts keep their values. See [Backups](../guides/backups.md).',
    flags: [
      {
        flag: '--backup-interval <time>',
        form: 'minutes',
        part: 'intervalMinutes',
        help: 'interval between full snapshots',
      },
      {
        flag: '--point-in-time <time>',
        form: 'hours',
        part: 'pointInTimeHours',
        help: 'point-in-time restore window',
      },
      {
        flag: '--drill-interval <time>',
        form: 'hours',
        part: 'drillHours',
        help: 'interval between restore drills',
      },
    ],
    line: 'Backups',
    show: ({ intervalMinutes, pointInTimeHours, drillHours }) =>
      `every ${intervalMinutes} min, any second of ${pointInTimeHours} h, verified every ${drillHours} h`,
  }),
  /** Repairs do not wait for the window. */
  maintenanceWindow: field(maintenanceWindowSchema, {
    meaning: (window) => ({ ...window, days: window.days.toSorted() }),
    clearable: true,
    defaultText: 'always',
    change: 'update',
    about:
      'When upgrades, resizes and defragmentation may start, in UTC: `{"days": ["sat"], "start": "03:30", "minutes": 120}`. Repairs do not wait for the window.',
    flags: [
      {
        flag: '--window <when>',
        form: 'window',
        none: 'none',
        help: 'maintenance window in UTC, such as "sat,sun 03:30 120m", or none',
      },
    ],
    line: 'Window',
    show: ({ days, start, minutes }) => `${days.join(', ')} ${start} UTC, ${minutes} min`,
  }),
  /** sizing/autoscale.ts. Without it only a recommendation is shown. */
  autoscale: field(autoscaleSchema, {
    clearable: true,
    defaultText: 'off',
    change: 'update',
    about: 'Lets the size follow the load within a range: `{"min": "small", "max": "large"}`.',
    flags: [
      {
        flag: '--autoscale <sizes>',
        form: 'sizes',
        none: 'off',
        help: 'range for automatic resizing, such as small..large, or off',
      },
    ],
    line: 'Autoscale',
    show: ({ min, max }) => `${min}..${max}`,
  }),
  labels: field(labelsSchema, {
    clearable: true,
    defaultText: 'none',
    change: 'update',
    about:
      'Up to 45 labels, such as `{"team": "payments"}`, which also become [cost allocation tags](cost.md#cost-by-team). A change replaces all labels; `nanny label` changes individual ones.',
    flags: [
      {
        flag: '--label <key=value>',
        form: 'labels',
        none: 'none',
        help: 'label and cost allocation tag, such as team=payments; repeatable; replaces all existing labels; none removes them',
      },
    ],
    line: 'Labels',
    show: labelsText,
  }),
};

function compactionText(wanted: z.output<typeof autoCompactionSchema>): string {
  if (wanted.mode === 'off') return 'off';
  return wanted.mode === 'periodic'
    ? `every ${wanted.retentionMinutes} min`
    : `${wanted.retentionRevisions} revisions`;
}

type SpecFields = typeof specFields;
export type FieldName = keyof SpecFields;

/** The same table for code that treats all fields alike. */
export const fieldsOfSpec = Object.entries(specFields) as unknown as readonly (readonly [
  FieldName,
  AnyField,
])[];

/** What a new tenant gets. Undefined for what is optional, and for the version, which the deployment chooses. */
export function defaultOf(name: FieldName, spec: DefaultContext = {}): unknown {
  const { default: value } = specFields[name] as AnyField;
  return typeof value === 'function' ? value(spec) : value;
}

type Stored<F> = F extends { readonly schema: infer S extends z.ZodType }
  ? F extends { readonly clearable: true }
    ? z.ZodOptional<S>
    : F extends { readonly inEveryRecord: true }
      ? S
      : z.ZodDefault<S>
  : never;

const storedShape = Object.fromEntries(
  fieldsOfSpec.map(([name, { schema, clearable, inEveryRecord }]) => {
    if (clearable) return [name, schema.optional()];
    return [name, inEveryRecord ? schema : schema.default(defaultOf(name))];
  }),
) as unknown as { readonly [K in FieldName]: Stored<SpecFields[K]> };

/** What a tenant wants, as it is stored: with all defaults of the time when it was made. */
export const tenantSpecSchema = z.strictObject(storedShape);

export type TenantSpec = z.infer<typeof tenantSpecSchema>;

/** Fields whose change is work on the cluster. */
export type WorkField = {
  [K in FieldName]: SpecFields[K]['change'] extends 'update' ? never : K;
}[FieldName];

export const isWork = (name: FieldName): name is WorkField => specFields[name].change !== 'update';

/** Some of the fields that operations change. There are no defaults, because an absent field stays as it is. */
export const wantedSchema = z
  .strictObject(
    Object.fromEntries(
      fieldsOfSpec.filter(([name]) => isWork(name)).map(([name, { schema }]) => [name, schema]),
    ) as unknown as { readonly [K in WorkField]: SpecFields[K]['schema'] },
  )
  .partial();

export type Wanted = z.infer<typeof wantedSchema>;
