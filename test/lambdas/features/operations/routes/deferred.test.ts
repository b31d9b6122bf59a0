import { beforeEach, describe, expect, test } from 'vitest';
import type { World } from '../../../../fakes/sim/world.ts';
import { apiOver } from '../../../api/over-world.ts';
import { record, started, told } from '../../repair/world.ts';

let world: World;
let api: Awaited<ReturnType<typeof apiOver>>;

const hour = 3_600;
/** The world begins on Thursday, 1 January 2026, at midnight. */
const maintenanceWindow = { days: ['thu' as const], start: '04:00', minutes: 120 };
const sizes = async () => Object.values((await record(world)).members).map(({ made }) => made?.size);

const end = (name: string): void =>
  world.ecs.end(
    [...world.ecs.tasks.values()].find(({ memberName }) => memberName === name)!,
    'Host EC2 terminated',
  );

beforeEach(async () => {
  world = await started({}, { maintenanceWindow });
  api = await apiOver(world);
});

describe('an operation that waits for the maintenance window', () => {
  test.each([
    ['another certificate authority', 'POST', '/ca/rotate', {}],
    ['another size', 'PATCH', '', { spec: { size: 'medium' } }],
    ['another version', 'PATCH', '', { spec: { version: '3.7' } }],
  ])('does not block other work: %s', async (_what, method, path, body) => {
    const waiting = await api.ask(method, path, body);
    expect((await api.operation(waiting)).message).toContain(
      'the maintenance window opens at 2026-01-01T04:00:00.000Z, and it does not block other operations until then',
    );
    expect((await api.ended(await api.ask('POST', '/backups'))).state).toBe('succeeded');
    expect((await api.ended(await api.ask('PATCH', '', { spec: { members: 5 } }))).state).toBe('succeeded');
    expect(Object.keys((await record(world)).members)).toHaveLength(5);
    const [first] = Object.keys((await record(world)).members);
    expect((await api.ended(await api.ask('POST', `/members/${first}/replace`))).state).toBe('succeeded');
    expect((await api.send('POST', '/restore', { to: 'newest', dryRun: true })).status).toBe(200);
    expect((await api.ended(await api.ask('POST', '/restore', { to: 'newest' }))).state).toBe('succeeded');
    expect((await api.operation(waiting)).endedAt).toBeUndefined();
  });

  test('changes no member before the window opens, even if members are replaced meanwhile, and the API shows it as wanted', async () => {
    const resize = await api.ask('PATCH', '', { spec: { size: 'medium' } });
    await api.ended(await api.ask('PATCH', '', { spec: { members: 1 } }));
    await api.ended(await api.ask('PATCH', '', { spec: { members: 3 } }));
    expect(await sizes()).toEqual(['small', 'small', 'small']);
    const { body } = await api.send('GET', '');
    expect(body.spec).toMatchObject({ size: 'medium', members: 3 });
    expect(body.operation).toMatchObject({ operationId: resize, kind: 'resize' });
    expect(body.aside).toEqual([body.operation]);
    expect(body.observedGeneration).toBeLessThan(body.generation);
    // The same request again returns the same operation.
    expect((await api.send('PATCH', '', { spec: { size: 'medium' } })).body.operation.operationId).toBe(
      resize,
    );
  });

  test('is done when the window opens', async () => {
    const resize = await api.ask('PATCH', '', { spec: { size: 'medium', members: 5 } });
    const rotation = await api.ask('POST', '/ca/rotate');
    await world.settle(3 * hour);
    expect(await sizes()).toEqual(['small', 'small', 'small']);
    expect((await api.ended(resize, 2 * hour)).state).toBe('succeeded');
    expect(await sizes()).toEqual(Array(5).fill('medium'));
    expect((await api.ended(rotation, 2 * hour)).state).toBe('succeeded');
    const { body } = await api.send('GET', '');
    expect(body).toMatchObject({ operation: null, aside: [], observedGeneration: body.generation });
  });

  test('includes further changes of the same kind, and the newest value of a field counts', async () => {
    const resize = await api.ask('PATCH', '', { spec: { size: 'medium', members: 5 } });
    expect(await api.ask('PATCH', '', { spec: { size: 'large' } })).toBe(resize);
    expect((await api.ended(await api.ask('PATCH', '', { spec: { members: 1 } }))).state).toBe('succeeded');
    expect((await api.send('GET', '')).body.spec).toMatchObject({ size: 'large', members: 1 });
    await world.settle(4 * hour);
    expect((await api.ended(resize)).state).toBe('succeeded');
    expect(await sizes()).toEqual(['large']);
  });

  test('begins immediately when the window is removed', async () => {
    const resize = await api.ask('PATCH', '', { spec: { size: 'medium' } });
    await api.ask('PATCH', '', { spec: { maintenanceWindow: null } });
    expect((await api.ended(resize)).state).toBe('succeeded');
    expect(await sizes()).toEqual(['medium', 'medium', 'medium']);
  });

  test('does not delay the repair of a lost member', async () => {
    await api.ask('POST', '/ca/rotate');
    const [victim] = Object.keys((await record(world)).members);
    end(victim!);
    await world.until(async () => !(victim! in (await record(world)).members));
    await world.until(async () => (await record(world)).remediation === undefined);
    expect(Object.keys((await record(world)).members)).toHaveLength(3);
    expect((await told(world)).join('\n')).toContain('Repair begins');
  });

  test('a rotation that gets retireOldNow begins at once, under the same operation id', async () => {
    const rotation = await api.ask('POST', '/ca/rotate');
    expect(await api.ask('POST', '/ca/rotate')).toBe(rotation);
    expect(await api.ask('POST', '/ca/rotate', { retireOldNow: true })).toBe(rotation);
    expect((await api.ended(rotation)).state).toBe('succeeded');
    expect((await record(world)).pki?.rollover).toBeUndefined();
  });
});

describe('a drill or a backup without quorum', () => {
  const loseQuorum = async () => {
    for (const name of Object.keys((await record(world)).members).slice(0, 2)) end(name);
  };

  test('does not block the restore that brings quorum back', async () => {
    await api.ended(await api.ask('POST', '/backups'));
    await api.ask('PATCH', '', { spec: { recovery: 'approve' } });
    await loseQuorum();
    const drill = await api.send('POST', '/drill');
    const backup = await api.send('POST', '/backups');
    expect([drill.status, backup.status]).toEqual([202, 202]);
    await world.until(async () => (await record(world)).status.phase === 'recovering', 600);
    expect((await api.ended(await api.ask('POST', '/restore', { to: 'newest' }))).state).toBe('succeeded');
    expect((await api.ended(backup.body.operation.operationId)).state).toBe('succeeded');
    expect((await api.ended(drill.body.operation.operationId)).endedAt).toBeDefined();
  });

  test('a scale that waits for lost members does not block the restore either, and continues after it', async () => {
    await api.ended(await api.ask('POST', '/backups'));
    await api.ask('PATCH', '', { spec: { recovery: 'approve' } });
    const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
    await loseQuorum();
    await world.until(async () => (await record(world)).status.phase === 'recovering', 600);
    expect((await api.operation(scale)).endedAt).toBeUndefined();
    expect((await api.ended(await api.ask('POST', '/restore', { to: 'newest' }))).state).toBe('succeeded');
    expect((await api.ended(scale)).state).toBe('succeeded');
    expect(Object.keys((await record(world)).members)).toHaveLength(5);
  });
});

test('a drill is accepted while members are replaced, and comes right after', async () => {
  await api.ended(await api.ask('POST', '/backups'));
  const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
  const drill = await api.ask('POST', '/drill');
  const [scaled, drilled] = [await api.ended(scale), await api.ended(drill)];
  expect(scaled.state).toBe('succeeded');
  expect(drilled.endedAt! > scaled.endedAt!).toBe(true);
});
