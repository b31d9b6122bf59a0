import { expect, test, vi } from 'vitest';
import { CannotCheck } from '../../../cli/check/cannot-check.ts';
import { accept } from '../../../cli/check/full/accept.ts';
import { costAnHour } from '../../../cli/check/full/cost.ts';
import type { Inventory } from '../../../cli/check/full/inventory.ts';
import type { CheckStep, Run } from '../../../cli/check/full/run.ts';
import type { Api } from '../../../cli/deployment/api.ts';
import { CliError } from '../../../cli/system/errors.ts';
import { createClient } from '../../../client/api/client.ts';

/** A fake deployment that knows only which tenants exist, and what AWS still has of them. */
function createRun(changed: Partial<Inventory> = {}) {
  const there = new Set<string>();
  const asked: string[] = [];
  let now = Date.parse('2026-12-19T18:00:00Z');
  const api = createClient(async ({ method, path }) => {
    const id = path.split('/').at(-1)!;
    asked.push(`${method} ${id}`);
    if (method === 'DELETE') there.delete(id);
    else if (!there.has(id)) throw new CliError('There is no such tenant.', { code: 'not-found' });
    return { status: 200, body: {} };
  }) as Api;
  const none = async () => [];
  const inventory = {
    tasks: none,
    volumes: none,
    snapshots: none,
    names: none,
    alarms: none,
    objects: none,
    deleteObjects: async () => {},
    ...changed,
  } as unknown as Inventory;
  const run: Run = {
    api,
    inventory,
    world: {
      now: () => new Date(now),
      async sleep(ms) {
        now += ms;
        await new Promise((resolve) => setImmediate(resolve));
      },
      output: { out: () => {}, err: () => {} },
    },
    tenants: { first: 'one', restored: 'two' },
    workload: { verify: async () => undefined, stop: async () => {} },
    publishedGaps: {},
    evidence: {},
    progress: () => {},
  };
  return { run, there, asked };
}

const step = (id: string, run: CheckStep['run']): CheckStep => ({ id, title: id, run });
const never = { interrupted: () => new Promise<string>(() => {}) };
const nothing = async () => {};

test('when a step fails, nanny check --full skips the others and deletes both tenants', async () => {
  const { run, there } = createRun();
  const steps = [
    step('create', async () => {
      for (const id of ['one', 'two']) there.add(id);
      return 'made';
    }),
    step('heal', () => Promise.reject(new CliError('Waited 30 minutes in vain for a healthy cluster.'))),
    step('scale', async () => 'not reached'),
  ];
  const results = await accept(run, steps, never, nothing);
  expect(results.map(({ id, outcome }) => [id, outcome])).toEqual([
    ['create', 'done'],
    ['heal', 'failed'],
    ['scale', 'left out'],
    ['delete', 'done'],
    ['gone', 'done'],
  ]);
  expect(results[1]?.says).toContain('Waited 30 minutes in vain');
  expect([...there]).toEqual([]);
});

test('the run continues after an independent step has failed, whatever its error', async () => {
  const { run } = createRun();
  const steps = [
    { ...step('page', () => Promise.reject(new TypeError('unexpected answer'))), isIndependent: true },
    step('recover', async () => 'recovered'),
  ];
  const results = await accept(run, steps, never, () => Promise.reject(new Error('cannot read')));
  expect(results.map(({ outcome }) => outcome)).toEqual(['failed', 'done', 'done', 'done']);
});

test('a step that the control plane reports as done fails if the keys are wrong afterwards', async () => {
  const { run } = createRun();
  run.publishedGaps = { patch: 2.1 };
  run.workload.verify = vi
    .fn()
    .mockResolvedValueOnce({ keys: 7, gapSeconds: 3 })
    .mockRejectedValue(new CliError('1 key missing'));
  const steps = [step('patch', async () => 'patched'), step('restore', async () => 'restored')];
  expect((await accept(run, steps, never, nothing)).slice(0, 2)).toMatchObject([
    { outcome: 'done', keys: 7, gapSeconds: 3, publishedGapSeconds: 2.1 },
    { outcome: 'failed', says: '1 key missing' },
  ]);
});

test('Ctrl-C while a tenant is being created deletes that tenant too', async () => {
  const { run, there } = createRun();
  let interrupt = (_signal: string): void => {};
  const interrupted = () =>
    new Promise<string>((resolve) => {
      interrupt = resolve;
    });
  const restore = step('restore', async ({ world }) => {
    interrupt('SIGINT');
    await new Promise((resolve) => setTimeout(resolve, 20));
    there.add('two');
    for (;;) await world.sleep(1_000);
  });
  const results = await accept(run, [restore], { interrupted }, nothing);
  expect(results.map(({ outcome }) => outcome)).toEqual(['failed', 'done', 'done']);
  expect(results[0]?.says).toBe('stopped by SIGINT');
  expect([...there]).toEqual([]);
});

test('nanny check --full names what it could not delete, and why', async () => {
  const refused = new CannotCheck(
    'you lack the permission s3:DeleteObjectVersion',
    'Give this user the right.',
  );
  const { run } = createRun({
    objects: async (id) => (id === 'one' ? ['c1/one/1/full/a.snap'] : []),
    deleteObjects: () => Promise.reject(refused),
  });
  const [, gone] = await accept(run, [], never, nothing);
  expect(gone).toMatchObject({
    outcome: 'failed',
    says: expect.stringMatching(
      /These resources remain.*objects: c1\/one\/1\/full\/a\.snap\. You lack the permission s3:DeleteObjectVersion/,
    ),
  });

  const stuck = createRun({ volumes: async (id) => (id === 'two' ? ['vol-1'] : []) });
  const results = await accept(stuck.run, [], never, nothing);
  expect(results.at(-1)).toMatchObject({
    outcome: 'failed',
    says: expect.stringContaining('volumes: vol-1'),
  });
});

test('nanny check --full costs some cents an hour', () => {
  expect(costAnHour()).toBeGreaterThan(0.05);
  expect(costAnHour()).toBeLessThan(0.5);
});
