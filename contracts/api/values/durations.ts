import { numeral, readNumeral, tidy, UnclearText } from './unclear.ts';

const units = [
  { pattern: /^(?:s|secs?|seconds?)$/, seconds: 1 },
  { pattern: /^(?:m|mins?|minutes?)$/, seconds: 60 },
  { pattern: /^(?:h|hrs?|hours?)$/, seconds: 3_600 },
  { pattern: /^(?:d|days?)$/, seconds: 86_400 },
  { pattern: /^(?:w|wks?|weeks?)$/, seconds: 604_800 },
  { pattern: /^(?:y|yrs?|years?)$/, seconds: 31_536_000 },
] as const;

/** A longer time before now would not be a valid date. */
const longestYears = 1_000;

const expected = 'must be a number and a unit, such as 30m, 24h or 7d';
/** Sticky, so that each part is read once, directly after the one before it. */
const part = new RegExp(`(${numeral}) ?([a-z]+)\\.? ?,? ?(?:and )?`, 'gy');

/** `90s`, `1h30m`, `30 min`, `1.5 hours`, `2 days and 4 h`, `1:30:00`, `PT1H30M` → seconds. @throws UnclearText */
export function readDuration(text: string): number {
  const typed = tidy(text);
  refuseUnclear(typed);
  const clock = /^(\d{1,3}):([0-5]\d):([0-5]\d)$/.exec(typed);
  if (clock) return Number(clock[1]) * 3_600 + Number(clock[2]) * 60 + Number(clock[3]);
  // `1h30` lacks its last unit: after hours it can only be minutes.
  const given = fromIso(typed) ?? typed.toLowerCase().replace(/^(\d+\s*h\s*[0-5]\d)$/, '$1m');
  const parts = [...given.matchAll(part)];
  if (given === '' || parts.map(([read]) => read).join('') !== given) throw new UnclearText(expected);
  const seconds = parts.map(([, amount = '', name = '']) => {
    const unit = units.find(({ pattern }) => pattern.test(name));
    if (unit === undefined) throw new UnclearText(expected);
    return { unit, seconds: readNumeral(amount) * unit.seconds };
  });
  if (new Set(seconds.map(({ unit }) => unit)).size < seconds.length) throw new UnclearText(expected);
  const total = Math.round(seconds.reduce((sum, entry) => sum + entry.seconds, 0));
  if (total > longestYears * units[5].seconds) throw new UnclearText(`is longer than ${longestYears} years`);
  return total;
}

const secondsOf = { Seconds: 1, Minutes: 60, Hours: 3_600, Days: 86_400 } as const;
export type TimeUnit = keyof typeof secondsOf;

/** A duration as a whole number of this unit. @throws UnclearText */
export function readWhole(text: string, unit: TimeUnit): number {
  const amount = readDuration(text) / secondsOf[unit];
  if (Number.isInteger(amount)) return amount;
  const name = unit.toLowerCase();
  throw new UnclearText(`is ${Number(amount.toPrecision(4))} ${name}, and must be a whole number of ${name}`);
}

function refuseUnclear(text: string): void {
  if (/^\d+$/.test(text))
    throw new UnclearText(`has no unit: write ${text}s for seconds or ${text}m for minutes`);
  const [, minutes, rest] = /^(\d{1,3}):([0-5]\d)$/.exec(text) ?? [];
  if (minutes && rest) {
    throw new UnclearText(`may mean ${minutes}h${rest}m or ${minutes}m${rest}s: write one of them`);
  }
  const [, amount] = /^(\d+)\s*(?:M|mo|mon|months?)$/.exec(text) ?? [];
  if (amount) {
    const days = Number(amount) * 30;
    throw new UnclearText(`may mean ${amount} minutes or ${amount} months: write ${amount}m or ${days}d`);
  }
}

/** ISO 8601: `PT1H30M`, `P7D`. Its M is a month before the T and a minute after it; months have no fixed length. */
function fromIso(text: string): string | undefined {
  const [, days = '', time = ''] = /^P((?:\d+[YWD])*)(?:T((?:\d+[HMS])+))?$/.exec(text) ?? [];
  return days + time === '' ? undefined : (days + time).toLowerCase();
}

/** Formats seconds: `1 h 30 min`, `7 d`. */
export function describeDuration(seconds: number): string {
  const words: string[] = [];
  let rest = seconds;
  for (const [name, length] of [
    ['d', 86_400],
    ['h', 3_600],
    ['min', 60],
    ['s', 1],
  ] as const) {
    const amount = Math.floor(rest / length);
    if (amount > 0) words.push(`${amount} ${name}`);
    rest -= amount * length;
  }
  return words.join(' ') || '0 s';
}
