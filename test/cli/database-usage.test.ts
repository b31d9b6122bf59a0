import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const MiB = 1024 * 1024;
const out = async (...words: string[]) => (await world.run(words)).out;

test('get and list show the size against the quota, the revision and the firing alarms', async () => {
  const at = world.api.deps.clock.now().toISOString();
  await world.api.write('acme', (tenant) => ({
    ...tenant,
    space: {
      usage: {
        ...{ at, sizeBytes: 512 * MiB, inUseBytes: 300 * MiB, revision: 9_000, compactRevision: 7_000 },
        ...{ alarms: ['NOSPACE'], baselines: [] },
      },
    },
    alarms: { key: '', at, firing: ['not-writable'] },
  }));
  world.api.advance(60_000);
  const lines = (await out('get', 'acme')).split('\n');
  expect(lines).toEqual(
    expect.arrayContaining([
      'Database    512.0 MiB of 2.0 GiB (25 %), 300.0 MiB in use, measured 1 min ago',
      'Revision    9000, compacted up to 7000',
      'Alarms      NOSPACE, not-writable',
    ]),
  );
  expect(await out('list')).toMatch(
    /^acme .* 512\.0 MiB of 2\.0 GiB \(25 %\) +9000 +NOSPACE, not-writable +unknown \(NotChecked\)$/m,
  );
});

test('alarms that have not been read are unknown, not absent', async () => {
  expect(await out('get', 'acme')).toContain('Alarms      unknown');
  await world.api.write('acme', (tenant) => ({
    ...tenant,
    alarms: { key: '', at: tenant.createdAt, firing: [] },
  }));
  expect(await out('get', 'acme')).toContain('Alarms      none');
});
