import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
});
afterEach(() => world.close());

const labelsOf = async (tenantId: string) => (await world.run(['get', tenantId, '--json'])).json.spec.labels;
const listed = async (...args: string[]) =>
  (await world.run(['list', ...args, '--json'])).json.items.map(
    ({ tenantId }: { tenantId: string }) => tenantId,
  );

test('update --label adds to the labels, and none removes the earlier ones', async () => {
  await world.run(['create', 'acme', '--label', 'team=payments', '--label', 'note=a=b']);
  expect(await labelsOf('acme')).toEqual({ team: 'payments', note: 'a=b' });
  expect((await world.run(['get', 'acme'])).out).toMatch(/^Labels {6}team=payments, note=a=b$/m);
  await world.run([
    'update',
    'acme',
    '--label',
    'team=search',
    '--label',
    'tier=gold',
    '--recovery',
    'approve',
  ]);
  expect(await labelsOf('acme')).toEqual({ team: 'search', note: 'a=b', tier: 'gold' });
  await world.run(['update', 'acme', '--label', 'none', '--label', 'a=1', '--label', 'b=2']);
  expect(await labelsOf('acme')).toEqual({ a: '1', b: '2' });
  await world.run(['update', 'acme', '--label', 'none']);
  expect(await labelsOf('acme')).toBeUndefined();
});

test('list shows labels, and finds tenants by them', async () => {
  await world.run(['create', 'acme', '--label', 'team=payments', '--label', 'stage=test']);
  await world.run(['create', 'bravo', '--label', 'team=payments']);
  await world.run(['create', 'plain']);
  expect(await listed('--label', 'team=payments')).toEqual(['acme', 'bravo']);
  expect(await listed('--label', 'team=payments', '--label', 'stage=test')).toEqual(['acme']);
  expect(await listed()).toEqual(['acme', 'bravo', 'plain']);
  expect((await world.run(['list'])).out).toMatch(/ LABELS\nacme .* team=payments, stage=test\n/);
  expect((await world.run(['list', '--label', 'team=search'])).out).toBe(
    'None of 3 tenants has the label team=search.',
  );
});

test('a label without a value, or with a reserved key, is refused', async () => {
  expect(await world.run(['create', 'acme', '--label', 'payments'])).toMatchObject({
    code: 2,
    err: expect.stringMatching(/a key and a value, such as team=payments/),
  });
  expect(await world.run(['create', 'acme', '--label', 'etcd-nanny:cell=c2'])).toMatchObject({
    code: 2,
    err: expect.stringMatching(/--label etcd-nanny:cell=c2: .*is reserved/),
  });
});

test('label sets and removes individual labels and keeps the others', async () => {
  await world.run(['create', 'acme', '--label', 'team=payments', '--label', 'tier=gold']);
  expect((await world.run(['label', 'acme', 'tier-', 'note=a=b-', 'absent-'])).out).toBe(
    'team=payments\nnote=a=b-',
  );
  expect((await world.run(['label', 'acme', '--json'])).json.labels).toEqual({
    team: 'payments',
    note: 'a=b-',
  });
  await world.run(['label', 'acme', 'team-', 'note-']);
  expect(await labelsOf('acme')).toBeUndefined();
});

test('label keeps a label that another user sets between its read and its write', async () => {
  await world.run(['create', 'acme']);
  const { store } = world.api;
  const save = store.save.bind(store);
  store.save = async (...args) => {
    store.save = save;
    await world.run(['label', 'acme', 'other=1']);
    return save(...args);
  };
  expect((await world.run(['label', 'acme', 'mine=2'])).code).toBe(0);
  expect(await labelsOf('acme')).toEqual({ other: '1', mine: '2' });
});

test.each([
  [['team'], /Write key=value to set a label, or key- to remove it/],
  [['team=a', 'team-'], /conflicting changes/],
  [['etcd-nanny:cell=c2'], /is reserved/],
  [Array.from({ length: 46 }, (_, n) => `k${n}=v`), /number of labels must be at most 45/],
])('label rejects invalid changes (%#)', async (changes, message) => {
  await world.run(['create', 'acme']);
  expect(await world.run(['label', 'acme', ...changes])).toMatchObject({
    code: 2,
    err: expect.stringMatching(message),
  });
  expect(await labelsOf('acme')).toBeUndefined();
});

test('update --label names an invalid label as it was typed', async () => {
  await world.run(['create', 'acme']);
  const { err } = await world.run(['update', 'acme', '--label', 'a=b', '--label', 'aws:c=d']);
  expect(err).toMatch(/^--label aws:c=d: /);
});

test('decomposed accents in a label are the same as composed ones', async () => {
  await world.run(['create', 'acme', '--label', 'e\u0301quipe=cafe\u0301']);
  expect(await labelsOf('acme')).toEqual({ '\u00e9quipe': 'caf\u00e9' });
  expect(await listed('--label', 'e\u0301quipe=cafe\u0301')).toEqual(['acme']);
});
