import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { describeDuration, readDuration } from '../../../contracts/api/values/durations.ts';
import { readSize } from '../../../contracts/api/values/sizes.ts';
import { readTime } from '../../../contracts/api/values/times.ts';
import { longestText, UnclearText } from '../../../contracts/api/values/unclear.ts';
import { readWindow } from '../../../contracts/api/values/windows.ts';

const options = { numRuns: 200 };
const now = new Date('2026-12-17T18:40:00Z');
const week = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const two = (value) => String(value).padStart(2, '0');
const space = fc.constantFrom(' ', '  ', '\t', '\u00a0', '\r\n');
const upTo = (max, min = 0) => fc.integer({ min, max });

const parsers = {
  duration: [readDuration, (seconds) => Number.isFinite(seconds) && seconds >= 0],
  size: [(text) => readSize(text, 'MiB'), (size) => Number.isSafeInteger(size) && size >= 0],
  time: [(text) => readTime(text, { now, zone: 'Europe/Berlin' }), (date) => !Number.isNaN(date.getTime())],
  window: [
    readWindow,
    ({ days, start, minutes }) =>
      days.length > 0 && /^([01]\d|2[0-3]):[0-5]\d$/.test(start) && Number.isFinite(minutes),
  ],
};

const words =
  '0 1 7 24 30 60 1.5 1,5 99999999999999999999 h m s d y min hours and ago , - : . T P Z + GiB k sat mon daily am pm UTC yesterday 2026-12-17 03:30 Europe/Berlin';
/** Texts that come close to what the parsers accept. */
const nearly = fc
  .array(fc.oneof(fc.constantFrom(...words.split(' ')), fc.constant(' ')), { maxLength: 8 })
  .map((parts) => parts.join(''));

describe.each(Object.entries(parsers))('a %s', (_name, [read, isValid]) => {
  const outcome = (text) => {
    try {
      return { value: read(text) };
    } catch (error) {
      if (error instanceof UnclearText) return { refusal: error.message };
      throw error;
    }
  };

  test('is read as a valid value or refused with a short message', () => {
    const check = (text) => {
      const { value, refusal } = outcome(text);
      expect(refusal === undefined ? isValid(value) : refusal.length < 2 * longestText).toBe(true);
    };
    fc.assert(fc.property(fc.oneof(nearly, fc.string({ unit: 'binary' })), check), {
      ...options,
      numRuns: 3_000,
    });
  });

  test('means the same with any white space', () => {
    const check = (text, gap) =>
      void expect(outcome(`${gap}${text.replaceAll(' ', gap)}${gap}`)).toEqual(outcome(text));
    fc.assert(fc.property(nearly, space, check), options);
  });

  // A parser that backtracks needs years for these, so the test ends only if none does.
  test('that repeats a part and ends wrongly is refused, at the longest length and beyond', () => {
    const check = (part, length) =>
      void expect(outcome(`${part.repeat(length).slice(0, length - 1)}§`).refusal).toBeDefined();
    const parts = fc.oneof(fc.constantFrom('1h ', '1 ', '1', 'sat,', '1:', '1h,'), nearly.filter(Boolean));
    fc.assert(fc.property(parts, fc.constantFrom(longestText, 60_000), check), options);
  });
});

test('a duration is the sum of its parts, and its description reads back', () => {
  const check = (days, hours, minutes, seconds, gap) => {
    const total = ((days * 24 + hours) * 60 + minutes) * 60 + seconds;
    expect(readDuration([`${days}d`, `${hours}h`, `${minutes}m`, `${seconds}s`].join(gap))).toBe(total);
    expect(readDuration(`P${days}DT${hours}H${minutes}M${seconds}S`)).toBe(total);
    expect(readDuration(describeDuration(total))).toBe(total);
  };
  const gaps = fc.constantFrom('', ' ', ', ', ' and ');
  fc.assert(fc.property(upTo(400), upTo(23), upTo(59), upTo(59), gaps, check), options);
});

test('a size is the same in every unit', () => {
  const check = (gib) => {
    const texts = [`${gib}GiB`, `${gib} gb`, `${gib * 1024}MiB`, `${gib * 1024}`, `${gib * 1024 ** 3}`];
    expect(texts.map((text) => readSize(text, 'MiB'))).toEqual(texts.map(() => gib * 1024));
  };
  fc.assert(fc.property(upTo(900, 1), check), options);
});

test('a time is the same with every offset, as seconds since 1970 and as an age', () => {
  const check = (age, offset) => {
    const at = now.getTime() - age * 1_000;
    const local = new Date(at + offset * 900_000).toISOString().slice(0, 19);
    const zone = `${offset < 0 ? '-' : '+'}${two(Math.floor(Math.abs(offset) / 4))}:${two((Math.abs(offset) % 4) * 15)}`;
    const texts = [`${local}${zone}`, `${local.replace('T', ' ')} ${zone}`, `${at / 1_000}`, `${age}s ago`];
    expect(texts.map((text) => readTime(text, { now }).getTime())).toEqual(texts.map(() => at));
  };
  fc.assert(fc.property(upTo(400 * 86_400), fc.oneof(upTo(56), upTo(-4, -48)), check), options);
  expect(() => readTime('2026-12-17T18:25:00-00:15', { now })).toThrow('an offset that no time zone has');
});

test('a window is the same with a length and with an end', () => {
  const clock = (minute) => `${two(Math.floor(minute / 60) % 24)}:${two(minute % 60)}`;
  const check = (days, minute, minutes) => {
    const window = { days, start: clock(minute), minutes };
    expect(readWindow(`${days} ${clock(minute)} ${minutes}m`)).toEqual(window);
    expect(readWindow(`${days} ${clock(minute)}-${clock(minute + minutes)}`.toUpperCase())).toEqual(window);
  };
  fc.assert(fc.property(fc.subarray(week, { minLength: 1 }), upTo(1_439), upTo(1_439, 1), check), options);
});
