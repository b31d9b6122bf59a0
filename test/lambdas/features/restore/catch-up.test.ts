import { describe, expect, test } from 'vitest';
import { readDeltaName } from '../../../../contracts/backup/keys.ts';
import { apiOver } from '../../api/over-world.ts';
import { record, started } from './world.ts';

const credentials = {
  accessKeyId: 'a',
  secretAccessKey: 's',
  sessionToken: 't',
  expiration: '2027-01-01T00:00:00.000Z',
};

/** A live cluster whose change stream is stuck. `time` is after 200 writes that the backups lack. */
async function behind() {
  const world = await started({}, { volume: 'ebs' });
  const api = await apiOver(world, { downloads: { lend: async () => credentials } });
  const { members } = world;
  await world.settle(200);
  const raft = members.rafts.at(-1)!;
  const shipped = raft.baseRevision + raft.leader!.writes;
  for (const { memberName } of world.ecs.alive('acme'))
    members.shipping.stuck.set(memberName, 'it is behind');
  const revision = shipped + 200;
  members.reach(revision);
  await world.settle(5);
  const time = world.clock.now().toISOString();
  await world.settle(10);
  return { world, api, shipped, revision, time, resume: () => members.shipping.stuck.clear() };
}

describe('while the backups lack writes of the live cluster', () => {
  test('a restore to the newest state takes a full snapshot, and has every write', async () => {
    const { api, revision } = await behind();
    const ended = await api.ended(await api.ask('POST', '/restore', { to: 'newest' }));
    expect(ended).toMatchObject({ state: 'succeeded', report: { revision } });
  });

  test.each(['time', 'revision'] as const)('a restore to a %s waits for the change stream', async (form) => {
    const scene = await behind();
    const { world, api, revision } = scene;
    const operationId = await api.ask('POST', '/restore', { to: scene[form] });
    await world.settle(30);
    expect((await api.operation(operationId)).message).toContain('fetching the writes');
    scene.resume();
    expect(await api.ended(operationId)).toMatchObject({ state: 'succeeded', report: { revision } });
  });

  test('a clone has every write', async () => {
    const { world, api, revision } = await behind();
    await api.ask('POST', '/restore', { to: 'newest', into: 'copy' });
    const prepared = async () => (await world.store.get('copy'))?.restore?.prepared;
    await world.until(async () => (await prepared()) !== undefined);
    expect((await prepared())?.source.revision).toBe(revision);
  });

  test('a dry run says so, and takes no snapshot', async () => {
    const { world, api, revision } = await behind();
    const { body } = await api.send('POST', '/restore', { to: 'newest', dryRun: true });
    expect(body.estimate).toMatchObject({ revision, revisionIsExact: false, waitsForBackups: true });
    expect((await record(world)).backups?.wanted).toBeUndefined();
  });

  test('a download is repeated until it has the writes from before its first request', async () => {
    const { world, api, revision } = await behind();
    const first = await api.send('POST', '/credentials/download', {});
    expect(first.body).toMatchObject({ status: 409, code: 'backups-behind' });
    await world.settle(20);
    world.members.reach(revision + 50);
    const { body } = await api.send('POST', `/credentials/download?asOf=${first.body.asOf}`, {});
    expect(body.pin.expectedRevision).toBe(revision);
  });

  test('an undo and a comparison wait too', async () => {
    const { api, time } = await behind();
    const read = (purpose: string) => api.send('POST', '/credentials/data', { purpose, points: [time] });
    expect((await read('undo')).body.code).toBe('backups-behind');
    expect((await read('diff')).body.code).toBe('backups-behind');
  });

  test('a restore fails if they never arrive, names what the backups have, and keeps the cluster', async () => {
    const { world, api, shipped, time } = await behind();
    const { state, message } = await api.ended(await api.ask('POST', '/restore', { to: time }), 1_500);
    expect([state, message]).toEqual(['failed', expect.stringContaining(`--to "revision ${shipped}"`)]);
    expect((await record(world)).incarnation.number).toBe(1);
  });
});

test('a history waits for the deltas that a new snapshot has overtaken, which have the authors and times', async () => {
  const world = await started({}, { volume: 'ebs' });
  let late = { after: Number.POSITIVE_INFINITY, untilMs: 0 };
  const nowMs = () => world.clock.now().getTime();
  const hasArrived = ({ key }) => nowMs() >= late.untilMs || (readDeltaName(key, 0)?.last ?? 0) <= late.after;
  const list = async (...args) => (await world.members.bucket.list(...args)).filter(hasArrived);
  const api = await apiOver(world, {
    downloads: { lend: async () => credentials },
    objectsOf: () => ({ list }),
  });
  await world.settle(200);
  const raft = world.members.rafts.at(-1)!;
  const shipped = raft.baseRevision + raft.leader!.writes;
  world.members.reach(shipped + 10);
  await api.ended(await api.ask('POST', '/backups', {}));
  late = { after: shipped, untilMs: nowMs() + 2_000 };

  const read = () => api.send('POST', '/credentials/data', { purpose: 'history', points: [] });
  expect((await read()).status).toBe(200);
  expect(nowMs()).toBeGreaterThanOrEqual(late.untilMs);
  await read();
  expect(nowMs()).toBeLessThan(late.untilMs + 1_000);
});

describe('after the cluster has died with writes that the backups lack', () => {
  type Scene = Awaited<ReturnType<typeof behind>>;
  async function kill({ world, api }: Scene): Promise<void> {
    await api.send('PATCH', '', { spec: { recovery: 'approve' } });
    for (const task of world.ecs.alive('acme')) world.ecs.end(task, 'its host died');
    await world.settle(60);
  }

  test('the newest state is the end of the backups, and a later time is refused', async () => {
    const scene = await behind();
    const { api, shipped, time } = scene;
    await kill(scene);
    const refused = await api.send('POST', '/restore', { to: time });
    expect(refused.body).toMatchObject({
      status: 409,
      detail: expect.stringContaining(`"revision ${shipped}"`),
    });
    const { status, body } = await api.send('POST', '/restore', { to: 'newest' });
    expect(status).toBe(202);
    expect(body.estimate).toMatchObject({
      revision: shipped,
      waitsForBackups: false,
      behind: { answered: false },
    });
  });

  test('a restore that was waiting for them fails', async () => {
    const scene = await behind();
    const { world, api } = scene;
    world.members.bucket.down = true;
    const operationId = await api.ask('POST', '/restore', { to: 'newest' });
    await kill(scene);
    world.members.bucket.down = false;
    await world.until(async () => (await record(world)).restore?.failed !== undefined, 120);
    expect((await record(world)).restore).toMatchObject({
      operationId,
      failed: expect.stringContaining('has stopped serving'),
    });
  });
});

describe('the loss of a restore in place', () => {
  test('counts a write that arrived just before the request, and is refused above the confirmed number', async () => {
    const { world, api, shipped, revision } = await behind();
    const lost = async () =>
      (await api.send('POST', '/restore', { to: shipped, dryRun: true })).body.estimate.lost;
    expect(await lost()).toMatchObject({ revisions: 200 });
    await world.settle(1);
    world.members.reach(revision + 1);
    expect(await lost()).toMatchObject({ revisions: 201 });
    const restore = (maxLostRevisions: number) =>
      api.send('POST', '/restore', { to: shipped, maxLostRevisions });
    expect((await restore(200)).body).toMatchObject({ status: 409, code: 'loss-exceeded' });
    expect((await restore(201)).status).toBe(202);
  });
});
