import { readdirSync } from 'node:fs';
import { readDurations } from './runner/durations.ts';

/** What the runner needs to know about a suite. */
export interface Suite {
  readonly name: string;
  /** The features whose behavior it tests, out of those in test/ci/features.ts. CI and `--feature` select by them. */
  readonly features: readonly string[];
  /** Its recorded duration with all cases. */
  readonly seconds: number;
  /** It also needs the second newest etcd release of each minor version. */
  readonly olderEtcd?: true;
  /** Its client is a Go program. */
  readonly go?: true;
  /**
   * Whether it can run with `--runtime docker` or `runc`. Most suites inspect processes on loopback addresses. A suite
   * that runs only in containers uses runc by default.
   */
  readonly containers?: 'also' | 'only';
  /** It runs the arm64 image in an emulator. */
  readonly arm64Image?: true;
  /**
   * It judges neither stored data nor a guarantee of docs/concepts/availability.md, so `--retry` may repeat it after a
   * timeout. In any other suite a timeout can be the verdict, such as writes that do not resume.
   */
  readonly repeatable?: true;
  /** It needs all cores, so it does not run concurrently with another suite. */
  readonly alone?: true;
  /** It keeps more than one core busy. Two such suites would delay each other's members until they count as slow. */
  readonly busy?: true;
  /** It starts nannies without a local cloud, on fixed addresses, so only one such suite can run at a time. */
  readonly fixedAddresses?: boolean;
}

const details: Readonly<Record<string, Omit<Suite, 'name' | 'seconds'>>> = {
  'access-model': { features: ['users', 'handover', 'restore'], alone: true },
  alarms: { features: ['monitoring', 'health', 'status'], alone: true },
  'alarms-cells': { features: ['monitoring'] },
  'alarms-fleet': { features: ['monitoring', 'fleet', 'repair', 'zones'], olderEtcd: true },
  'alarms-sites': { features: ['monitoring', 'rebuild', 'backup'], alone: true },
  'alarms-warnings': { features: ['monitoring', 'certificates'] },
  alerts: { features: ['monitoring', 'availability'] },
  'any-request': { features: ['api'] },
  authority: { features: ['api', 'certificates'] },
  autoscale: { features: ['sizing', 'operations'] },
  'backup-again': { features: ['backup', 'restore', 'handover', 'deletion'] },
  'backup-clone': { features: ['restore', 'backup', 'restore-source', 'creation', 'inheritance'] },
  'backup-disks': { features: ['disks', 'handover', 'worker'] },
  'backup-drill': { features: ['backup', 'worker'] },
  'backup-faults': { features: ['backup'] },
  'backup-hibernate': { features: ['handover', 'backup'] },
  'backup-lost': { features: ['handover', 'backup', 'restore-source'] },
  'backup-restore': {
    features: ['restore', 'backup', 'handover', 'worker', 'restore-source'],
    containers: 'also',
  },
  'backup-retention': { features: ['backup', 'restore'] },
  'bad-input': { features: ['api', 'cli'] },
  benches: { features: ['tooling'], alone: true, go: true },
  'ca-rollover': { features: ['certificates', 'patch'] },
  'cell-endpoint': { features: ['deployment', 'connection', 'kubernetes'], olderEtcd: true, busy: true },
  cells: { features: ['api', 'deployment'] },
  check: { features: ['cli', 'deployment'], olderEtcd: true, busy: true },
  'client-ca': { features: ['certificates'] },
  'client-locks': { features: ['connection'] },
  clients: {
    features: ['connection', 'membership', 'dns'],
    busy: true,
    olderEtcd: true,
    go: true,
  },
  'clients-silent': { features: ['connection', 'deployment'], busy: true, go: true },
  connect: { features: ['connection', 'cli'] },
  'connect-json': { features: ['connection', 'cli'] },
  console: { features: ['console'], alone: true },
  'console-actions': { features: ['console'] },
  'console-clients': { features: ['console', 'certificates', 'connection', 'users'] },
  'console-snapshots': { features: ['console', 'backup'] },
  'console-data': { features: ['console', 'insights'] },
  'container-runtime': {
    features: ['local-cloud', 'image'],
    containers: 'only',
  },
  crash: { features: ['engine', 'membership', 'deletion', 'creation'], alone: true },
  create: {
    features: ['membership', 'dns', 'deletion', 'creation'],
    busy: true,
    containers: 'also',
  },
  'disaster-recovery': { features: ['rebuild', 'restore', 'local-cloud', 'cli'], alone: true },
  documented: { features: ['cli'], olderEtcd: true },
  'double-faults': { features: ['repair', 'handover', 'zones', 'disks', 'dns'] },
  downgrade: { features: ['patch', 'versions', 'repair'] },
  'early-clients': { features: ['creation', 'dns', 'handover'] },
  emulator: { features: ['deployment'] },
  'endpoint-commands': { features: ['connection', 'cli', 'certificates'], olderEtcd: true, busy: true },
  'endpoint-terraform': { features: ['terraform'], repeatable: true },
  'existing-vpc': { features: ['deployment'] },
  failover: { features: ['rebuild', 'restore', 'inheritance'], alone: true },
  'first-create': { features: ['membership', 'dns', 'creation'], olderEtcd: true },
  'five-clients': { features: ['api', 'cli', 'console', 'terraform'], repeatable: true, go: true },
  flags: { features: ['nanny'] },
  fleet: { features: ['fleet', 'patch', 'versions'], olderEtcd: true },
  'full-quota': { features: ['space', 'sizing', 'backup'], alone: true },
  handover: { features: ['handover'], go: true, alone: true },
  'hibernated-alarm': { features: ['backup', 'monitoring'] },
  history: { features: ['insights'] },
  iam: { features: ['deployment'] },
  image: { features: ['nanny', 'image'], containers: 'only' },
  'image-arm64': { features: ['nanny', 'image'], arm64Image: true },
  import: { features: ['restore', 'worker', 'restore-source'] },
  journey: {
    features: ['creation', 'repair', 'handover', 'restore', 'membership', 'patch', 'deletion'],
    busy: true,
  },
  kamaji: { features: ['kubernetes', 'connection'] },
  kill: { features: ['health', 'nanny', 'quorum', 'status', 'triage'], containers: 'also' },
  'kube-apiserver': { features: ['kubernetes'], olderEtcd: true },
  'kube-apiserver-restore': { features: ['kubernetes', 'restore', 'handover'], busy: true },
  'kubernetes-history': { features: ['kubernetes', 'insights'] },
  'kubernetes-kubectl': { features: ['kubernetes', 'insights'] },
  'kubernetes-manifests': { features: ['kubernetes', 'insights'] },
  'kubernetes-objects': { features: ['kubernetes', 'insights'] },
  'kubernetes-top': { features: ['kubernetes', 'insights'] },
  'kubernetes-undo': { features: ['kubernetes', 'insights'] },
  'kubernetes-undo-api': { features: ['kubernetes', 'insights'] },
  'kubernetes-undo-jobs': { features: ['kubernetes', 'insights'] },
  'kubernetes-undo-random': { features: ['kubernetes', 'insights'] },
  'large-lease': { features: ['health', 'quorum', 'slowness', 'nanny'], alone: true },
  limits: { features: ['health', 'local-cloud'] },
  maintenance: {
    features: ['nanny', 'consistency', 'space', 'membership', 'handover'],
    busy: true,
    olderEtcd: true,
    go: true,
  },
  many: { features: ['api', 'engine', 'deletion'], alone: true },
  'member-commands': { features: ['membership', 'repair', 'quorum'] },
  'member-metrics': { features: ['insights', 'space'] },
  migrate: { features: ['migration', 'cli'], busy: true },
  'migrate-bitnami': { features: ['migration'] },
  'migrate-brief': { features: ['migration'] },
  'migrate-tenant': { features: ['migration', 'certificates', 'inheritance'], busy: true },
  'migrate-aftermath': { features: ['migration', 'certificates'] },
  'migrate-clients': { features: ['migration', 'kubernetes', 'connection'] },
  nanny: { features: ['nanny'] },
  'nanny-authors': { features: ['nanny', 'backup', 'insights'] },
  'nanny-backup': { features: ['nanny', 'backup', 'worker'] },
  'nanny-contract': { features: ['nanny', 'tooling'] },
  'nanny-hashes': { features: ['nanny', 'consistency'] },
  'nanny-points': { features: ['nanny', 'backup', 'restore'] },
  'nanny-power-cuts': { features: ['durability', 'nanny', 'handover', 'restore'] },
  'nanny-reseed': { features: ['nanny', 'handover', 'worker'] },
  'nanny-reseed-faults': { features: ['nanny', 'handover'] },
  'nanny-revisions': { features: ['nanny', 'backup'] },
  'nanny-seal': { features: ['nanny', 'handover'] },
  'nanny-snapshot': { features: ['nanny', 'backup', 'restore'] },
  'nanny-swap': { features: ['nanny', 'membership', 'patch'] },
  'nanny-times': { features: ['nanny', 'restore'] },
  'nanny-trial': { features: ['nanny', 'certificates'] },
  'native-grpc': { features: ['connection', 'certificates'], olderEtcd: true },
  'old-token': { features: ['nanny', 'handover'] },
  'orderly-stop': { features: ['handover', 'nanny'] },
  overwritten: { features: ['rebuild', 'backup', 'cli'], alone: true },
  // It overloads its tenant for ten minutes.
  overload: { features: ['slowness'], alone: true, go: true },
  'sampled-hashes': { features: ['nanny', 'consistency'] },
  'slow-members': { features: ['slowness', 'repair'] },
  partitions: { features: ['health', 'repair', 'quorum', 'triage'] },
  patch: {
    features: ['membership', 'patch', 'versions'],
    olderEtcd: true,
    containers: 'also',
  },
  patroni: { features: ['connection', 'membership'], olderEtcd: true },
  'patroni-outages': { features: ['connection', 'repair'] },
  'patroni-restore': { features: ['connection', 'restore', 'handover'] },
  'patroni-takeover': { features: ['connection', 'deployment'], alone: true },
  'power-cuts': { features: ['durability', 'handover', 'disks', 'local-cloud'] },
  'private-api': { features: ['deployment', 'cli', 'terraform'], go: true },
  prometheus: { features: ['connection', 'monitoring'] },
  'raft-log': { features: ['nanny'], alone: true },
  rebuild: { features: ['rebuild'] },
  'refused-clients': { features: ['health', 'insights', 'nanny', 'console'] },
  'released-state': {
    features: ['deployment'],
    busy: true,
    olderEtcd: true,
  },
  remediate: {
    features: ['repair', 'health', 'membership', 'quorum', 'triage'],
  },
  'remediate-corrupt': { features: ['consistency', 'repair', 'health', 'backup'], busy: true },
  'remediate-fleet': { features: ['repair', 'membership', 'triage'], alone: true },
  'remediate-quorum': { features: ['handover', 'repair'], busy: true },
  'remediate-space': { features: ['space', 'operations', 'repair'] },
  'remediate-zones': { features: ['zones', 'repair'], containers: 'also' },
  renewal: { features: ['certificates', 'kubernetes', 'api', 'deployment'] },
  restart: { features: ['local-cloud'] },
  'restart-turns': { features: ['nanny'], alone: true },
  'restore-behind': { features: ['restore', 'restore-source', 'backup'] },
  rewound: { features: ['rebuild', 'handover', 'deletion'] },
  's3-server': { features: ['nanny', 'backup', 'rebuild'] },
  scale: { features: ['membership', 'dns', 'cancellation'] },
  scripts: { features: ['tooling'] },
  'slow-control-plane': { features: ['engine', 'health', 'monitoring', 'status', 'triage'] },
  takeover: { features: ['deployment'], alone: true },
  'takeover-auth': { features: ['deployment', 'users'], alone: true },
  'takeover-local': { features: ['deployment', 'local-cloud'] },
  'takeover-older': { features: ['deployment'], alone: true },
  'takeover-state': { features: ['deployment', 'migration', 'local-cloud', 'cli'] },
  'takeover-users': { features: ['deployment', 'users'], alone: true },
  'takeover-versions': { features: ['deployment', 'versions', 'fleet', 'patch'], alone: true },
  teams: { features: ['teams', 'usage', 'api', 'deletion'] },
  'tenant-as-code': { features: ['deployment', 'certificates'] },
  terraform: { features: ['terraform'], repeatable: true, go: true },
  'terraform-plans': { features: ['terraform'], repeatable: true, go: true },
  unattended: {
    features: ['notification', 'availability', 'monitoring', 'backup'],
  },
  undo: { features: ['insights', 'cli'] },
  users: { features: ['users', 'connection'] },
  'users-clients': { features: ['users', 'connection', 'kubernetes'] },
  vault: { features: ['connection', 'handover'] },
  'vault-restore': { features: ['connection', 'restore', 'handover'] },
  'wake-damaged': { features: ['handover', 'disks'] },
  'warm-start': { features: ['restore', 'handover', 'nanny'] },
  'zone-slow': { features: ['zones', 'slowness', 'repair'], busy: true },
  'zone-outage': { features: ['zones', 'repair', 'triage'], busy: true },
};

export const suiteSuffix = '.e2e.test.ts';

/** The names that have an entry above. */
export const describedSuites = Object.keys(details);

/** The assumed duration of a suite that has none recorded: about the mean of the others. */
export const usualSeconds = 240;

/** Every file `<name>.e2e.test.ts` in this folder. */
export function allSuites(): Suite[] {
  const durations = readDurations();
  return readdirSync(import.meta.dirname)
    .filter((file) => file.endsWith(suiteSuffix))
    .map((file) => file.slice(0, -suiteSuffix.length))
    .sort()
    .map((name) => ({
      name,
      features: [],
      fixedAddresses: /^(nanny|flags)\b/.test(name),
      ...details[name],
      seconds: durations[name] ?? usualSeconds,
    }));
}

export const fileOf = ({ name }: Suite): string => `test/e2e/${name}${suiteSuffix}`;
