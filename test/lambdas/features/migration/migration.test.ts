import { describe, expect, test } from 'vitest';
import { nothingSeen } from '../../../../lambdas/engine/observe/observation.ts';
import { checkStep } from '../../../../lambdas/safety/check-step.ts';
import { problemsOf } from '../../../fakes/sim/world.ts';
import { migrateFrom, migrating, revision } from './world.ts';

describe('before the cutover', () => {
  test('members wait without a cluster and without a page, and are stopped after 12 hours', {
    tags: 'exhaustive',
    timeout: 120_000,
  }, async () => {
    const { world, api, migration, record, waiting, dnsRecords } = await migrating();
    await waiting();
    const { pki } = await record();
    await world.settle(11 * 3_600);
    expect([(await record()).incarnation.state, world.ecs.alive('acme').length]).toEqual(['gathering', 3]);
    await world.settle(2 * 3_600);
    expect([(await migration()).stage, world.ecs.alive('acme'), dnsRecords()]).toEqual(['dormant', [], []]);
    expect(world.figures.filter(({ figures }) => figures.WriteMargin || figures.StuckSeconds)).toEqual([]);
    expect(world.blockedAt).toEqual([]);

    await api.send('POST', '/migration/prepare');
    await waiting();
    expect((await record()).pki).toEqual(pki);
  });

  test('a waiting member that is lost is launched again', async () => {
    const { world, waiting, verified } = await migrating();
    await waiting();
    await world.ecs.stop(world.cell, world.ecs.alive('acme')[0]!.taskArn, 'a test');
    await world.settle(60);
    await verified();
    expect(world.ecs.alive('acme')).toHaveLength(3);
  });

  test('a rehearsal is verified, predicts the pause and never serves, and can be repeated', async () => {
    const { world, migration, post, verified, waiting, dnsRecords, isDown } = await migrating();
    await verified('rehearsal');
    const first = world.ecs.alive('acme');
    expect(await migration()).toMatchObject({ attempt: { fence: null }, rehearsal: { revision } });
    expect((await post('commit')).body.detail).toBe('A rehearsal cannot be committed.');
    await waiting();
    expect(world.ecs.alive('acme').filter((task) => first.includes(task))).toEqual([]);
    await verified('rehearsal');
    expect([dnsRecords(), isDown(), world.rules.violations]).toEqual([[], false, []]);
  });

  test.each([
    ['too large for the quota', { ...migrateFrom, bytes: 3 * 2 ** 30 }, 400],
    ['older than 3.4', { ...migrateFrom, etcdVersion: '3.3.27' }, 409],
    ['without endpoints', { ...migrateFrom, endpoints: [] }, 400],
  ])('a source that is %s creates no tenant', async (_, source, status) => {
    const { world, api } = await migrating();
    await world.deleteTenant('acme');
    await world.until(async () => (await world.store.get('acme')) === undefined);
    await world.settle(60);
    expect((await api.send('PUT', '', { migrateFrom: source })).status).toBe(status);
    expect(await world.store.get('acme')).toBeUndefined();
  });

  test('an existing tenant is not migrated into from another cluster', async () => {
    const { api } = await migrating();
    expect((await api.send('PUT', '', { migrateFrom })).status).toBe(200);
    expect((await api.send('PUT', '', { migrateFrom: { ...migrateFrom, clusterId: 'c2' } })).status).toBe(
      409,
    );
  });

  test('no attempt begins before the members wait, or while another is open', async () => {
    const { begin, waiting } = await migrating();
    expect((await begin()).body.code).toBe('not-available');
    await waiting();
    expect((await begin()).status).toBe(200);
    expect((await begin()).body.code).toBe('operation-under-way');
  });
});

describe('a cutover', () => {
  test('launches nothing, serves only after the commit, and keeps the revision', async () => {
    const { world, api, migration, post, waiting, verified, serving, dnsRecords, record } = await migrating();
    await waiting();
    const tasks = world.ecs.alive('acme');
    await verified();
    await world.settle(120);
    expect([(await record()).incarnation.state, dnsRecords()]).toEqual(['booting', []]);
    expect((await api.send('GET', '/connection')).status).toBe(409);
    expect((await post('commit')).status).toBe(200);
    await serving();
    expect(world.ecs.alive('acme').filter(({ isWorker }) => !isWorker)).toEqual(tasks);
    expect([(await migration()).stage, (await record()).highestRevision]).toEqual(['committed', revision]);
    await world.settle(300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });

  test.each([
    [{ hash: 1 }, 'has the hash 234 instead of 1'],
    [{ revision: revision - 1 }, `is at revision ${revision} instead of ${revision - 1}`],
    [{ compactRevision: 5 }, 'is compacted at revision 0 instead of 5'],
    [{ leases: { count: 3, digest: 'abc' } }, 'has 2 leases instead of 3'],
    [{ leases: { count: 2, digest: 'xyz' } }, 'has leases with other IDs'],
    [{ authRevision: 8 }, 'auth revision 7 instead of 8'],
  ])('fails if the members do not have %j', async (expected, problem) => {
    const { attempt, begin, copy, post, reaches, waiting, dnsRecords } = await migrating();
    await waiting();
    await begin();
    await copy(expected);
    await reaches('failed');
    expect((await attempt()).problem).toContain(problem);
    expect([(await post('commit')).status, dnsRecords()]).toEqual([409, []]);
  });

  test('fails if a single member has other data', async () => {
    const { world, attempt, begin, copy, reaches, waiting } = await migrating();
    await waiting();
    const odd = world.ecs.alive('acme')[2]!.memberName;
    world.members.hashOf = (name) => (name === odd ? 1 : 234);
    await begin();
    await copy();
    await reaches('failed');
    expect((await attempt()).problem).toContain(`${odd} has the hash 1`);
  });

  test('fails on a damaged upload, and the next one succeeds', async () => {
    const { world, attempt, begin, copy, post, reaches, waiting, verified, serving } = await migrating();
    await waiting();
    await begin();
    world.members.bucket.damage((await attempt()).key);
    await copy();
    await reaches('failed', 120);
    expect((await attempt()).problem).toContain('another SHA-256');
    await post('cancel', { reason: 'a test', fenceIsLifted: true });
    await verified();
    await post('commit');
    await serving();
  });

  test('that stays open fails at its limit, and pages until the fence is reported as lifted', async () => {
    const { world, api, migration, begin, post, verified, isDown, dnsRecords } = await migrating();
    await verified();
    await world.settle(280);
    expect(isDown()).toBe(false);
    await world.settle(30);
    expect((await post('commit')).status).toBe(409);
    for (let minute = 0; minute < 10; minute += 1) {
      await world.settle(60);
      expect(isDown()).toBe(true);
    }
    expect([(await migration()).stage, dnsRecords()]).toEqual(['rolling-back', []]);
    expect(world.alarmLooks).toContain('acme');
    expect((await api.send('GET', '')).body.conditions[0]).toMatchObject({ reason: 'SourceFenced' });
    expect((await begin()).body.code).toBe('operation-under-way');
    await post('cancel', { reason: 'a test', fenceIsLifted: true });
    await world.settle(120);
    expect([isDown(), (await migration()).stage]).toEqual([false, 'waiting']);
  });

  test('keeps its tenant from being deleted while the source may be fenced', async () => {
    const { api, post, verified } = await migrating();
    await verified();
    expect((await api.send('DELETE', '')).body.detail).toContain('nanny migrate abort acme');
    await post('cancel', { reason: 'a test' });
    expect((await api.send('DELETE', '')).status).toBe(409);
    await post('cancel', { reason: 'a test', fenceIsLifted: true });
    expect((await api.send('DELETE', '')).status).toBe(202);
  });

  test('never serves once it is cancelled, even after its commit', async () => {
    const { world, post, verified, dnsRecords, record } = await migrating();
    await verified();
    await post('commit');
    expect((await post('cancel', { reason: 'a test' })).status).toBe(200);
    expect((await post('commit')).status).toBe(409);
    await world.settle(300);
    expect([(await record()).incarnation.state, dnsRecords()]).toEqual(['gathering', []]);
  });

  test('verifies new members if the verified ones are lost after the commit', async () => {
    const { world, attempt, post, verified, serving, record } = await migrating();
    await verified();
    for (const task of world.ecs.alive('acme')) world.cut(task);
    await post('commit');
    for (const task of world.ecs.alive('acme')) await world.ecs.stop(world.cell, task.taskArn, 'a test');
    await serving();
    expect([(await record()).incarnation.number, (await attempt()).verified?.incarnation]).toEqual([2, 2]);
  });

  test('ignores the requests of an earlier attempt', async () => {
    const { api, attempt, begin, post, waiting, verified } = await migrating();
    await waiting();
    const { fence } = (await begin()).body.tenant.migration.attempt;
    await post('cancel', { reason: 'a test', fenceIsLifted: true });
    await verified();
    expect((await api.send('POST', '/migration/attempts/1/commit')).status).toBe(409);
    expect((await api.send('POST', '/migration/attempts/1/cancel', { reason: 'late' })).status).toBe(409);
    expect(await attempt()).toMatchObject({ state: 'verified', fence: expect.not.stringMatching(fence) });
  });
});

describe('after the cutover', () => {
  async function cutOver() {
    const all = await migrating();
    await all.verified();
    await all.post('commit');
    await all.serving();
    return all;
  }

  test.each([
    [revision, 200],
    [revision + 1, 409],
  ])('a tenant that is hibernated at revision %i answers a cancellation with %i', async (last, status) => {
    const { world, api, post } = await cutOver();
    expect((await post('cancel', { reason: 'a test' })).body.code).toBe('not-cancellable');
    world.members.reach(last);
    await world.settle(60);
    expect((await api.ended(await api.ask('POST', '/hibernate'))).state).toBe('succeeded');
    await world.settle(5);
    expect((await post('cancel', { reason: 'a test' })).status).toBe(status);
  });

  test('the migration finishes only once the tenant has a backup', async () => {
    const { world, api, post, verified, serving } = await migrating();
    const finish = () => api.send('POST', '/migration/finish', { source: 'unchanged' });
    await verified();
    expect((await finish()).body.detail).toContain('has not been cut over');
    await post('commit');
    expect((await finish()).body.detail).toContain('has no backup yet');
    await serving();
    await world.settle(60);
    expect((await finish()).body.migration.stage).toBe('finished');
  });

  test('a write to the source is on the timeline', async () => {
    const { api } = await cutOver();
    const { body } = await api.send('POST', '/migration/finish', {
      source: 'changed',
      problem: 'it is at 1235',
    });
    expect(body.migration).toMatchObject({ stage: 'committed', diverged: 'it is at 1235' });
    expect(JSON.stringify((await api.send('GET', '/timeline')).body)).toContain('which this tenant lacks');
  });
});

test('the safety rules refuse to serve a copy before its commit, and to discard it afterwards', async () => {
  const { world, post, verified, serving, record } = await migrating();
  const verdict = async (step: Parameters<typeof checkStep>[0]['step']) =>
    checkStep({ step, tenant: await record(), observation: nothingSeen, now: world.clock.now(), zones: [] });
  const latch = { kind: 'latch-cluster', incarnation: 1, clusterId: 'a', etcdIds: {} } as const;
  const discard = { kind: 'discard-members', incarnation: 1, reason: 'a test' } as const;
  expect(await verdict(latch)).toMatchObject({ rule: 'S3', reason: 'the copy has not been verified' });
  await verified();
  expect(await verdict(latch)).toMatchObject({
    rule: 'S3',
    reason: expect.stringContaining('not been committed'),
  });
  await post('commit');
  expect([(await verdict(latch)).allowed, (await verdict(discard)).allowed]).toEqual([true, false]);
  await serving();
  expect(await verdict(discard)).toMatchObject({ rule: 'S3' });
});

describe('the authentication of a migrated tenant', () => {
  /** @param isEnabled whether the source has it on, with a user of its own */
  async function cutOver(isEnabled: boolean) {
    const all = await migrating();
    const { world, api, waiting, begin, copy, reaches, post, serving } = all;
    await waiting();
    await api.send('PATCH', '/users', { users: { app: { read: ['/app/'] } } });
    await begin();
    await copy();
    const cluster = () => [...world.members.members.values()].find(({ raft }) => raft)?.raft;
    await world.until(async () => cluster() !== undefined, 60);
    const { auth } = cluster()!;
    await auth.call('userAdd', { name: 'legacy' });
    if (isEnabled) {
      // The data may come from another tenant.
      await auth.call('roleAdd', { name: 'etcd-nanny:legacy' });
      await auth.call('userGrantRole', { user: 'legacy', role: 'etcd-nanny:legacy' });
    }
    auth.isEnabled = isEnabled;
    await reaches('verified');
    const verifiedAt = auth.revision;
    await post('commit');
    await serving();
    return { ...all, auth, verifiedAt };
  }

  test('is turned on after the verification, which does not prevent an abort', async () => {
    const { auth, migration, verifiedAt } = await cutOver(false);
    expect([verifiedAt, auth.isEnabled, auth.permissionsOf('app')]).toEqual([2, true, ['read /app/']]);
    expect((await migration()).attempt!.authRevisionToAbort).toBeNull();
  });

  test('stays on with the users of the source, and only later changes of them prevent an abort', async () => {
    const { api, auth, migration } = await cutOver(true);
    const first = auth.revision;
    await api.ended(await api.ask('PATCH', '/users', { users: { later: {} } }));
    expect([auth.isEnabled, auth.users.has('legacy'), auth.revision > first]).toEqual([true, true, true]);
    expect((await migration()).attempt!.authRevisionToAbort).toBe(first);
  });
});
