import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { Discarded } from '../../contracts/api/restore/discarded.ts';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import type { Rollout } from '../../lambdas/features/5-oversight/fleet/rollout.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { createOnOlder, offered } from './support/cloud/offered.ts';
import { changeGrace } from './support/cloud/rotation.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import type { ApiServer } from './support/kubernetes/api-server.ts';
import { type Feels, feeling, type Result } from './support/kubernetes/feeling.ts';
import { startKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { type KubernetesScenario, kubernetesScenarios } from './support/kubernetes/scenarios.ts';
import { calm } from './support/recovery-times/times.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { servedOnBothPorts } from './support/scenarios/both-ports.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';

/** Takes a real kube-apiserver through every event of its tenant: docs/development/client-tests.md#kubernetes. */
const tenantId = 'k8s';
const longMs = 600_000;
/** Half a minute longer than a repair waits for a second source, and than a page waits. */
const slowMs = 120_000;
/** How long writes may stall when the leader is lost. */
const electionMs = 1_500;

interface Scenario {
  act(): Promise<unknown>;
  /** @default no failed write but one while a leader hands over, always ready, nothing lost */
  readonly expected?: (felt: Result) => void;
}

let cloud: TestCloud;
let server: ApiServer;
let feels: Feels;
let lostAt = 0;
let discarded: Discarded;
const { change, command, lose } = operating(() => cloud, tenantId);
const backups = backingUp(() => cloud, tenantId);
const tenant = (): Promise<TenantDocument> => cloud.tenant(tenantId);

const restartServer = async () => {
  await server?.stop();
  server = await startKubeApiserver(cloud, tenantId);
  feels = feeling(cloud, tenantId, server);
};
/** Destroys the chosen members and their disks, and waits until others have replaced them. */
const loses = async (choose: (tenant: TenantDocument) => string[]) => {
  const before = await tenant();
  const victims = choose(before);
  await Promise.all(victims.map(lose));
  // A killed process keeps its connections until the kernel has ended it, which takes milliseconds.
  const tasks = before.members.filter(({ name }) => victims.includes(name)).map(({ taskArn }) => taskArn);
  await until(
    `the processes of ${victims.join(' and ')} to end`,
    () => !cloud.cloud.chaos.tasks().some(({ taskArn, running }) => running && tasks.includes(taskArn)),
    { everyMs: 10 },
  );
  lostAt = Date.now();
  await until(
    `${victims.join(' and ')} to be replaced`,
    async () => {
      const now = await tenant();
      const all = now.members.length === before.members.length;
      return all && !namesOf(now).some((name) => victims.includes(name));
    },
    { deadlineMs: longMs },
  );
};
const replacesAll = async (act: () => Promise<unknown>) => {
  const before = namesOf(await tenant());
  await act();
  expect(namesOf(await tenant()).filter((name) => before.includes(name))).toEqual([]);
};
const asked = async (...args: string[]) => {
  const { operation } = await command(...args);
  await cloud.ended(operation, longMs);
};
const fleetPatch = async () => {
  const fleet = async (...args: string[]): Promise<Rollout> => {
    const { code, stdout, stderr } = await cloud.cliBelow('fleet', args[0]!, ...args.slice(1), '--json');
    if (code !== 0) throw new Error(stderr);
    return JSON.parse(stdout).rollout;
  };
  await fleet('patch', '--version', '3.6', '--canary', tenantId, '--bake-minutes', '0');
  const isOver = async () => (await fleet('status')).state !== 'running';
  await until('the fleet patch to end', isOver, { deadlineMs: longMs, everyMs: 1_000 });
};
/**
 * While a leader hands over, for some milliseconds, raft refuses new proposals and has written nothing of them
 * (`stepLeader` in raft.go of go.etcd.io/raft: ErrProposalDropped). A write in just that moment fails.
 */
const handingOver = 'raft proposal dropped';
const nothing = ({ errors, ...felt }: Result) => {
  expect(errors.filter((error) => !error.includes(handingOver))).toEqual([]);
  expect(felt).toMatchObject({ lost: [], notReadyMs: 0 });
  expect(felt.failed).toBeLessThanOrEqual(1);
};

const scenarios: Readonly<Record<KubernetesScenario, Scenario>> = {
  'resize: every member replaced': {
    act: () => replacesAll(async () => cloud.ended(await change({ size: 'medium' }), longMs)),
  },
  'switch to native gRPC: every member replaced': {
    act: () => replacesAll(async () => cloud.ended(await change({ grpc: 'native' }), longMs)),
  },
  'a certificate revoked, with native gRPC': {
    async act() {
      const [{ endpoints }, other] = [await tenant(), await issueCredentials(cloud, tenantId, 'other')];
      expect(await servedOnBothPorts(endpoints, other)).toEqual(Array(6).fill(true));
      await asked('cert revoke', tenantId, '--user', 'other');
      expect(await servedOnBothPorts(endpoints, other)).toEqual(Array(6).fill(false));
    },
  },
  'patch to the next minor: every member replaced': {
    act: () =>
      replacesAll(async () => {
        const [version] = await offered(cloud, '3.7');
        await cloud.ended(await change({ version }), longMs);
      }),
  },
  'members 3 → 5': { act: async () => cloud.ended(await change({ members: 5 }), longMs) },
  'members 5 → 3': { act: async () => cloud.ended(await change({ members: 3 }), longMs) },
  'fleet patch: every member replaced': { act: () => replacesAll(fleetPatch) },
  'another CA': { act: () => asked('cert rotate-ca', tenantId) },
  'the old CA retired': {
    async act() {
      await changeGrace(cloud, tenantId, () => ({ until: new Date().toISOString() }));
      const isOver = async () => (await tenant()).certificateAuthority?.rotation === null;
      await until('the rotation to end', isOver, { deadlineMs: longMs, everyMs: 1_000 });
    },
  },
  'control plane slow for two minutes': {
    async act() {
      const before = await tenant();
      cloud.cloud.faults.add({ match: { function: '' }, action: { type: 'delay', ms: 4_000 } });
      await sleep(slowMs);
      cloud.cloud.faults.clear();
      expect(namesOf(await tenant())).toEqual(namesOf(before));
    },
  },
  'a follower lost': {
    act: () => loses(({ members }) => [members.find(({ isLeader }) => !isLeader)!.name]),
    // A write that is in flight to the member fails: etcd's client repeats only those that it has not sent
    // (`isSafeRetryMutableRPC` in client/v3/retry.go).
    expected({ errors, ...felt }) {
      expect(errors.filter((error) => !error.includes('error reading from server'))).toEqual([]);
      expect(server.lines.filter(({ did, at, error }) => did === 'write' && error && at > lostAt)).toEqual(
        [],
      );
      expect(felt).toMatchObject({ lost: [], notReadyMs: 0 });
    },
  },
  'the leader lost': {
    act: () => loses(({ members }) => [members.find(({ isLeader }) => isLeader)!.name]),
    expected({ lost, longestGapMs }) {
      expect(lost).toEqual([]);
      expect(longestGapMs).toBeLessThanOrEqual(electionMs);
    },
  },
  'restore in place': {
    async act() {
      await backups.full();
      const requestedAt = Date.now();
      discarded = (await backups.restore({ to: 'newest' })).discarded!;
      expect(Date.parse(discarded.since!)).toBeGreaterThanOrEqual(requestedAt);
    },
    // The old cluster serves while the restore is prepared. Only the writes of that period may be missing.
    expected({ lost }) {
      const [from, to] = [Date.parse(discarded.since!), Date.parse(discarded.until)];
      const writes = server.lines.filter(({ did, name }) => did === 'write' && lost.includes(name!));
      expect(writes.filter(({ at, ms }) => at + ms < from || at > to)).toEqual([]);
      expect(lost.length).toBeLessThanOrEqual(discarded.revisions);
    },
  },
  'two of three lost with their disks': {
    act: () =>
      loses(({ members }) => {
        const survivor = members.find(({ isLeader }) => !isLeader)!;
        return members.filter((member) => member !== survivor).map(({ name }) => name);
      }),
    // Their EBS volumes remain and are compared with the survivor.
    expected: ({ lost }) => expect(lost).toEqual([]),
  },
  'hibernate and wake': {
    async act() {
      await asked('hibernate', tenantId);
      await asked('wake', tenantId);
    },
    expected: ({ lost }) => expect(lost).toEqual([]),
  },
};

beforeAll(async () => {
  cloud = await testCloud();
  // The oldest 3.6, so that the fleet upgrade has something to do. The API server compacts etcd itself.
  const version = (await offered(cloud, '3.6')).at(-1)!;
  await createOnOlder(cloud, tenantId, {
    version,
    // A scenario switches to native gRPC.
    grpc: 'shared',
    autoCompaction: { mode: 'off' },
    // The value for Go clients that use the DNS name: docs/guides/operations.md.
    clientRefreshSeconds: 30,
  });
  await restartServer();
}, 2 * longMs);
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await server?.stop();
  await cloud?.dispose();
});

for (const scenario of kubernetesScenarios) {
  const { act, expected = nothing } = scenarios[scenario];
  test(
    `${scenario}: the API server keeps working`,
    async () => {
      await calm(cloud, tenantId);
      // Go's etcd client reads its certificate at each connection, but the CAs that it trusts only at its start.
      if (scenario === 'the old CA retired') await restartServer();
      expected(await feels(scenario, act));
    },
    2 * longMs,
  );
}
