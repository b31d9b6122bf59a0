import { beforeEach, expect, test } from 'vitest';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
let writes = 0;
const record = async () => (await world.store.get('acme'))!;
const shippingMember = async () => (await record()).backups!.holder!;
const snapshotsAfterBreaks = async () =>
  (await world.store.listBackups('acme')).filter(({ reason }) => reason === 'new-chain');

beforeEach(async () => {
  world = new World();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(180);
});

/** Makes a write that the current stream cannot ship. @returns a condition: the stream has resumed after that write */
async function breakStream(): Promise<() => Promise<boolean>> {
  const { chain, member, shippedRevision } = await shippingMember();
  world.members.shipping.broken.add(chain);
  const raft = world.members.rafts.at(-1)!;
  expect(raft.write(raft.leader!, ++writes)).toBe(true);
  await world.members.report(member);
  return async () => {
    const current = await shippingMember();
    return current.chain !== chain && current.from! > shippedRevision;
  };
}

test('a broken stream resumes at once after a new full snapshot', async () => {
  expect(await world.until(await breakStream(), 10)).toBe(true);
  expect(await snapshotsAfterBreaks()).toMatchObject([{ backupId: (await shippingMember()).chain }]);
});

test('a stream that keeps breaking resumes within a minute each time, with at most two snapshots a minute', async () => {
  for (let n = 0; n < 12; n += 1) expect(await world.until(await breakStream(), 45)).toBe(true);
  const starts = (await snapshotsAfterBreaks()).map(({ startedAt }) => Date.parse(startedAt));
  const pauses = starts.slice(1).map((earlier, n) => starts[n]! - earlier);
  expect(pauses).toHaveLength(11);
  expect(Math.min(...pauses)).toBeGreaterThanOrEqual(30_000);
});

test('a break does not wait for the end of an operation', async () => {
  await world.changeSpec('acme', 'resize', { size: 'medium' });
  await world.settle(5);
  expect(await world.until(await breakStream(), 10)).toBe(true);
  expect((await record()).operation?.kind).toBe('resize');
});

test('a snapshot from just before the break does not count as one after it', async () => {
  const [first] = await world.store.listBackups('acme');
  await world.until(async () => (await record()).backups!.last!.backupId !== first!.backupId, 3_700);
  expect(await world.until(await breakStream(), 10)).toBe(true);
  const { items } = await world.store.listEvents('acme', { limit: 200 });
  expect(items.filter(({ message }) => message.includes('the change stream was interrupted'))).toHaveLength(
    1,
  );
});

test('BackupFresh names the cause of a break for as long as it lasts', async () => {
  const condition = async () =>
    (await record()).status.conditions.find(({ type }) => type === 'BackupFresh')!;
  world.members.bucket.stall();
  await breakStream();
  expect(await world.until(async () => (await condition()).status === 'False', 45)).toBe(true);
  expect(await condition()).toMatchObject({
    reason: 'StreamBehind',
    message: expect.stringContaining('compacted'),
  });
  world.members.bucket.stall(false);
  expect(await world.until(async () => (await condition()).status === 'True', 45)).toBe(true);
  expect((await condition()).message).not.toContain('compacted');
});
