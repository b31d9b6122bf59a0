import { describe, expect, test } from 'vitest';
import { certificatesIn } from '../../../../contracts/api/pki/bundle.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { tenantRecordSchema } from '../../../../lambdas/model/record/tenant.ts';
import {
  type CrashPoint,
  deathsAt,
  firstOfEachStretch,
  isEvent,
  writesOf,
} from '../../../fakes/sim/crash.ts';
import { memberTasks, problemsOf, type World, type WorldOptions } from '../../../fakes/sim/world.ts';
import { created, settled, stepsOf } from '../membership/support.ts';

const hour = 3_600;
const record = async (world: World): Promise<TenantRecord> => (await world.store.get('acme'))!;
const inHours = (world: World, hours: number): string =>
  new Date(world.clock.now().getTime() + hours * hour * 1000).toISOString();

async function ask(world: World, immediately: boolean): Promise<string> {
  const { pki } = await record(world);
  const since = world.clock.now().toISOString();
  const rollover = { phase: 'wanted' as const, since, reason: 'a test', immediately };
  return world.changeSpec('acme', 'rotate-ca', {}, { pki: { ...pki!, rollover } });
}

/** Sets when the last client certificate expires. Undefined: as in an old record, which lacks this time. */
async function issueUntil(world: World, clientsUntil: string | undefined): Promise<void> {
  await updateTenant(world, await record(world), (stored) => {
    const { clientsUntil: _before, ...pki } = stored.pki!;
    return { ...stored, pki: { ...pki, ...(clientsUntil !== undefined && { clientsUntil }) } };
  });
}

const trust = (world: World) =>
  world.ecs
    .alive('acme')
    .map(({ memberName }) => world.members.members.get(memberName)!.certificates!)
    .map(({ issuer, trusted, bundle }) => ({ issuer, trusted, bundle }));
const bundleOf = async (world: World): Promise<string[]> =>
  certificatesIn((await record(world)).pki!.caBundle).map(world.pki.fingerprint);
const restarts = async (world: World): Promise<number> =>
  (await world.store.listEvents('acme', { limit: 500 })).items.filter(({ message }) =>
    message.includes('has reloaded the trusted CAs'),
  ).length;
const kinds = async (world: World): Promise<string[]> =>
  (await world.store.listOperations('acme', { limit: 50 })).items.map(({ kind }) => kind).reverse();
const only = (authority: string) => ({
  issuer: authority,
  trusted: [authority],
  bundle: [authority],
});

/** Problems of the tenant, and each member that does not use this CA or still trusts another one. */
async function open(world: World, authority = 'CA 2 of acme'): Promise<string[]> {
  const problems = await problemsOf(world, 'acme');
  for (const each of trust(world)) {
    if (JSON.stringify(each) !== JSON.stringify(only(authority))) problems.push(JSON.stringify(each));
  }
  const { pki } = await record(world);
  if (pki!.rollover !== undefined) problems.push(`phase ${pki!.rollover.phase}`);
  if ((await bundleOf(world)).join() !== authority) problems.push(`bundle ${await bundleOf(world)}`);
  if (pki!.controlPlaneCertificate !== `control-plane by ${authority}`) problems.push('control plane');
  return problems;
}

describe('a rotation of the certificate authority', () => {
  test.each([1, 3, 5] as const)(
    'with retireOldNow leaves each of %i members with only the new CA, and restarts the leader last',
    async (members) => {
      const world = await created({}, { members });
      // Shortly after its start, a member that does not answer counts as starting up. So let the members get older.
      await world.settle(20 * 60);
      await issueUntil(world, inHours(world, 300));
      await ask(world, true);
      expect(await settled(world)).toEqual([]);
      expect(await open(world)).toEqual([]);
      expect(await restarts(world)).toBe(2 * members);
      // No task was replaced, and no member was considered unhealthy.
      const tasks = [...world.ecs.tasks.values()].filter(
        ({ memberName }) => world.members.members.get(memberName)?.boot,
      );
      expect(tasks).toHaveLength(members);
      expect(await kinds(world)).toEqual(['create', 'rotate-ca']);
      const steps = await stepsOf(world, 'rotate-ca');
      expect(steps.filter((step) => step === 'move-leadership').length).toBe(members === 1 ? 0 : 2);
      const { conditions } = (await record(world)).status;
      expect(conditions.find(({ type }) => type === 'AuthorityCurrent')).toMatchObject({ status: 'True' });
    },
  );

  test('with retireOldNow continues while automation is paused, replaces no member and keeps the pause', async () => {
    const world = await created();
    await world.settle(20 * 60);
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      paused: { since: world.clock.now().toISOString(), by: 'a person', reason: 'a test' },
      membership: { replaceRequests: { [Object.keys(stored.members)[0]!]: 'asked for before' } },
    }));
    const members = Object.keys((await record(world)).members);
    await ask(world, true);
    const done = async () => (await record(world)).operation === undefined;
    expect(await world.until(done, 300)).toBe(true);
    const tenant = await record(world);
    expect(trust(world)).toEqual(Array(3).fill(only('CA 2 of acme')));
    expect(await bundleOf(world)).toEqual(['CA 2 of acme']);
    expect([Object.keys(tenant.members), tenant.paused?.by]).toEqual([members, 'a person']);
    expect(world.errors).toEqual([]);
  });

  test('without retireOldNow waits while automation is paused', async () => {
    const world = await created();
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      paused: { since: world.clock.now().toISOString(), by: 'a person', reason: 'a test' },
    }));
    await ask(world, false);
    await world.settle(600);
    expect(trust(world)).toEqual(Array(3).fill(only('CA 1 of acme')));
  });

  test('first gives clients certificates from the new CA; members follow when the last old client certificate has expired', async () => {
    const world = await created();
    await issueUntil(world, inHours(world, 2));
    await ask(world, false);
    expect(await settled(world)).toEqual([]);
    const { pki } = await record(world);
    expect(pki!.rollover).toMatchObject({ phase: 'grace', until: pki!.clientsUntil });
    const both = ['CA 1 of acme', 'CA 2 of acme'];
    expect(trust(world)).toEqual(Array(3).fill({ issuer: both[0], trusted: both, bundle: both }));
    expect(await restarts(world)).toBe(3);

    // The cluster is free for other work meanwhile, and a new member can join.
    await world.changeSpec('acme', 'scale', { members: 5 });
    expect(await settled(world)).toEqual([]);
    expect(trust(world)).toEqual(Array(5).fill({ issuer: both[0], trusted: both, bundle: both }));

    await world.settle(1.9 * hour);
    expect((await record(world)).pki!.rollover).toMatchObject({ phase: 'grace' });
    await world.settle(0.2 * hour);
    expect(await open(world)).toEqual([]);
    expect(await kinds(world)).toEqual(['create', 'rotate-ca', 'scale', 'rotate-ca']);
  });

  test("begins automatically at two thirds of each CA's lifetime", async () => {
    const world = await created({ authorityLifeMs: 3 * hour * 1000 });
    await world.settle(1.9 * hour);
    expect(await bundleOf(world)).toEqual(['CA 1 of acme']);
    await world.settle(0.2 * hour);
    // The CA had issued no client certificate, so there was nothing to wait for.
    expect(await open(world)).toEqual([]);
    await world.settle(2 * hour);
    expect(await open(world, 'CA 3 of acme')).toEqual([]);
  });

  test('waits a year for clients if the record, of an older release, does not say when their certificates expire', async () => {
    const world = await created();
    await issueUntil(world, undefined);
    await ask(world, false);
    expect(await settled(world)).toEqual([]);
    const { rollover } = (await record(world)).pki!;
    const until = rollover?.phase === 'grace' ? Date.parse(rollover.until) : 0;
    expect(until - world.clock.now().getTime()).toBeGreaterThan(364 * 24 * hour * 1000);
  });

  test('works with a record of an older release, which does not say when the CA was created', async () => {
    const world = await created({ authorityLifeMs: 3 * hour * 1000 });
    await updateTenant(world, await record(world), (stored) => {
      const { caBundle, caKey, controlPlaneCertificate, controlPlaneKey } = stored.pki!;
      return { ...stored, pki: { caBundle, caKey, controlPlaneCertificate, controlPlaneKey } };
    });
    expect(tenantRecordSchema.parse(await record(world))).toEqual(await record(world));
    // The first CA expires ten years after the tenant was created, unlike CAs created by this release.
    await world.settle(3 * hour);
    expect(await bundleOf(world)).toEqual(['CA 1 of acme']);
    await ask(world, true);
    expect(await settled(world)).toEqual([]);
    expect(await open(world)).toEqual([]);
  });

  test('continues after a lost member has been replaced by one that trusts both CAs', async () => {
    const world = await created();
    await world.settle(20 * 60);
    await ask(world, true);
    await world.until(async () => (await restarts(world)) === 1, 120);
    world.ecs.end(world.ecs.alive('acme')[1]!, 'Host is gone');
    await world.settle(1);
    expect(await settled(world)).toEqual([]);
    expect(await open(world)).toEqual([]);
    expect(await kinds(world)).toEqual(['create', 'rotate-ca', 'remediate']);
  });

  test('continues in the new incarnation if two of three members are lost meanwhile', async () => {
    const world = await created();
    await world.settle(20 * 60);
    await ask(world, true);
    await world.until(async () => (await record(world)).pki!.rollover?.phase === 'leaves', 300);
    for (const task of world.ecs.alive('acme').slice(0, 2)) world.ecs.end(task, 'Host is gone');
    await world.settle(1);
    expect(await settled(world, 900)).toEqual([]);
    expect((await record(world)).incarnation.number).toBe(2);
    expect(await open(world)).toEqual([]);
  });

  test('waits for the maintenance window, but not with retireOldNow', async () => {
    const maintenanceWindow = { days: ['sun' as const], start: '03:00', minutes: 60 };
    const world = await created({}, { maintenanceWindow });
    await ask(world, false);
    await world.settle(600);
    expect((await record(world)).pki!.rollover?.phase).toBe('wanted');
    const { pki } = await record(world);
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      pki: { ...pki!, rollover: { ...pki!.rollover!, immediately: true } },
    }));
    expect(await settled(world, 1_200)).toEqual([]);
    expect(await open(world)).toEqual([]);
  });

  test('does not restart a member whose nanny cannot report which CAs it trusts, and says what to do', async () => {
    const world = await created();
    world.members.alter = ({ certificates: _untold, ...status }) => status;
    const operationId = await ask(world, true);
    await world.settle(300);
    expect(await restarts(world)).toBe(0);
    const operation = await world.store.getOperation('acme', operationId);
    expect(operation?.message).toContain('Upgrade the tenant');
  });
});

describe('a crash of the function at any of its calls', () => {
  async function run(options: WorldOptions): Promise<World> {
    const world = await created(options);
    await ask(world, true);
    for (let rounds = 0; rounds < 40 && (await open(world)).length > 0; rounds++) await world.settle(15);
    await world.settle(130);
    return world;
  }

  test('leaves every member with only the new CA', { tags: 'exhaustive', timeout: 120_000 }, async () => {
    const never: CrashPoint = { call: -1, when: 'before' };
    const plain = await run({ crash: { function: 'patch', point: never } });
    expect(await open(plain)).toEqual([]);
    const writes = writesOf(plain.ports.calls).filter((write) => !isEvent(write));
    expect(writes.filter(({ port, method }) => port === 'nannies' && method === 'renew').length).toBe(9);
    const failures: string[] = [];
    const numbers = firstOfEachStretch(writes, 3);
    for (const { name, ...point } of deathsAt(plain.ports.calls, numbers)) {
      const world = await run({ crash: { function: 'patch', point } });
      const problems = await open(world, await newest(world));
      if (!world.ports.crashed) problems.push('it did not crash');
      const tasks = memberTasks(world).length;
      if (tasks !== 3) problems.push(`${tasks} tasks`);
      if (problems.length > 0) failures.push(`${name}: ${problems.join('; ')}`);
    }
    expect(failures).toEqual([]);
  });

  /** A crash between creating and saving the CA leaves the first one unused: no member has it. */
  const newest = async (world: World): Promise<string> => (await bundleOf(world))[0]!;
});

describe('clients that trust only the old CA', () => {
  const day = 24 * hour;
  const rollover = async (world: World) => (await record(world)).pki!.rollover;
  const told = async (world: World): Promise<string> => {
    const { conditions } = (await record(world)).status;
    return conditions.find(({ type }) => type === 'AuthorityCurrent')!.message;
  };

  /** A tenant in the grace period of a rotation, whose client certificates last one more hour. */
  async function inGrace(members: 1 | 3 = 3): Promise<World> {
    const world = await created({}, { members });
    await issueUntil(world, inHours(world, 1));
    await ask(world, false);
    expect(await settled(world)).toEqual([]);
    return world;
  }

  test('block the rotation and are named in its condition; it completes automatically when none is left', async () => {
    const world = await inGrace();
    const { trials } = world.members;
    trials.refusing = () => ['10.0.0.7'];
    await world.settle(1.2 * hour);
    expect(await rollover(world)).toMatchObject({
      phase: 'grace',
      refusal: { times: 1, addresses: ['10.0.0.7'] },
    });
    expect(trials.made).toHaveLength(1);
    const both = ['CA 1 of acme', 'CA 2 of acme'];
    expect(trust(world)).toEqual(Array(3).fill({ issuer: both[0], trusted: both, bundle: both }));
    expect((await record(world)).operation).toBeUndefined();
    expect(await told(world)).toContain('Clients at 10.0.0.7 trusted only the old CA');

    await world.settle(1 * hour);
    expect(trials.made).toHaveLength(2);
    trials.refusing = () => [];
    await world.settle(2.2 * hour);
    expect(trials.made).toHaveLength(5);
    expect(await open(world)).toEqual([]);
  });

  test('restart the trial on all members, if the last member finds one', async () => {
    const world = await inGrace();
    const { trials } = world.members;
    trials.refusing = () => (trials.made.length === 3 ? ['10.0.0.7'] : []);
    await world.settle(1.2 * hour);
    expect(await rollover(world)).not.toHaveProperty('tried');
    await world.settle(1.2 * hour);
    expect(new Set(trials.made.slice(3)).size).toBe(3);
    expect(await open(world)).toEqual([]);
  });

  test('do not block the rotation after a request with retireOldNow', async () => {
    const world = await inGrace();
    world.members.trials.refusing = () => ['10.0.0.7'];
    await world.settle(1.2 * hour);
    const { pki } = await record(world);
    const wanted = { ...pki!.rollover!, immediately: true };
    await world.changeSpec('acme', 'rotate-ca', {}, { pki: { ...pki!, rollover: wanted } });
    expect(await settled(world)).toEqual([]);
    expect(await open(world)).toEqual([]);
  });

  test('block the rotation only until shortly before the old CA expires', async () => {
    const world = await inGrace();
    world.members.trials.refusing = () => ['10.0.0.7'];
    await world.settle(1.2 * hour);
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      pki: {
        ...stored.pki!,
        validUntil: new Date(world.clock.now().getTime() + 29 * day * 1000).toISOString(),
      },
    }));
    await world.settle(0.2 * hour);
    expect(await open(world)).toEqual([]);
  });

  test('are also detected in a single-member cluster', async () => {
    const world = await inGrace(1);
    await world.settle(1.2 * hour);
    expect(world.members.trials.made).toHaveLength(1);
    expect(await open(world)).toEqual([]);
  });
});
