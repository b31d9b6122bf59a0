import { casual, GB, type ParsedResult } from 'chrono-node/en';
import { dayMs, minuteMs } from '../../lib/time-units.ts';
import { readDuration } from './durations.ts';
import { atOffset, inZone, namedZone, wallText, type Zone } from './time-zones.ts';
import { tidy, UnclearText } from './unclear.ts';
import { isAbbreviation, readAbbreviation } from './zone-abbreviations.ts';

export interface Reader {
  readonly now: Date;
  /** The zone that a time without one is in, or its IANA name. @default none: such a time is refused */
  readonly zone?: Zone | string | undefined;
  /** A day without a time means its beginning, as for the limit of a period. @default it is refused */
  readonly takesDays?: boolean;
}

/** A minute ago. An example must be accepted, so it is neither in the future nor older than the backups. */
const recently = (now: Date): number => Math.floor(now.getTime() / minuteMs - 1) * minuteMs;

/** The instant as it would be typed in the zone. */
function example(at: number, zone: Zone | undefined): string {
  const wall = zone && at + zone.offsetAt(at) * minuteMs;
  return wall ? `"${wallText(wall).replace('T', ' ')}"` : `"${wallText(at)}Z"`;
}

const notATime = (now: Date, zone: Zone | undefined): UnclearText =>
  new UnclearText(`must be a time such as "1m ago" or ${example(recently(now), zone)}`);

/**
 * A moment as people type it: `2026-12-17 18:40`, `18:40`, `10m ago`, `yesterday 14:00`, with a zone (`CET`, `+01:00`, `Europe/Berlin`)
 * or without, or seconds since 1970.
 * @throws UnclearText if it is invalid or ambiguous
 */
export function readTime(text: string, { now, zone: given, takesDays }: Reader): Date {
  const typed = tidy(text);
  const epoch = readEpoch(typed);
  if (epoch) return epoch;
  const [, ago] = /^(\d.*?)\s*ago$/i.exec(typed) ?? /^-\s*(\d.*)$/.exec(typed) ?? [];
  if (ago) return new Date(now.getTime() - readDuration(ago) * 1_000);
  const extended = withoutToolForms(typed)
    // An offset that stands apart would be taken for the end of a time span.
    .replace(/^(\d{4}-\d\d-\d\d)[ T]([\d:.]+)\s*([+-]\d\d):?(\d\d)$/, '$1T$2$3:$4');
  // chrono-node drops the sign of such an offset.
  if (/:\d\d(?:\.\d+)? ?-00:?(?!00)\d\d$/.test(extended))
    throw new UnclearText('has an offset that no time zone has');
  const readers = typeof given === 'string' ? namedZone(given) : given;
  const { rest, zone = readers, abbreviated } = splitZone(extended, readers);
  const result = parse(rest, now, zone);
  if (!takesDays && !result.start.isCertain('hour')) {
    const afternoon = Date.parse(`${dateOf(result)}T14:00Z`);
    const at = Math.min(recently(now), atOffset(afternoon, zone?.offsetAt(afternoon) ?? 0));
    throw new UnclearText(`needs a time of day, such as ${example(at, zone)}`);
  }
  const offset = result.start.isCertain('timezoneOffset') ? result.start.get('timezoneOffset') : null;
  if (offset === null) {
    abbreviated?.checkSeason(wallOf(result));
    return resolve(result, now, zone);
  }
  if (rest !== extended && zone?.offsetAt(result.date().getTime()) !== offset)
    throw new UnclearText('has two time zones that differ: write one of them');
  checkAge(result, now);
  return resolve(result, now, { name: 'the given offset', offsetAt: () => offset });
}

/** Separates a zone's name or abbreviation from the rest. An offset stays in the text, and so do UTC and GMT. */
function splitZone(text: string, readers: Zone | undefined) {
  const [, rest, name] = /^(.*\S)\s+([A-Z][A-Za-z]+\/[A-Za-z_/+-]+)$/.exec(text) ?? [];
  const named = namedZone(name);
  if (name && !named) throw new UnclearText(`has an unknown time zone, ${name}`);
  const [found, other] = [...(rest ?? text).matchAll(/,? ?\(?(?<![a-z])([a-z]{2,4})(?![a-z])\)?/gi)].filter(
    ([, word]) => isZoneWord(word!),
  );
  if (found === undefined) return { rest: rest ?? text, zone: named };
  if (other ?? named) throw new UnclearText('has two time zones: write one of them');
  const abbreviated = readAbbreviation(found[1]!, readers?.name);
  const joined = text.slice(0, found.index) + text.slice(found.index + found[0].length);
  return { rest: joined.trim(), zone: abbreviated.zone, abbreviated };
}

/** chrono-node knows more abbreviations than we do, but has outdated offsets for some, so it must not read any. */
function isZoneWord(word: string): boolean {
  if (/^(UTC|GMT|now)$/i.test(word)) return false;
  const [probe] = casual.parse(`2026-01-01 12:00 ${word.toUpperCase()}`);
  return isAbbreviation(word) || probe?.start.isCertain('timezoneOffset') === true;
}

/** chrono-node subtracts an age in words, such as `two hours ago`, on this process's clock, which may have changed. */
function checkAge(result: ParsedResult, now: Date): void {
  if (!result.tags().has('result/relativeDateAndTime')) return;
  const earlier = new Date(result.date().getTime() - 2 * 3_600_000);
  if (earlier.getTimezoneOffset() === now.getTimezoneOffset()) return;
  throw new UnclearText('may span a change of the clocks: write an age such as "2h ago"');
}

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

const in24Hours = (clock: string): string =>
  clock.replace(
    /^(\d+)(\S+) ([AP])M$/,
    (_, hour, rest, half) => `${two((Number(hour) % 12) + (half === 'P' ? 12 : 0))}${rest}`,
  );

/** Rewrites the forms that programs print and chrono-node cannot read. A zone ends up last. */
const withoutToolForms = (text: string): string =>
  text
    // `20261217T184003Z`, the basic form of ISO 8601.
    .replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(?=Z?$)/, '$1-$2-$3T$4:$5:$6')
    // `Thu Dec 17 18:40:03 CET 2026`, from `date`.
    .replace(
      new RegExp(
        `^[A-Z][a-z]{2} (${months.join('|')}) (\\d\\d?) ([\\d:]+(?: [AP]M)?) ([A-Z]+|[+-]\\d+) (\\d{4})$`,
      ),
      (_, month, day, clock, zone, year) =>
        `${year}-${two(months.indexOf(month) + 1)}-${two(Number(day))} ${in24Hours(clock)} ${zone}`,
    )
    // Microseconds and nanoseconds, also after a comma. A Date has milliseconds.
    .replace(/(:\d\d:\d\d)[.,](\d{1,3})\d*/, '$1.$2')
    // `+0800 CST`, from Go.
    .replace(/( [+-]\d{4}) (?:[A-Z]{3,5}|[+-]\d+)$/, '$1')
    // `-05`, from PostgreSQL.
    .replace(/^(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:[\d.]+ ?[+-]\d\d)$/, '$1:00');

const age = /^(?:\d+(?:\.\d+)?\s*(?:[smhdw]|(?:sec|second|min|minute|hr|hour|day|week)s?)\s*)+$/i;

/** A moment in the past. It may also be an age, such as `2h`. @throws UnclearText */
export function readPastTime(text: string, reader: Reader): Date {
  const typed = tidy(text);
  return readTime(age.test(typed) ? `${typed} ago` : withLongAge(typed), reader);
}

const withLongAge = (text: string): string =>
  text
    .replace(/^\s*(\d{1,3}) ?(?:y|years?)\s*$/i, '$1 years ago')
    .replace(
      /^\s*(\d{1,3}) ?(?:mo|months?)(?: ago)?\s*$/i,
      (_, months) => `${Math.ceil(months * 30.5)} days ago`,
    );

function readEpoch(text: string): Date | undefined {
  const [, seconds] = /^@?(\d{10})(?:\.\d+)?$/.exec(text) ?? [];
  if (seconds) return new Date(Number(text.replace('@', '')) * 1_000);
  const [, ms] = /^@?(\d{13})$/.exec(text) ?? [];
  return ms ? new Date(Number(ms)) : undefined;
}

/** One date and time, and all of the text. */
function parse(text: string, now: Date, zone: Zone | undefined): ParsedResult {
  const reference = { instant: now, timezone: zone?.offsetAt(now.getTime()) ?? 0 };
  const [american, british] = [casual, GB].map((reader) => {
    const [result, ...others] = reader.parse(text, reference);
    const isAll = result?.text.length === text.length && result.end == null && others.length === 0;
    return isAll ? result : undefined;
  });
  const result = american ?? british;
  if (!result || Number.isNaN(wallOf(result))) throw notATime(now, zone);
  if (american && british && dateOf(american) !== dateOf(british)) {
    throw new UnclearText(`may mean ${dateOf(american)} or ${dateOf(british)}: write the date like that`);
  }
  return result;
}

const two = (number: number): string => String(number).padStart(2, '0');

function dateOf({ start }: ParsedResult): string {
  return `${start.get('year')}-${two(start.get('month')!)}-${two(start.get('day')!)}`;
}

/** The date and time on the clock, as if they were UTC. */
function wallOf(result: ParsedResult): number {
  const { start } = result;
  const [hour, minute, second, ms] = (['hour', 'minute', 'second', 'millisecond'] as const).map((part) =>
    start.isCertain(part) ? start.get(part)! : 0,
  );
  return new Date(`${dateOf(result)}T00:00:00Z`).setUTCHours(hour!, minute, second, ms);
}

function resolve(result: ParsedResult, now: Date, zone: Zone | undefined): Date {
  const { start } = result;
  const wall = wallOf(result);
  const at = inZone(wall, zone);
  if (at <= now.getTime() || start.isCertain('day')) return new Date(at);
  // Only the day was left open: today or yesterday, this week's or last week's.
  const before = inZone(wall - (start.isCertain('weekday') ? 7 : 1) * dayMs, zone);
  throw new UnclearText(`is in the future: for the previous occurrence, write ${wallText(before)}Z`);
}
