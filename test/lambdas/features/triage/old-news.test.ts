import { beforeEach, describe, expect, test } from 'vitest';
import { type TenantState, tenantDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import { simCell } from '../../../fakes/sim/cell.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
/** No message arrives any more: functions are throttled, or wait for their turn. */
let held: boolean;

beforeEach(async () => {
  held = false;
  world = new World({ messages: { lost: () => held } });
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(90);
});

const record = async () => (await world.store.get('acme'))!;
const names = () => world.ecs.alive('acme').map(({ memberName }) => memberName);
/** As a GET answers it. */
const read = async (): Promise<TenantState> => tenantDocument(await record(), simCell, [], world.clock.now());
const condition = ({ conditions }: TenantState, type: string) =>
  conditions.find((entry) => entry.type === type)!;
const halt = (state: 'not-ready' | 'ready') => {
  for (const name of names().slice(0, 2)) world.members.setState(name, state);
};

describe('a reader of the API', () => {
  test('gets the observed conditions as long as reconciles run on time', async () => {
    for (let minute = 0; minute < 10; minute += 1) {
      await world.settle(60);
      expect(condition(await read(), 'Ready')).toMatchObject({ status: 'True', reason: 'QuorumServes' });
    }
  });

  test('gets Ready Unknown, not False, if the last reconcile is minutes old', async () => {
    halt('not-ready');
    held = true;
    await world.look('acme', 'sweep');
    expect(condition(await read(), 'Ready')).toMatchObject({ status: 'False', reason: 'QuorumLost' });
    halt('ready');
    await world.settle(240);
    const tenant = await read();
    expect(condition(tenant, 'Ready')).toMatchObject({ status: 'Unknown', reason: 'NotSeenLately' });
    expect(condition(tenant, 'Ready').message).toBe(
      'Last seen 4 min ago, when it was False: No quorum: 0 of 3 members are healthy.',
    );
    held = false;
    await world.settle(90);
    expect(condition(await read(), 'Ready')).toMatchObject({ status: 'True' });
  });

  test('gets Ready Unknown, not True, if the last reconcile is minutes old', async () => {
    held = true;
    await world.settle(600);
    const tenant = await read();
    expect(condition(tenant, 'Ready').status).toBe('Unknown');
    expect(condition(tenant, 'AllMembersHealthy').status).toBe('Unknown');
    // Information that comes from the record alone is still valid.
    expect(condition(tenant, 'SpreadOverZones').status).toBe('True');
  });
});

describe('a report that arrives minutes late', () => {
  test('triggers a reconcile, and is not written to the record', async () => {
    const [name] = names();
    const before = await record();
    const late = new Date(world.clock.now().getTime() - 240_000).toISOString();
    world.members.alter = (status) => ({ ...status, at: late, etcd: { ...status.etcd, state: 'not-ready' } });
    const sent = world.messagesSent;
    await world.members.report(name!);
    expect((await record()).members).toEqual(before.members);
    expect(world.messagesSent).toBe(sent + 1);
  });
});

describe('no repair begins on stale observations', () => {
  test('a sweep that was frozen between observing and saving observes again', async () => {
    halt('not-ready');
    const before = await record();
    const status = world.members.status.bind(world.members);
    let first = true;
    world.members.status = async (target) => {
      const seen = await status(target);
      if (first) {
        first = false;
        await world.clock.sleep(240_000);
        halt('ready');
      }
      return seen;
    };
    held = true;
    const look = world.look('acme', 'sweep');
    await world.settle(241);
    await look;
    const after = await record();
    expect(after.status.phase).toBe('available');
    expect(after.remediation).toBeUndefined();
    expect(after.status.conditions).toEqual(before.status.conditions);
  });

  test('a member that is unhealthy at two reconciles, minutes apart, may have been healthy in between', async () => {
    const [name] = names();
    world.members.setState(name!, 'not-ready');
    held = true;
    await world.look('acme', 'sweep');
    // The member recovers, and fails again for a moment just when the functions run again.
    world.members.setState(name!, 'ready');
    await world.settle(900);
    world.members.setState(name!, 'not-ready');
    await world.look('acme', 'sweep');
    expect((await record()).remediation).toBeUndefined();
    held = false;
    world.members.setState(name!, 'ready');
    await world.settle(120);
    expect((await record()).status.phase).toBe('available');
    expect(names()).toContain(name);
  });
});
