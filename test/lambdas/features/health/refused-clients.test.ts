import { expect, test } from 'vitest';
import { type RefusedClient, withRefusals } from '../../../../contracts/wire/refused-clients.ts';
import { clientsDocument } from '../../../../lambdas/features/1-cluster/health/clients.ts';
import { record, started } from '../repair/world.ts';

const timeAt = (seconds: number) => new Date(Date.UTC(2027, 0, 1, 0, 0, seconds));
const wrongPassword = (user: string, at: Date) => ({ reason: 'wrong-password', user, at: at.toISOString() });

/** Adds a refusal every second for an hour. */
function flood(refusalAt: (second: number) => RefusedClient) {
  let list: readonly RefusedClient[] = [];
  let changes = 0;
  for (let second = 0; second < 3_600; second += 1) {
    const next = withRefusals(list, [refusalAt(second)], timeAt(second));
    if (next !== list) changes += 1;
    list = next;
  }
  return { list, changes };
}

test('a client that keeps trying changes the list every two minutes', () => {
  const { list, changes } = flood((second) => wrongPassword('alice', timeAt(second)));
  expect([list.length, changes]).toEqual([1, 30]);
});

test('a flood of new names changes the list less than once a minute, and leaves room for other reasons', () => {
  const { list, changes } = flood((second) => wrongPassword(`guess-${second}`, timeAt(second)));
  expect([list.length, changes]).toEqual([4, 48]);
  const expired = { reason: 'expired', address: '10.0.0.1', at: timeAt(3_600).toISOString() };
  expect(withRefusals(list, [expired], timeAt(3_600))).toEqual([expired, ...list]);
});

test('the list has at most ten entries', () => {
  const { list } = flood((second) => ({
    ...wrongPassword(`${second}`, timeAt(second)),
    reason: `${second % 7}`,
  }));
  expect(list).toHaveLength(10);
});

test('a refusal that all members report is saved once, causes no reconcile, and expires after an hour', async () => {
  const world = await started();
  await world.settle(90);
  const refusedClients = [wrongPassword('alice', world.clock.now())];
  const shown = async () => clientsDocument(await record(world), world.clock.now()).refusedClients;
  const [{ recordVersion }, sent] = [await record(world), world.messagesSent];
  world.members.alter = (status) => ({ ...status, refusedClients });
  for (const { memberName } of world.ecs.alive('acme')) await world.members.report(memberName);
  expect([(await record(world)).recordVersion, world.messagesSent]).toEqual([recordVersion + 1, sent]);

  // As after a replacement of the members, or a rollback to nannies that report none.
  world.members.alter = (status) => status;
  await world.settle(3_500);
  expect(await shown()).toMatchObject([{ message: 'User "alice": wrong password, or no such user.' }]);
  await world.settle(400);
  expect(await shown()).toBeUndefined();
  expect((await record(world)).health).not.toHaveProperty('refusedClients');
});

test('a health check finds a refusal whose report was lost, and a reason of a later release is not shown', async () => {
  const world = await started();
  const known = wrongPassword('alice', world.clock.now());
  world.members.alter = (status) => ({ ...status, refusedClients: [known, { ...known, reason: 'new' }] });
  await world.look('acme', 'sweep');
  expect(clientsDocument(await record(world), world.clock.now()).refusedClients).toMatchObject([known]);
});
