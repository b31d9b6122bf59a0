import { afterAll, beforeAll, expect, test } from 'vitest';
import { readyShareText } from '../../client/text/availability.ts';
import { ulidOf } from '../../contracts/lib/ulid.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
const run = (line: string, ...more: string[]) => world.run([...line.split(' '), ...more]);

beforeAll(async () => {
  world = await createWorldWithTenant();
  for (let minute = 0; minute < 200; minute++) {
    const now = world.api.deps.clock.now();
    const ready =
      minute === 50
        ? ({ status: 'False', reason: 'QuorumLost' } as const)
        : ({ status: 'True', reason: 'QuorumServes' } as const);
    await world.api.store.appendEvent({
      eventId: ulidOf(now.getTime(), ''),
      tenantId: 'acme',
      at: now.toISOString(),
      kind: 'seen',
      message: 'm',
      ready,
    });
    world.api.advance(60_000);
  }
});
afterAll(() => world.close());

test('a report has the share, each outage and its precision', async () => {
  expect((await run('availability acme')).out).toMatch(
    /Ready +99\.500%.*1 min in 1 outage.*1 min +Quorum lost +none.*within 15 seconds/s,
  );
  expect((await run('availability')).out).toMatch(/^acme +99\.500% +1 .*\n\(all\) +99\.500%/m);
});

test.each([
  ['--since', '1y', 1],
  ['--since', '13 months', 1],
  ['--since', '6mo', 1],
  ['--since', '3 months ago', 1],
  ['--since', 'yesterday', 1],
  ['--since', '2026-11-01', 1],
  ['--until', '2026-11-20', 0],
  ['--since', '1h', 0],
  ['--until', '3h', 0],
  ['--month', '2026-11', 1],
  ['--month', '2026-10', 0],
])('%s %s finds %i outages', async (flag, value, outageCount) => {
  expect((await run('availability acme --json', flag, value)).json).toMatchObject({ outageCount });
});

test.each(['--month November', '--month 2030-01', '--since 1h --until 2h', '--month 2026-11 --since 1h'])(
  '%s is a usage error',
  async (flags) => {
    expect((await run(`availability acme ${flags}`)).code).toBe(2);
  },
);

test('one second of downtime in a year does not read as 100%', () => {
  expect(readyShareText(1 - 1 / 31_536_000)).toBe('99.999%');
});

test('timeline --since shows every event of the period', async () => {
  expect((await run('timeline acme --since 2h --json')).json.items).toHaveLength(120);
  expect((await run('timeline acme --since 2h --limit 7 --json')).json.items).toHaveLength(7);
});
