import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as settled } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { ClientGate } from '../../../../node-image/src/member/client-gate.ts';
import { MemberService } from '../../../../node-image/src/member/service.ts';
import { RunDirectory } from '../../../../node-image/src/process/run-directory.ts';

const flags = [
  '--listen-client-urls=https://10.0.0.1:2379',
  '--listen-client-http-urls=https://10.0.0.1:2377',
];
const [open, closed] = ['2379 2377', '12379 12377'];

function member() {
  const root = mkdtempSync(join(tmpdir(), 'service-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  /** `starts`: the ports on which etcd has listened after each restart. */
  const world = { nowMs: 0, view: { state: 'ready' }, serving: ['a', 'b', 'c'], starts: [] };
  const disk = {
    database: join(root, 'db'),
    hasQuarantine: () => world.isQuarantineSaved === true,
    saveQuarantine: async (isQuarantineSaved) => Object.assign(world, { isQuarantineSaved }),
  };
  const seen = () => {
    const members = ['a', 'b', 'c'].map((etcdId) => ({
      etcdId,
      status: world.serving.includes(etcdId) ? { leader: 'b' } : undefined,
    }));
    return {
      self: { etcdId: 'a', leader: 'b' },
      view: { linearizable: true, members },
      alarms: world.alarms ?? [],
    };
  };
  /** @param container a restarted container has an empty run directory */
  const startNanny = (container = 'first') => {
    const runDirectory = new RunDirectory(join(root, container));
    const gate = new ClientGate('10.0.0.1', runDirectory);
    async function swap() {
      const effective = [...flags, ...gate.setForStart(service.wantsGateClosed, flags)].slice(-2);
      world.starts.push(effective.map((flag) => flag.split(':').at(-1)).join(' '));
    }
    const service = new MemberService({
      supervisor: () => ({ view: world.view, stopping: new AbortController().signal, swap }),
      gate,
      disk,
      async release() {},
      onChange() {},
      runDirectory,
      log: { info() {}, warn() {} },
      timing: { now: () => new Date(world.nowMs) },
    });
    const reported = () => settled(service.advance(world.view, seen()));
    return { service, gate, reported };
  };
  const nanny = startNanny();
  /** @returns a function that ends the work */
  async function beginWork() {
    const work = Promise.withResolvers();
    const done = nanny.service.during('defragmentation', () => work.promise);
    await nanny.service.sendClientsAway();
    world.view.state = 'not-ready';
    return () => work.resolve() ?? done;
  }
  return { world, startNanny, beginWork, ...nanny };
}

test('nothing listens on the client ports until the work has ended and etcd is ready again', async () => {
  const { world, beginWork, reported } = member();
  const endWork = await beginWork();
  await endWork();
  expect([await reported(), world.starts]).toEqual(['defragmentation', [closed]]);
  world.view.state = 'ready';
  expect([await reported(), await reported()]).toEqual(['restart', undefined]);
  expect(world.starts).toEqual([closed, open]);
});

test.each([
  [
    'etcd exits by itself',
    (world) => Object.assign(world.view, { lastExit: { at: new Date(1).toISOString() } }),
  ],
  ['etcd is sealed', (world) => Object.assign(world.view, { state: 'stopped' })],
  ['the time limit has passed', (world) => Object.assign(world, { nowMs: 7 * 60_000 })],
])('the maintenance hides no failure: it ends when %s', async (_what, happen) => {
  const { world, beginWork, reported, service } = member();
  await beginWork();
  happen(world);
  expect([await reported(), service.wantsGateClosed]).toEqual([undefined, false]);
});

test('a restarted nanny continues the maintenance, and finds its etcd', async () => {
  const { world, beginWork, startNanny } = member();
  await beginWork();
  const { reported, gate } = startNanny();
  expect([await reported(), gate.url]).toEqual(['defragmentation', 'https://10.0.0.1:12379']);
  world.view.state = 'ready';
  await reported();
  expect([world.starts, gate.url]).toEqual([[closed, open], 'https://10.0.0.1:2379']);
});

test('an order that has expired restarts etcd only when the others are a quorum', async () => {
  const { world, service, reported } = member();
  await settled(service.order({ outSeconds: 60 }));
  Object.assign(world, { nowMs: 60_000, serving: ['a', 'b'] });
  await reported();
  expect([service.isOut, world.starts]).toEqual([true, [closed]]);
  world.serving.push('c');
  await reported();
  expect([service.isOut, world.starts]).toEqual([false, [closed, open]]);
});

test('a repeated order restarts etcd once', async () => {
  const { world, service } = member();
  for (const outSeconds of [60, 60, 0, 0]) await settled(service.order({ outSeconds }));
  expect(world.starts).toEqual([closed, open]);
});

test('the restart of a member that is not ready is no maintenance', async () => {
  const { world, service, reported } = member();
  world.view.state = 'not-ready';
  await service.restart();
  expect(await reported()).toBeUndefined();
});

test('a quarantine outlasts time, a seal and restarts of the nanny and its container, until an order ends it', async () => {
  const { world, service, reported, startNanny } = member();
  await settled(service.quarantine());
  world.nowMs = 30 * 24 * 3_600_000;
  for (const state of ['stopped', 'ready']) {
    world.view.state = state;
    await reported();
  }
  expect([world.starts, service.view]).toEqual([[closed], { outOfService: true, quarantined: true }]);
  expect(startNanny('second').service.wantsGateClosed).toBe(true);

  const restarted = startNanny();
  await settled(restarted.service.order({ outSeconds: 0 }));
  expect([world.starts, restarted.service.view]).toEqual([[closed, open], {}]);
  expect(startNanny('third').service.wantsGateClosed).toBe(false);
});

test('a quarantine that arrives during other work closes the gate afterwards, even without a quorum to spare', async () => {
  const { world, service, reported } = member();
  Object.assign(world, { serving: ['a'], view: { state: 'ready', pid: 1 } });
  await service.during('defragmentation', async () => service.quarantine());
  await reported();
  expect(world.starts).toEqual([closed]);
});

test('the restart for a quarantine is planned work although the alarm CORRUPT fails the readiness check', async () => {
  const { world, service, reported } = member();
  Object.assign(world, { alarms: [{ etcdId: '0', alarm: 'CORRUPT' }], view: { state: 'not-ready' } });
  await reported();
  await settled(service.quarantine());
  Object.assign(world, { alarms: [], view: { state: 'starting' } });
  expect(await reported()).toBe('restart');
});
