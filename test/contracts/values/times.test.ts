import { expect, test } from 'vitest';
import { readPastTime, readTime } from '../../../contracts/api/values/times.ts';

/** A Saturday noon in Berlin, which is an hour ahead of UTC in winter. */
const now = new Date('2026-12-19T11:00:00Z');
const berlin = { now, zone: 'Europe/Berlin' };

test.each([
  ['2026-12-17 18:40', '2026-12-17T17:40:00.000Z'],
  ['2026-12-17T18:40', '2026-12-17T17:40:00.000Z'],
  ['2026/12/17 18:40:03', '2026-12-17T17:40:03.000Z'],
  ['17.12.2026 18:40', '2026-12-17T17:40:00.000Z'],
  ['17/12/2026 18:40', '2026-12-17T17:40:00.000Z'],
  ['Dec 17 2026 6:40 pm', '2026-12-17T17:40:00.000Z'],
  ['17 Dec 2026 18:40', '2026-12-17T17:40:00.000Z'],
  ['2026-07-17 18:40', '2026-07-17T16:40:00.000Z'],
  ['08:40', '2026-12-19T07:40:00.000Z'],
  ['8:40 am', '2026-12-19T07:40:00.000Z'],
  ['yesterday 14:00', '2026-12-18T13:00:00.000Z'],
  ['14:00 yesterday', '2026-12-18T13:00:00.000Z'],
  ['yesterday at 2pm', '2026-12-18T13:00:00.000Z'],
  ['friday 14:00', '2026-12-18T13:00:00.000Z'],
  ['10m ago', '2026-12-19T10:50:00.000Z'],
  ['10 min ago', '2026-12-19T10:50:00.000Z'],
  ['1h30m ago', '2026-12-19T09:30:00.000Z'],
  ['2 days ago', '2026-12-17T11:00:00.000Z'],
  ['an hour ago', '2026-12-19T10:00:00.000Z'],
  ['-10m', '2026-12-19T10:50:00.000Z'],
  ['now', '2026-12-19T11:00:00.000Z'],
  ['2026-12-17T18:40:03Z', '2026-12-17T18:40:03.000Z'],
  ['2026-12-17T18:40:03.123+01:00', '2026-12-17T17:40:03.123Z'],
  ['20261217T184003Z', '2026-12-17T18:40:03.000Z'],
  ['2026-12-17 18:40 UTC', '2026-12-17T18:40:00.000Z'],
  ['2026-12-17 18:40 CET', '2026-12-17T17:40:00.000Z'],
  ['2026-12-17 18:40 -05:00', '2026-12-17T23:40:00.000Z'],
  ['2026-12-17 18:40 America/New_York', '2026-12-17T23:40:00.000Z'],
  ['Thu Dec 17 18:40:03 CET 2026', '2026-12-17T17:40:03.000Z'],
  ['Thu, 17 Dec 2026 18:40:03 GMT', '2026-12-17T18:40:03.000Z'],
  ['2026-12-17T18:40:03.426019865Z', '2026-12-17T18:40:03.426Z'],
  ['2026-12-17T18:40:03,426019865-05:00', '2026-12-17T23:40:03.426Z'],
  ['2026-12-17 18:40:03.426019865 +0800 CST', '2026-12-17T10:40:03.426Z'],
  ['2026-12-17 18:40:03-05', '2026-12-17T23:40:03.000Z'],
  ['2026-12-17 18:40:03.123456+01', '2026-12-17T17:40:03.123Z'],
  ['Thu Dec  3 18:40:03 -03 2026', '2026-12-03T21:40:03.000Z'],
  ['Thu Dec 17 06:40:03 PM PST 2026', '2026-12-18T02:40:03.000Z'],
  ['2026-07-17 14:00 PDT', '2026-07-17T21:00:00.000Z'],
  ['2026-07-17 14:00 PT', '2026-07-17T21:00:00.000Z'],
  ['2026-07-17 14:00 cest', '2026-07-17T12:00:00.000Z'],
  ['2026-07-17 14:00 (JST)', '2026-07-17T05:00:00.000Z'],
  ['2026-12-17 14:00 NST', '2026-12-17T17:30:00.000Z'],
  ['2pm EST yesterday', '2026-12-18T19:00:00.000Z'],
  ['2026-10-25 02:30 CEST', '2026-10-25T00:30:00.000Z'],
  ['2026-10-25 02:30 CET', '2026-10-25T01:30:00.000Z'],
  ['Thu Dec 17 2026 18:40:03 GMT+0100 (CET)', '2026-12-17T17:40:03.000Z'],
  ['1766000000', '2025-12-17T19:33:20.000Z'],
  ['@1766000000', '2025-12-17T19:33:20.000Z'],
  ['1766000000123', '2025-12-17T19:33:20.123Z'],
])('%s is %s', (text, iso) => {
  expect(readTime(text, berlin).toISOString()).toBe(iso);
});

test.each([
  ['01/02/2026 10:00', 'may mean 2026-01-02 or 2026-02-01: write the date like that'],
  ['18:40', 'is in the future: for the previous occurrence, write 2026-12-18T17:40Z'],
  ['sunday 14:00', 'is in the future: for the previous occurrence, write 2026-12-13T13:00Z'],
  ['2026-12-17', 'needs a time of day, such as "2026-12-17 14:00"'],
  ['yesterday', 'needs a time of day, such as "2026-12-18 14:00"'],
  [
    'yesterday 14:00 IST',
    'has the zone IST, which may be +05:30 (India), +02:00 (Israel) or +01:00 (Ireland): write which',
  ],
  [
    '2026-10-25 02:30',
    'occurs twice in Europe/Berlin, because clocks were put back: write 2026-10-25T00:30Z or 2026-10-25T01:30Z',
  ],
  [
    '2026-03-29 02:30',
    'does not exist in Europe/Berlin: clocks were put forward over it. Write the time in UTC',
  ],
  ['2026-12-17 18:40 Europe/Berlyn', 'has an unknown time zone, Europe/Berlyn'],
  ['Thu Dec 17 18:40:03 CST 2026', 'has the zone CST, which may be'],
  [
    '2026-07-17 14:00 PST',
    'has the zone PST (-08:00), but America/Los_Angeles is at -07:00 then: write 2026-07-17T14:00-07:00 or 2026-07-17T14:00-08:00',
  ],
  ['2026-07-17 14:00 CET', 'has the zone CET (+01:00), but Europe/Berlin is at +02:00 then'],
  ['2026-12-17 14:00 EDT', 'has the zone EDT (-04:00), but America/New_York is at -05:00 then'],
  ['2026-12-17 14:00 AEST', 'has the zone AEST (+10:00), but Australia/Sydney is at +11:00 then'],
  ['2026-03-29 02:30 CET', 'has the zone CET (+01:00), but'],
  ['2026-11-01 01:30 ET', 'occurs twice in America/New_York'],
  ['2026-03-08 02:30 PT', 'does not exist in America/Los_Angeles'],
  ['2026-12-17 14:00 AST', 'has the zone AST, which may be'],
  ['2026-12-17 14:00 VET', 'has the zone VET, whose offset is uncertain'],
  ['2026-12-17 14:00 +02:00 PST', 'has two time zones'],
  ['2026-12-17 14:00 UTC Europe/Berlin', 'has two time zones'],
  ['2026-12-17 25:40', 'must be a time such as'],
  ['2026-02-30 10:00', 'must be a time such as'],
  ['10:00-11:00', 'must be a time such as'],
  ['before lunch', 'must be a time such as'],
  ['1:30 ago', 'may mean 1h30m or 1m30s'],
  ['', 'must be a time such as'],
])('%j %s', (text, message) => {
  expect(() => readTime(text, berlin)).toThrow(message);
});

test.each([
  ['Asia/Shanghai', 'Thu Jan 15 22:00:00 CST 2026'],
  ['Asia/Shanghai', 'Thu Jan 15 10:00:00 PM CST 2026'],
  ['Asia/Shanghai', 'Thu 15 Jan 2026 10:00:00 PM CST'],
  ['America/Chicago', 'Thu Jan 15 08:00:00 CST 2026'],
  ['America/Chicago', 'Thu Jan 15 08:00:00 AM CST 2026'],
  ['America/Chicago', 'Jan 15 2026 08:00 CST'],
  ['America/Sao_Paulo', 'Thu Jan 15 11:00:00 AM -03 2026'],
  ['Asia/Kolkata', 'Thu Jan 15 19:30:00 IST 2026'],
  ['Asia/Manila', 'Thu Jan 15 22:00:00 PST 2026'],
])('in %s, the output of date, %s, is read in that zone', (zone, text) => {
  expect(readTime(text, { now, zone }).toISOString()).toBe('2026-01-15T14:00:00.000Z');
});

test.each([
  ['America/Phoenix', '2026-07-15 07:00 MST', 'America/Denver'],
  ['America/Mexico_City', '2026-07-15 08:00 CST', 'America/Chicago'],
  ['Australia/Brisbane', '2026-01-16 00:00 AEST', 'Australia/Sydney'],
])('in %s, which has no summer time, %s is read, but not in %s', (zone, text, other) => {
  expect(readTime(text, { now, zone }).toISOString()).toMatch(/-15T14:00:00/);
  expect(() => readTime(text, { now, zone: other })).toThrow('has the zone');
});

test('the previous occurrence of a time takes a change of the clocks into account', () => {
  const reader = { ...berlin, now: new Date('2026-10-25T09:00:00Z') };
  expect(() => readTime('18:40', reader)).toThrow('write 2026-10-24T16:40Z');
});

test('a reader without a default zone refuses times without a zone', () => {
  expect(readTime('2026-12-17 18:40 +01:00', { now }).toISOString()).toBe('2026-12-17T17:40:00.000Z');
  expect(readTime('10m ago', { now }).toISOString()).toBe('2026-12-19T10:50:00.000Z');
  expect(() => readTime('2026-12-17 18:40', { now })).toThrow(
    'has no time zone: write 2026-12-17T18:40Z for UTC, or an offset such as 2026-12-17T18:40+01:00',
  );
});

test.each([
  ['before lunch', 'Asia/Tokyo'],
  ['before lunch', undefined],
  ['today', 'UTC'],
  ['today', undefined],
])('every example in the refusal of "%s" is a recent time, also with its quotes (%s)', (text, zone) => {
  const reader = { now: new Date('2027-03-01T05:00:30Z'), zone };
  const examples = () => {
    try {
      return [readPastTime(text, reader).toISOString()];
    } catch (error) {
      return (error as Error).message.match(/"[^"]+"/g)!;
    }
  };
  for (const example of examples())
    expect(reader.now.getTime() - readPastTime(example, reader).getTime()).toSatisfy(
      (ageMs: number) => ageMs >= 0 && ageMs <= 120_000,
    );
});
