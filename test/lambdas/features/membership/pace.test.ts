import { describe, expect, test } from 'vitest';
import type { OperationKind } from '../../../../contracts/api/operation-kinds.ts';
import { withDnsResult } from '../../../../lambdas/features/1-cluster/dns/dns-records.ts';
import {
  dnsTtlSeconds,
  waitForClients,
} from '../../../../lambdas/features/3-maintenance/membership/plan/clients.ts';
import {
  quorumView,
  retireMember,
} from '../../../../lambdas/features/3-maintenance/membership/plan/index.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { ClientLists } from '../../../fakes/client-lists.ts';
import { formed, nameOf, now } from '../../../fakes/sim/formed.ts';
import { isHealthy, type World } from '../../../fakes/sim/world.ts';
import { created } from './support.ts';

const clientRefreshSeconds = 120;

/**
 * Runs until the tenant is healthy, and checks at each moment whether every client still knows a member that serves.
 * @returns the problems, and how long it took
 */
async function watched(world: World, refreshSeconds = clientRefreshSeconds) {
  const lists = new ClientLists();
  const problems = new Set<string>();
  const from = world.clock.now().getTime();
  // Dated earlier, so that the first new member does not count as part of the initial list.
  lists.note(new Date(from - 60_000), world.names.serviceOf('acme')!.instances.values());
  const look = (): void => {
    const at = world.clock.now();
    lists.note(at, world.names.serviceOf('acme')!.instances.values());
    const serving = new Set(
      world.members.all().flatMap(({ task, disk }) => (disk?.up && !disk.isLearner ? [task.ip] : [])),
    );
    const serves = (address: string): boolean => serving.has(address);
    if (!lists.readWithin(refreshSeconds, at).every((list) => [...list].some(serves)))
      problems.add('a client knows only addresses that are gone');
    if (!lists.readWithin(dnsTtlSeconds, at).every((list) => [...list].every(serves)))
      problems.add('a resolver gives out an address that is gone');
  };
  look();
  const well = await world.until(async () => {
    look();
    return await isHealthy(world, 'acme');
  }, 3_600);
  if (!well) problems.add('it never ended');
  return { problems: [...problems], seconds: (world.clock.now().getTime() - from) / 1_000 };
}

const operations: [string, number, OperationKind, Partial<TenantRecord['spec']>][] = [
  ['a resize of three members', 3, 'resize', { size: 'large' }],
  ['a resize of five members', 5, 'resize', { size: 'large' }],
  ['a resize of one member', 1, 'resize', { size: 'large' }],
  ['a patch', 3, 'patch', { version: '3.6.18' }],
  ['members taken out', 5, 'scale', { members: 1 }],
];

describe('operations that replace members wait until clients know new ones', () => {
  test.each(operations)(
    '%s: a client always knows a member that serves',
    async (_name, members, kind, spec) => {
      const world = await created({}, { members: members as 3, version: '3.6.16', clientRefreshSeconds });
      await world.changeSpec('acme', kind, spec);
      const { problems, seconds } = await watched(world);
      expect(problems).toEqual([]);
      // The work waits for clients once, and not once for each member.
      expect(seconds).toBeLessThan(2 * clientRefreshSeconds);
    },
  );

  test.each([false, true])(
    'resolvers get their TTL after a slow Cloud Map has finished (lists what it has accepted: %s)',
    async (listsAccepted) => {
      const world = await created(
        { cloudMap: { operationMs: () => 25_000, listsAccepted } },
        { clientRefreshSeconds },
      );
      await world.changeSpec('acme', 'resize', { size: 'large' });
      expect((await watched(world)).problems).toEqual([]);
    },
  );

  test('a tenant without a valid client certificate waits for nobody', async () => {
    const world = await created({ withoutClients: true }, { clientRefreshSeconds });
    await world.changeSpec('acme', 'resize', { size: 'large' });
    expect((await watched(world)).seconds).toBeLessThan(clientRefreshSeconds);
  });

  test('with fast a client may know only addresses of removed members', async () => {
    const world = await created({}, { clientRefreshSeconds });
    const operationId = 'fast';
    const operation = { operationId, kind: 'resize' as const, fast: true as const };
    await world.changeSpec('acme', 'resize', { size: 'large' }, {});
    const tenant = (await world.store.get('acme'))!;
    await world.store.save(
      { ...tenant, recordVersion: tenant.recordVersion + 1, operation },
      tenant.recordVersion,
    );
    const { problems, seconds } = await watched(world);
    expect(problems).toContain('a client knows only addresses that are gone');
    expect(seconds).toBeLessThan(clientRefreshSeconds);
  });

  test('the operation says what it waits for and until when, and no function stays awake for it', async () => {
    const world = await created({}, { clientRefreshSeconds });
    const operationId = await world.changeSpec('acme', 'resize', { size: 'large' });
    const waits = async () =>
      (await world.store.getOperation('acme', operationId))?.steps.find(
        ({ name, detail }) => name === 'wait-for-clients' && detail.includes('clientRefreshSeconds'),
      );
    expect(await world.until(async () => (await waits()) !== undefined)).toBe(true);
    expect((await waits())!.detail).toMatch(
      /^m\w+ is the last member that every client knows: clients such as Patroni refresh their member list every 120 s .*; it serves until \d{4}-.*Z\. .*nanny update acme --client-refresh 30s$/,
    );
    await world.settle(5);
    const tenant = (await world.store.get('acme'))!;
    expect(tenant.lease).toBeUndefined();
    // There is no surplus member while the operation waits.
    expect(Object.values(tenant.members).map(({ state }) => state)).toEqual(['voting', 'voting', 'voting']);
  });
});

describe('a member that serves', () => {
  const listed = (seconds: number) => ({
    dns: { listed: true, since: new Date(now.getTime() - seconds * 1_000).toISOString() },
  });
  /** Why the first member may not leave yet, given how many seconds ago each member was listed; undefined if it may. */
  const waits = (sinces: readonly number[], tenant: Partial<TenantRecord> = {}) => {
    const made = formed(
      sinces.map((_, index) => ({ zone: 'abc'[index]! })),
      { spec: { clientRefreshSeconds: 60 }, tenant, leader: 1 },
    );
    const members = Object.fromEntries(
      Object.values(made.tenant.members).map((member, index) => [
        member.name,
        { ...member, ...listed(sinces[index]!) } as typeof member,
      ]),
    );
    const record = { ...made.tenant, members };
    const leaver = quorumView(record, made.observation, now).voters[0]!;
    return waitForClients(record, made.observation, quorumView(record, made.observation, now), now, leaver);
  };

  test.each([
    ['may leave if the others have been in DNS for as long', [500, 500, 500], false],
    ['may leave if another one has been in DNS for clientRefreshSeconds', [500, 60, 5], false],
    ['stays if no other one has been in DNS for clientRefreshSeconds', [500, 59, 5], true],
    ['may leave if it is the newest in DNS itself', [5, 20, 30], false],
  ])('%s', (_name, sinces, waiting) => {
    expect(waits(sinces) !== undefined).toBe(waiting);
  });

  test('stays if its address was out of DNS for a while, because clients may still know only this member', () => {
    const at = (secondsAgo: number) => new Date(now.getTime() - secondsAgo * 1_000);
    const made = formed([{ zone: 'a' }, { zone: 'b' }], { spec: { clientRefreshSeconds: 60 }, leader: 1 });
    const [first, other] = [nameOf(0), nameOf(1)];
    const listings: [string, boolean, number][] = [
      [first, true, 500],
      [first, false, 20],
      [other, true, 15],
      [first, true, 10],
    ];
    const record = listings.reduce(
      (tenant, [name, listed, secondsAgo]) =>
        withDnsResult(tenant, name, { state: listed ? 'registered' : 'deregistered' }, at(secondsAgo)),
      made.tenant,
    );
    const view = quorumView(record, made.observation, now);
    const leaver = view.voters.find(({ name }) => name === first)!;
    expect(waitForClients(record, made.observation, view, now, leaver)).toMatchObject({ kind: 'wait' });
  });

  test('may leave at once if the operation has fast', () => {
    const operation = { operationId: 'o', kind: 'resize' as const, fast: true as const };
    expect(waits([500, 5, 5], { operation })).toBeUndefined();
  });

  test('a dead member is removed at once, whichever members clients know', () => {
    const { tenant, observation } = formed([{ zone: 'a', is: 'dead' }, { zone: 'b' }, { zone: 'c' }], {
      leader: 1,
      joinedSecondsAgo: 1,
      spec: { clientRefreshSeconds: 600 },
    });
    const decision = retireMember(tenant, observation, now, nameOf(0), 'it is gone', { surge: false });
    expect(decision).toMatchObject({ step: { kind: 'remove-member' } });
  });
});
