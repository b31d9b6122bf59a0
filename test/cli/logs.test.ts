import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
  await world.api.send('PUT', '/v1/tenants/acme', { spec: {} });
  await world.api.finishCreation('acme');
  world.api.advance(3_600_000);
});
afterEach(() => world.close());

function log(msg: string, { member = 'maaaaaaaa', ageMs = 0, fields = {} } = {}): void {
  world.api.advance(1);
  const at = new Date(world.api.deps.clock.now().getTime() - ageMs);
  const text = JSON.stringify({ source: 'etcd', level: 'info', msg, ...fields });
  world.api.memberLogs.append(`ebs/member/${member}`, at, text);
}

const messagesIn = (out: string) => out.split('\n').map((line) => line.split(/ {2,}/)[4]);

test('prints time, member, source, level, message and fields', async () => {
  log('elected leader', { fields: { term: 3, reason: 'no heartbeat' } });
  const { out } = await world.run(['logs', 'acme']);
  expect(out).toMatch(/^[\d:]{8} +maaaaaaaa +etcd +info +elected leader +term=3 reason="no heartbeat"$/);
});

test('shows the newest 100 lines by default, and every page with --since', async () => {
  for (let number = 1; number <= 2_100; number++) log(String(number));
  const tail = messagesIn((await world.run(['logs', 'acme'])).out);
  expect([tail.length, tail[0], tail.at(-1)]).toEqual([100, '2001', '2100']);
  expect((await world.run(['logs', 'acme', '--tail', '1500', '--json'])).json.items).toHaveLength(1_500);
  expect((await world.run(['logs', 'acme', '--since', '1h', '--json'])).json.items).toHaveLength(2_100);
});

test.each(['10m', '10 minutes', '10m ago', '2026-11-22T12:50:00Z'])('accepts --since %s', async (since) => {
  log('old', { ageMs: 11 * 60_000 });
  log('new', { ageMs: 9 * 60_000 });
  expect(messagesIn((await world.run(['logs', 'acme', '--since', since])).out)).toEqual(['new']);
});

test.each([
  [['--since', 'soonish'], 2, /--since "soonish"/],
  [['--since', '2030-01-01T00:00:00Z'], 2, /in the future/],
  [['mzzzzzzzz'], 1, /available for: maaaaaaaa/],
  [['mbbbbbbbb'], 0, /no log lines for "mbbbbbbbb"/],
])('explains why %j prints nothing', async (words, code, message) => {
  log('line');
  const result = await world.run(['logs', 'acme', ...words]);
  expect(result).toMatchObject({ code, out: '', err: expect.stringMatching(message) });
});

test('escapes control characters, and keeps them intact in JSON', async () => {
  const text = '\u001b[2J\u009b31m\r\nsecond line\u202e';
  log(text, { fields: { [text]: text } });
  expect((await world.run(['logs', 'acme'])).out).not.toMatch(/[\p{Cc}\u202e]/u);
  const { out, json } = await world.run(['logs', 'acme', '--json']);
  expect(out.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\u202e]/u);
  expect(json.items[0].message).toBe(text);
});

test('--follow prints each line once, including late lines, and survives throttling', async () => {
  log('cut off', { ageMs: 20_000 });
  log('first', { ageMs: 10_000 });
  const read = vi.spyOn(world.api.memberLogs, 'read');
  const polls = [
    () => log('second'),
    () => read.mockRejectedValue(new ControlPlaneError('throttled', 'throttled')),
    () => {
      read.mockRestore();
      log('late', { member: 'mbbbbbbbb', ageMs: 5_000 });
    },
    () => {},
    async () => world.api.store.remove('acme', (await world.api.store.get('acme'))!.recordVersion),
  ];
  let requests = 0;
  const { out, err, code } = await world.run(['logs', 'acme', '--tail', '1', '--follow'], {
    async sleep() {
      // The client itself tries a throttled request four times.
      if (polls.length === 3 && requests++ < 3) return;
      await polls.shift()?.();
    },
  });
  expect(messagesIn(out)).toEqual(['first', 'second', 'late']);
  expect([code, err]).toEqual([1, expect.stringMatching(/throttling.*Retrying\.\n.*no tenant "acme"/)]);
});
