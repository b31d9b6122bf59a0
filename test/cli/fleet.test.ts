import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Rollout } from '../../lambdas/features/5-oversight/fleet/rollout.ts';
import { makeUnreadable } from '../fakes/unreadable.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
  await addTenant('acme', { version: '3.6.15' });
});
afterEach(() => world.close());

const nanny = (line: string) => world.run(line.split(' '));

async function addTenant(
  tenantId: string,
  spec: { version?: string; maintenanceWindow?: string },
): Promise<void> {
  await world.api.whileDefault(spec.version ?? '3.6.18', () =>
    world.api.send('PUT', `/v1/tenants/${tenantId}`, { spec }),
  );
  await world.api.finishCreation(tenantId);
}

describe('fleet patch --dry-run', () => {
  beforeEach(async () => {
    await addTenant('billing', { version: '3.6.15', maintenanceWindow: 'sat 03:30 2h' });
    await addTenant('fresh', { version: '3.6.18' });
    await addTenant('legacy', { version: '3.5.37' });
  });

  test('says what would happen to each tenant, and changes nothing', async () => {
    await addTenant('damaged', {});
    makeUnreadable(world.api.store, 'damaged');
    const { code, out } = await nanny('fleet patch --version 3.6 --dry-run');
    expect([code, ...out.split('\n')]).toEqual([
      0,
      'TENANT   VERSION  ACTION  REASON',
      'acme     3.6.15   patch',
      'billing  3.6.15   hold    its maintenance window opens at 2026-11-28T03:30:00.000Z',
      'damaged  ?        hold    its record is unreadable',
      'fresh    3.6.18   skip    it is up to date',
      'legacy   3.5.37   skip    it runs another minor version',
      '',
      'A fleet patch to etcd 3.6.18 would patch 1 tenant, hold 2 and skip 2.',
      'Nothing was changed (--dry-run).',
    ]);
    expect(await world.api.store.getRollout()).toBeUndefined();
  });

  test('with --ignore-windows, names the tenants whose windows would be passed', async () => {
    const { json } = await nanny('fleet patch --version 3.6 --dry-run --ignore-windows --json');
    expect(json.items[1]).toMatchObject({ action: 'patch', reason: 'outside its maintenance window' });
  });

  test('says that a running rollout is in the way', async () => {
    await nanny('fleet patch --version 3.6');
    expect((await nanny('fleet patch --version 3.6 --dry-run')).out).toContain('It cannot start while');
  });

  test.each([
    ['--version 3.6.1', 'offered'],
    ['--version 3.6 --canary acme,legacy', 'Choose another canary'],
    ['--version 3.6 --canary nobody', 'nobody'],
    ['--version latest', 'the tenants run etcd 3.5 and 3.6'],
  ])('refuses %s as the patch itself does', async (options, reason) => {
    const [preview, patch] = [
      await nanny(`fleet patch ${options} --dry-run`),
      await nanny(`fleet patch ${options}`),
    ];
    expect([preview.code, preview.err]).toEqual([patch.code, patch.err]);
    expect([patch.code, patch.err]).toEqual([1, expect.stringContaining(reason)]);
  });
});

test.each([
  ['--version v3.6 --bake-minutes 2h', { version: '3.6.18', bakeMinutes: 120 }],
  ['--version v3.6.18 --bake-minutes 90', { version: '3.6.18', bakeMinutes: 90 }],
  [
    '--version latest --bake-minutes 0 --ignore-windows',
    { version: '3.6.18', bakeMinutes: 0, ignoreWindows: true },
  ],
])('fleet patch understands %s', async (options, rollout) => {
  expect((await nanny(`fleet patch ${options} --json`)).json.rollout).toMatchObject(rollout);
});

test('latest is the newest release of the minor version in use, not of the newest minor version', async () => {
  await world.api.write('acme', (tenant) => ({ ...tenant, spec: { ...tenant.spec, version: '3.5.35' } }));
  expect((await nanny('fleet patch --version latest --json')).json.rollout.version).toBe('3.5.37');
});

describe('--wait', () => {
  /** Plays the sweep: each time that the rollout is read, it has taken the next of these turns. */
  function takeTurns(...turns: (Partial<Rollout> | Response)[]): void {
    world.hooks.before = async (method, url) => {
      const turn = method === 'GET' && url === '/v1/fleet/patch' ? turns.shift() : undefined;
      if (turn === undefined || turn instanceof Response) return turn;
      const before = (await world.api.store.getRollout())!;
      const { recordVersion } = before;
      await world.api.store.saveRollout(
        { ...before, ...turn, recordVersion: recordVersion + 1 },
        recordVersion,
      );
      if (turn.patched)
        await world.api.write('acme', (old) => ({ ...old, spec: { ...old.spec, version: '3.6.18' } }));
      return undefined;
    };
  }
  const at = '2026-11-22T12:00:00.000Z';
  const held = [{ tenantId: 'acme', since: at, reason: 'its automation is paused' }];
  const done = { state: 'done', patched: 1, held: [] } as const;

  test('shows each change once, outlasts an outage, and succeeds when all tenants are patched', async () => {
    await addTenant('legacy', { version: '3.5.37' });
    const outage = Array.from({ length: 5 }, () => new Response('', { status: 503 }));
    takeTurns({ held }, {}, ...outage, done);
    const { code, out, err } = await nanny('fleet patch --version 3.6 --wait');
    expect([code, out]).toEqual([0, expect.stringContaining('Fleet patch to etcd 3.6.18: done')]);
    expect(
      err
        .split('\n')
        .slice(1)
        .map((line) => line.trim()),
    ).toEqual([
      '0 patched, 0 in progress, 0 held, 0 skipped',
      'acme is held: its automation is paused',
      '0 patched, 0 in progress, 1 held, 0 skipped',
      '1 patched, 0 in progress, 0 held, 0 skipped',
      'Not patched, because they run another minor version: legacy.',
    ]);
  });

  test.each([
    ['rollout-stopped', { state: 'stopped', stopped: { at, by: 'etcd-nanny', reason: 'acme is unhealthy' } }],
    ['rollout-replaced', { rolloutId: '01OTHER', ...done }],
    ['tenants-behind', { state: 'done' }],
    ['timeout', { held }],
  ] as const)('fails with %s', async (cause, turn) => {
    takeTurns(turn);
    const { code, json } = await nanny('fleet patch --version 3.6 --wait --timeout 10s --json');
    expect([code, json.error.code]).toEqual([1, cause]);
  });

  test.each(['status', 'resume'])('fleet %s follows a rollout that was started earlier', async (command) => {
    await nanny('fleet patch --version 3.6');
    if (command === 'resume') await nanny('fleet stop');
    takeTurns({}, done);
    const { code, json } = await nanny(`fleet ${command} --wait --json`);
    expect([code, json.rollout.state]).toEqual([0, 'done']);
  });
});
