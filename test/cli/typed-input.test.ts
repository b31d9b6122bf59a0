import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
});
afterEach(() => world.close());

const bodies = () => world.requests.filter(({ body }) => body !== '').map(({ body }) => JSON.parse(body));

describe('nanny says how it has understood what the user typed', () => {
  test('for sizes and durations', async () => {
    const argv = ['create', 'acme', '--storage', '20 GB', '--quota', '8g', '--backup-interval', '1h30m'];
    const { code, err } = await world.run(argv);
    expect(code).toBe(0);
    expect(err).toContain('--storage "20 GB" is read as: 20 GiB');
    expect(err).toContain('--quota "8g" is read as: 8192 MiB');
    expect(err).toContain('--backup-interval "1h30m" is read as: 1 h 30 min');
    expect(bodies()[0].spec).toMatchObject({
      storageGiB: 20,
      quotaMiB: 8_192,
      backup: { intervalMinutes: 90 },
    });
  });

  test('for a maintenance window', async () => {
    await world.run(['create', 'acme']);
    const { err } = await world.run(['update', 'acme', '--window', 'Sat,Sun 3:30-5:30']);
    expect(err).toContain('--window "Sat,Sun 3:30-5:30" is read as: sat, sun from 03:30 to 05:30 UTC (2 h)');
    expect(bodies().at(-1).spec.maintenanceWindow).toEqual({
      days: ['sat', 'sun'],
      start: '03:30',
      minutes: 120,
    });
  });

  test('but not for plain values such as 20GiB', async () => {
    const { err } = await world.run(['create', 'acme', '--storage', '20GiB', '--backup-interval', '1h']);
    expect(err).toMatch(/^Note: The idle tenant costs [^\n]*$/);
  });
});

describe('restore --to', () => {
  const to = async (text: string) => {
    world.hooks.before = (method, url) =>
      method === 'GET' && url.endsWith('/backups')
        ? Response.json({ backups: [backup], restorable: { revision: 1_500_000_000 } })
        : undefined;
    const ran = await world.run(['restore', 'acme', '--dry-run', '--to', text]);
    return { ...ran, sent: bodies().at(-1)?.to };
  };
  const backup = {
    backupId: '01KCMZ5T0VQ3N8W4E6R7T8Y9ZA',
    revision: 4_711,
    contentAt: '2026-01-01T00:00:00Z',
  };

  test.each([
    ['newest', 'newest'],
    ['48211', 48_211],
    ['revision 1400000000', 1_400_000_000],
    ['@1400000000', '2014-05-13T16:53:20.000Z'],
    ['1700000000', '2023-11-14T22:13:20.000Z'],
    ['2024-12-17 18:40 +01:00', '2024-12-17T17:40:00.000Z'],
    [backup.backupId, { backup: backup.backupId }],
  ])('%s asks for %s', async (text, sent) => {
    expect((await to(text)).sent).toEqual(sent);
  });

  test.each([
    ['1400000000', /may mean revision 1400000000 or the time 2014-05-13T16:53:20.000Z/],
    ['01/02/2024 10:00', /may mean 2024-01-02 or 2024-02-01/],
    ['then', /must be a time such as/],
  ])('%s is refused, because it has no meaning or two', async (text, message) => {
    const { code, err, sent } = await to(text);
    expect([code, sent]).toEqual([2, undefined]);
    expect(err).toMatch(message);
  });

  test('the exact time is printed', async () => {
    const { err } = await to('10m ago');
    expect(err).toMatch(/--to "10m ago" is read as: 20\d\d-\S+Z.*, 10 min ago/);
  });
});
