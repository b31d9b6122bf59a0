import { expect, test } from 'vitest';
import { describeWindow, readWindow } from '../../../contracts/api/values/windows.ts';

const everyDay = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

test.each([
  ['sat,sun 03:30 2h', ['sat', 'sun'], '03:30', 120],
  ['Sat,Sun 3:30-5:30', ['sat', 'sun'], '03:30', 120],
  ['Saturday and Sunday, 3:30 to 5:30', ['sat', 'sun'], '03:30', 120],
  ['daily 03:30 2h', everyDay, '03:30', 120],
  ['every day at 03:30 for 90 min', everyDay, '03:30', 90],
  ['weekdays 1am-3am', ['mon', 'tue', 'wed', 'thu', 'fri'], '01:00', 120],
  ['mon-fri 01:00 2h', ['mon', 'tue', 'wed', 'thu', 'fri'], '01:00', 120],
  ['fri - mon 01:00 2h', ['fri', 'sat', 'sun', 'mon'], '01:00', 120],
  ['weekend 23:00-01:30 UTC', ['sat', 'sun'], '23:00', 150],
  ['sun 22:00-24:00', ['sun'], '22:00', 120],
  ['sun:05:00-sun:06:00', ['sun'], '05:00', 60],
  ['Sun:23:30-Mon:00:30', ['sun'], '23:30', 60],
  ['sun 3:30 (2h)', ['sun'], '03:30', 120],
])('%s', (text, days, start, minutes) => {
  expect(readWindow(text)).toEqual({ days, start, minutes });
});

test.each([
  ['3:30-5:30', 'does not say on which days: begin with "daily" or with days such as "sat,sun"'],
  ['sat 3:30-5:30 pm', 'may begin at 3:30 am or at 3:30 pm: write which'],
  ['sat 03:30-03:30', 'may last no time or a whole day: give its length, such as "daily 03:30 24h"'],
  ['sat,sat 03:30 2h', 'names sat twice'],
  ['sat 03:30', 'must be days, a UTC time and a length'],
  ['sat 03:30 2', 'has no unit: write 2s for seconds or 2m for minutes'],
  ['sat 03:30-05:30 CET', 'has a time zone, and windows are in UTC: write the time in UTC'],
  ['sat 03:30-05:30 Europe/Berlin', 'has a time zone, and windows are in UTC: write the time in UTC'],
  ['sat 25:00 2h', 'must be days, a UTC time and a length'],
  ['someday 03:30 2h', 'must be days, a UTC time and a length'],
  ['never', 'must be days, a UTC time and a length'],
])('%s %s', (text, message) => {
  expect(() => readWindow(text)).toThrow(message);
});

test('a window is formatted with its end', () => {
  expect(['sat,sun 23:30 2h', 'daily 03:30 90m'].map((text) => describeWindow(readWindow(text)))).toEqual([
    'sat, sun from 23:30 to 01:30 UTC (2 h)',
    'every day from 03:30 to 05:00 UTC (1 h 30 min)',
  ]);
});
