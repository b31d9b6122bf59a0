import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type DisruptiveId, disruptiveActions } from '../../client/text/disruptive.ts';
import { backup } from '../contracts/tenant-record.ts';
import { upTo } from '../fakes/sim/sim-bucket.ts';
import { apiOver } from '../lambdas/api/over-world.ts';
import { started } from '../lambdas/features/repair/world.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
  await world.run(['cert', 'issue', 'acme', '--user', 'app']);
  const full = backup('acme', '01B', { revision: 1_000, contentAt: '2026-01-01T00:00:00.000Z' });
  world.api.bucket.put(full.key, upTo(full.revision));
  await world.api.store.putBackup(full);
});
afterEach(() => world.close());

const operation = async () => (await world.api.store.get('acme'))?.operation?.kind;

describe.each<[DisruptiveId, string, string]>([
  ['hibernate', 'hibernate acme', 'hibernate'],
  ['revoke', 'cert revoke acme --user app', 'withdraw'],
  ['retire-ca', 'cert rotate-ca acme --retire-old-now', 'rotate-ca'],
  ['delete', 'delete acme', 'delete'],
  ['restore', 'restore acme --to newest', 'restore'],
])('%s', (id, command, kind) => {
  const { effect, unattended } = disruptiveActions[id];
  const words = command.split(' ');

  test.each([true, false])('asks on a terminal, and obeys the answer %s', async (answer) => {
    const asked: string[] = [];
    const { code } = await world.run(words, { ask: async (question) => asked.push(question) > 0 && answer });
    expect(asked).toEqual([expect.stringContaining(effect)]);
    expect([code, await operation()]).toEqual(answer ? [0, kind] : [1, undefined]);
  });

  test('does not ask with --yes', async () => {
    const { code } = await world.run([...words, '--yes'], { ask: async () => false });
    expect([code, await operation()]).toEqual([0, kind]);
  });

  test(`${unattended} without a terminal`, async () => {
    const { code, out, err } = await world.run(words);
    expect([code, await operation()]).toEqual(unattended === 'runs' ? [0, kind] : [2, undefined]);
    if (unattended === 'refuses') expect(err).toContain('--yes');
    else expect(out).toMatch(id === 'revoke' ? /Revoking [0-9a-f]+ of user "app"/ : effect);
  });
});

test.each([true, false])(
  'a restore asks again if clients wrote after its preview, and obeys %s',
  async (answer) => {
    const reach = (highestRevision: number) =>
      world.api.write('acme', (tenant) => ({
        ...tenant,
        highestRevision,
        health: { seenAt: world.api.deps.clock.now().toISOString() },
      }));
    await reach(1_000);
    const asked: string[] = [];
    const ask = async (question: string) => {
      await reach(1_020);
      return asked.push(question) === 1 || answer;
    };
    const { err } = await world.run(['restore', 'acme', '--to', '1000'], { ask });
    expect(err).toMatch(/Lost: 0 revisions.*would now discard 20 revisions/s);
    expect([asked.length, await operation()]).toEqual([2, answer ? 'restore' : undefined]);
  },
);

test('an ordinary CA rotation does not ask', async () => {
  expect((await world.run(['cert', 'rotate-ca', 'acme'], { ask: async () => false })).code).toBe(0);
});

test('create --if-absent creates a tenant only if its name is free', async () => {
  const taken = await world.run(['create', 'acme', '--members', '1', '--if-absent', '--json']);
  expect([taken.code, taken.json.error.code]).toEqual([1, 'already-exists']);
  expect((await world.api.store.get('acme'))?.spec.members).toBe(3);
  expect((await world.run(['create', 'other', '--if-absent'])).code).toBe(0);
});

test('a change that needs no steps is reported, and its repetition is not', async () => {
  const asleep = await started();
  const api = await apiOver(asleep);
  await api.ended(await api.ask('POST', '/hibernate'));
  const { status, incarnation, hibernation } = (await asleep.store.get('acme'))!;
  await world.api.write('acme', (tenant) => ({ ...tenant, members: {}, status, incarnation, hibernation }));
  const resize = ['resize', 'acme', '--size', 'medium'];
  expect((await world.run(resize)).out).toMatch(/small → medium/);
  expect((await world.run(resize)).out).toContain('nothing to do');
});

test('a wait says, if it is interrupted, that the operation continues', async () => {
  const said: string[] = [];
  const sayOnInterrupt = (line: string) => {
    said.push(line);
    return () => said.push('withdrawn');
  };
  await world.run(['hibernate', 'acme', '--wait', '--timeout', '2s'], { sayOnInterrupt });
  expect(said).toEqual([expect.stringContaining('continues in the background'), 'withdrawn']);
});

test('a mistyped --state reaches no other local cloud', async () => {
  const fetch = () => Promise.reject(new Error('nothing may be sent'));
  const { code, err } = await world.run(['list', '--state', 'lcoal'], { fetch });
  expect([code, err]).toEqual([
    1,
    expect.stringContaining('lcoal is not the state directory of a local cloud'),
  ]);
});

test('a cached certificate that someone else has revoked is replaced', async () => {
  const used = async () => {
    await world.run(['etcdctl', 'acme', '--', 'get', 'a']);
    return readFileSync(world.ran.at(-1)!.env.ETCDCTL_CERT!, 'utf8');
  };
  const first = await used();
  expect(await used()).toBe(first);
  await world.api.send('POST', '/v1/tenants/acme/credentials/withdraw', { user: 'root' });
  expect(await used()).not.toBe(first);
});

test('operations and the timeline show the caller', async () => {
  expect((await world.run(['operations', 'acme'])).out).toContain(
    'Requested by arn:aws:iam::111122223333:user/paula',
  );
  expect((await world.run(['timeline', 'acme'])).out).toMatch(/decided +user\/paula +Creation requested/);
});
