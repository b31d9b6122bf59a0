import { describeDuration, readDuration } from './durations.ts';
import { tidy, UnclearText } from './unclear.ts';

const week = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
const names = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
type Day = (typeof week)[number];

/** A maintenance window as the API has it, UTC. */
export interface ReadWindow {
  readonly days: readonly Day[];
  /** `03:30`. */
  readonly start: string;
  readonly minutes: number;
}

const expected = 'must be days, a UTC time and a length, such as "sat,sun 03:30 2h" or "daily 03:30-05:30"';
const dayMinutes = 1_440;

/**
 * `sat,sun 03:30 2h`, `Sat,Sun 3:30-5:30`, `daily 03:30 2h`, `mon-fri 1am-3am`, and the form of RDS, `sun:05:00-sun:06:00`.
 * @throws UnclearText
 */
export function readWindow(text: string): ReadWindow {
  const typed = tidy(text)
    .toLowerCase()
    .replace(/\s*\b(?:utc|gmt)$/, '');
  const rds = /^([a-z]{3}):(\d\d:\d\d)-([a-z]{3}):(\d\d:\d\d)$/.exec(typed);
  if (rds) {
    const [, from = '', start = '', until = '', end = ''] = rds;
    const days = (dayOf(until) - dayOf(from) + 7) % 7;
    const minutes = days * dayMinutes + minuteOf(end).minute - minuteOf(start).minute;
    return {
      days: [week[dayOf(from)]!],
      start: clock(minuteOf(start).minute),
      minutes: (minutes + 7 * dayMinutes) % (7 * dayMinutes),
    };
  }
  const [, days = '', times = ''] = /^([^\d]*)(.*)$/.exec(typed) ?? [];
  if (times === '') throw new UnclearText(expected);
  const { start, minutes } = readTimes(times);
  return { days: readDays(days), start, minutes };
}

function readDays(text: string): Day[] {
  const words = text
    .replace(/\s*(?:-|–|\.\.|\bto\b|\bthrough\b)\s*/g, '-')
    .split(/[\s,;&+]+/)
    .filter((word) => word !== '' && !/^(?:and|at|on|from|every|each)$/.test(word));
  if (words.length === 0)
    throw new UnclearText('does not say on which days: begin with "daily" or with days such as "sat,sun"');
  const days = words.flatMap((word): Day[] => {
    if (/^(?:daily|day|everyday|all|always)$/.test(word)) return [...week];
    if (/^(?:weekdays?|workdays?)$/.test(word)) return week.slice(0, 5);
    if (/^weekends?$/.test(word)) return week.slice(5);
    const [from = '', until] = word.split('-');
    const first = dayOf(from);
    if (until === undefined) return [week[first]!];
    const count = ((dayOf(until) - first + 7) % 7) + 1;
    return Array.from({ length: count }, (_, index) => week[(first + index) % 7]!);
  });
  const twice = days.find((day, index) => days.indexOf(day) !== index);
  if (twice) throw new UnclearText(`names ${twice} twice`);
  return days;
}

function dayOf(word: string): number {
  const name = word.replace(/(?<=day)s$|\.$/, '');
  const index = name.length < 2 ? -1 : names.findIndex((day) => day.startsWith(name));
  if (index < 0) throw new UnclearText(expected);
  return index;
}

function readTimes(text: string): Pick<ReadWindow, 'start' | 'minutes'> {
  const time = '(\\d{1,2}(?::\\d\\d)?)\\s*([ap]m)?';
  const range = new RegExp(`^${time}\\s*(?:-|–|to|until)\\s*${time}$`).exec(text);
  if (range) {
    const [, from = '', fromHalf, until = '', untilHalf] = range;
    if (fromHalf === undefined && untilHalf !== undefined && minuteOf(from).hour < 12) {
      throw new UnclearText(`may begin at ${from} am or at ${from} pm: write which`);
    }
    const [start, end] = [minuteOf(from, fromHalf).minute, minuteOf(until, untilHalf).minute];
    if (start === end)
      throw new UnclearText('may last no time or a whole day: give its length, such as "daily 03:30 24h"');
    return { start: clock(start), minutes: (end - start + dayMinutes) % dayMinutes };
  }
  const [, start, half, length] =
    new RegExp(`^${time}(?:\\s*\\+|\\s)\\s*(?:for\\s+)?\\(?(\\d[^)]*)\\)?$`).exec(text) ?? [];
  if (start === undefined || length === undefined) throw new UnclearText(mentionsZone(text) ?? expected);
  return { start: clock(minuteOf(start, half).minute), minutes: Math.round(readDuration(length) / 60) };
}

/** Of a text that ends like `05:30 cet` or `05:30+01:00`. */
const mentionsZone = (text: string): string | undefined =>
  /\d\s*(?:[a-z]{3,4}|[a-z]+\/[a-z_]+|[+-]\d\d:?\d\d)$/.test(text) &&
  /:\d\d/.test(text) &&
  !/\d\s*(?:min|mins|hour|day)$/.test(text)
    ? 'has a time zone, and windows are in UTC: write the time in UTC'
    : undefined;

function minuteOf(text: string, half?: string): { hour: number; minute: number } {
  const [hours = 0, minutes = 0] = text.split(':').map(Number);
  const hour = half === undefined ? hours : (hours % 12) + (half === 'pm' ? 12 : 0);
  const isTime =
    minutes < 60 && (half === undefined ? hours * 60 + minutes <= dayMinutes : hours >= 1 && hours <= 12);
  if (!isTime) throw new UnclearText(expected);
  return { hour, minute: hour * 60 + minutes };
}

const clock = (minute: number): string => {
  const [hours, minutes] = [Math.floor(minute / 60) % 24, minute % 60];
  return `${String(hours).padStart(2, '0')}:${String(minutes).padStart(2, '0')}`;
};

/** `sat, sun from 03:30 to 05:30 UTC (2 h)`. */
export function describeWindow({ days, start, minutes }: ReadWindow): string {
  const end = clock(minuteOf(start).minute + minutes);
  const when = days.length === 7 ? 'every day' : days.join(', ');
  return `${when} from ${start} to ${end} UTC (${describeDuration(minutes * 60)})`;
}
