import { readdirSync } from 'node:fs';

/** What the runner needs to know about a suite. A suite without an entry runs with `--all` and by name. */
export interface Suite {
  readonly name: string;
  /** The main jobs that it covers in CI. A suite runs in CI if it has any. */
  readonly proves?: readonly Job[];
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
  /** It starts nannies without a local cloud, on fixed addresses, so only one such suite can run at a time. */
  readonly fixedAddresses?: boolean;
}

/** Every CI run has to cover each of these on real etcd (test/e2e-support/runner.test.ts). */
export const jobs = [
  'create',
  'member replacement',
  'quorum recovery',
  'scale',
  'patch',
  'backup',
  'restore to a time',
  'drill',
  'an alarm that pages',
  'upgrade from released state',
  'console',
  'task limits',
  'partitions',
  'Kubernetes',
  'undo',
  'access control',
  'rebuild of the table',
  'restore into another deployment',
  'Terraform',
  'the member image',
  'the arm64 image',
] as const;
export type Job = (typeof jobs)[number];

const details: Readonly<Record<string, Omit<Suite, 'name'>>> = {
  alarms: { proves: ['an alarm that pages'], alone: true },
  'alarms-fleet': { olderEtcd: true },
  'alarms-sites': { alone: true },
  'backup-drill': { proves: ['drill'] },
  'backup-lost': { proves: ['quorum recovery'] },
  'backup-restore': { proves: ['backup', 'restore to a time'], containers: 'also' },
  'bad-input': { proves: ['access control'] },
  benches: { alone: true, go: true },
  check: { olderEtcd: true },
  clients: { olderEtcd: true, go: true },
  console: { proves: ['console'], alone: true },
  'console-data': { proves: ['console'] },
  'container-runtime': { proves: ['the member image'], containers: 'only' },
  crash: { alone: true },
  create: { proves: ['create'], containers: 'also' },
  documented: { olderEtcd: true },
  failover: { proves: ['restore into another deployment'], alone: true },
  'first-create': { proves: ['create'], olderEtcd: true },
  fleet: { olderEtcd: true },
  'full-quota': { alone: true },
  image: { proves: ['the member image'], containers: 'only' },
  'image-arm64': { proves: ['the arm64 image'], arm64Image: true },
  kill: { containers: 'also' },
  'kube-apiserver': { olderEtcd: true },
  'kubernetes-brief': { proves: ['Kubernetes'] },
  'kubernetes-storage': { olderEtcd: true, go: true },
  'kubernetes-undo-brief': { proves: ['undo'] },
  limits: { proves: ['task limits'] },
  many: { alone: true },
  'native-grpc': { olderEtcd: true },
  'nanny-contract': { proves: ['member replacement', 'quorum recovery'] },
  'nanny-reseed': { proves: ['quorum recovery'] },
  'nanny-seal': { proves: ['quorum recovery'] },
  'nanny-times': { proves: ['restore to a time'] },
  partitions: { proves: ['partitions'] },
  patch: { proves: ['patch'], olderEtcd: true, containers: 'also' },
  patroni: { olderEtcd: true },
  'patroni-takeover': { alone: true },
  'raft-log': { alone: true },
  rebuild: { proves: ['rebuild of the table'] },
  'released-state': { proves: ['upgrade from released state'], olderEtcd: true },
  remediate: { proves: ['member replacement'] },
  'remediate-fleet': { alone: true },
  'remediate-quorum': { proves: ['quorum recovery'] },
  'remediate-zones': { containers: 'also' },
  scale: { proves: ['scale'] },
  takeover: { alone: true },
  'takeover-latest': { alone: true },
  terraform: { proves: ['Terraform'], repeatable: true, go: true },
};

export const suiteSuffix = '.e2e.test.ts';

/** The names that have an entry above. */
export const describedSuites = Object.keys(details);

/** Every file `<name>.e2e.test.ts` in this folder. */
export const allSuites = (): Suite[] =>
  readdirSync(import.meta.dirname)
    .filter((file) => file.endsWith(suiteSuffix))
    .map((file) => file.slice(0, -suiteSuffix.length))
    .sort()
    .map((name) => ({ name, fixedAddresses: /^(nanny|flags)\b/.test(name), ...details[name] }));
