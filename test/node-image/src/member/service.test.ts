import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ClientGate } from '../../../../node-image/src/member/client-gate.ts';
import { MemberService } from '../../../../node-image/src/member/service.ts';
import { RunDirectory } from '../../../../node-image/src/process/run-directory.ts';

function member() {
  const root = mkdtempSync(join(tmpdir(), 'service-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'pki'));
  writeFileSync(join(root, 'pki/server.pem'), 'real');
  const world = { nowMs: 0, view: { state: 'ready' } };
  const startNanny = () => {
    const gate = new ClientGate('10.0.0.1', root, join(root, 'pki'));
    const service = new MemberService({
      supervisor: () => ({ view: world.view, stopping: new AbortController().signal, async swap() {} }),
      gate,
      disk: { database: join(root, 'db') },
      async release() {},
      onChange() {},
      runDirectory: new RunDirectory(root),
      log: { info() {}, warn() {} },
      timing: { now: () => new Date(world.nowMs) },
    });
    const reported = () => service.maintenanceAt(world.view, { self: {}, alarms: [] });
    const certificate = () => readFileSync(gate.etcdFlags()[0].split('=')[1], 'utf8');
    return { service, gate, reported, certificate };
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

test('clients are kept away until the work has ended and etcd is ready again', async () => {
  const { world, beginWork, reported, certificate } = member();
  const endWork = await beginWork();
  const shown = new X509Certificate(certificate());
  expect([shown.subject, shown.checkIP('10.0.0.1')]).toEqual([
    expect.stringContaining('out of service'),
    '10.0.0.1',
  ]);
  await endWork();
  expect(reported()).toBe('defragmentation');
  world.view.state = 'ready';
  expect([reported(), certificate()]).toEqual([undefined, 'real']);
});

test.each([
  [
    'etcd exits by itself',
    (world) => Object.assign(world.view, { lastExit: { at: new Date(1).toISOString() } }),
  ],
  ['etcd is sealed', (world) => Object.assign(world.view, { state: 'stopped' })],
  ['the time limit has passed', (world) => Object.assign(world, { nowMs: 7 * 60_000 })],
])('the maintenance hides no failure: it ends when %s', async (_what, happen) => {
  const { world, beginWork, reported, certificate } = member();
  await beginWork();
  happen(world);
  expect([reported(), certificate()]).toEqual([undefined, 'real']);
});

test('a restarted nanny continues the maintenance, and passes the gate', async () => {
  const { world, beginWork, startNanny } = member();
  await beginWork();
  const { reported, certificate, gate } = startNanny();
  expect(reported()).toBe('defragmentation');
  expect(gate.passing({ ca: '' }).ca).toContain(certificate());
  world.view.state = 'ready';
  expect([reported(), certificate()]).toEqual([undefined, 'real']);
});

test('the restart of a member that is not ready is no maintenance', async () => {
  const { world, service, reported } = member();
  world.view.state = 'not-ready';
  await service.restart();
  expect(reported()).toBeUndefined();
});
