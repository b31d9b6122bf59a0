import { instantsOf } from '../../contracts/api/values/time-zones.ts';

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const two = (value: number): string => String(value).padStart(2, '0');

/** The IANA name of the zone in which the page shows times. */
export const browserZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** `UTC`, `UTC+2` or `UTC-3:30`. */
function zoneAt(at: Date): string {
  const east = -at.getTimezoneOffset();
  if (east === 0) return 'UTC';
  const minutes = Math.abs(east) % 60;
  return `UTC${east > 0 ? '+' : '-'}${Math.floor(Math.abs(east) / 60)}${minutes === 0 ? '' : `:${two(minutes)}`}`;
}

/** Local time with its zone. */
export const clock = (at: string | number, now: number): string =>
  `${localTime(at, now)} ${zoneAt(new Date(at))}`;

/** Local time, with the date if it is not today. */
export function localTime(at: string | number, now: number): string {
  const [then, today] = [new Date(at), new Date(now)];
  const time = `${two(then.getHours())}:${two(then.getMinutes())}:${two(then.getSeconds())}`;
  if (then.toDateString() === today.toDateString()) return time;
  const day = `${then.getDate()} ${months[then.getMonth()]}`;
  return then.getFullYear() === today.getFullYear()
    ? `${day} ${time}`
    : `${day} ${then.getFullYear()} ${time}`;
}

/** The instant that the value of a `datetime-local` input stands for, or why there is not just one. */
export function pickedTime(value: string): [at: number | undefined, problem: string] {
  const wall = Date.parse(`${value}Z`);
  if (Number.isNaN(wall)) return [undefined, ''];
  const zone = { name: browserZone(), offsetAt: (at: number) => -new Date(at).getTimezoneOffset() };
  const [only, other] = instantsOf(wall, zone);
  if (only === undefined) return [undefined, 'This time does not exist, because clocks were put forward.'];
  if (other === undefined) return [only, ''];
  return [undefined, 'This time occurs twice, because clocks were put back. Choose it with the slider.'];
}

/** An axis label in local time. It shows seconds if ticks are less than a minute apart, and the date at midnight. */
export function axisLabel(at: number, stepMs: number): string {
  const then = new Date(at);
  const time = `${two(then.getHours())}:${two(then.getMinutes())}`;
  if (stepMs < 60_000) return `${time}:${two(then.getSeconds())}`;
  return time === '00:00' ? `${then.getDate()} ${months[then.getMonth()]}` : time;
}

export function bytes(count: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB'];
  const step = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, count)) / 10));
  const amount = count / 1024 ** step;
  return `${amount >= 100 || step === 0 ? Math.round(amount) : amount.toFixed(1)} ${units[step]}`;
}

export const plural = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
