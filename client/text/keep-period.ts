import { readDuration } from '../../contracts/api/values/durations.ts';
import { UnclearText } from '../../contracts/api/values/unclear.ts';

const daySeconds = 86_400;

/**
 * For how many seconds to keep a snapshot. The result is never too short: a month has 31 days, years include their leap days,
 * and a date includes the whole day (UTC).
 * @throws UnclearText
 */
export function readKeepPeriod(text: string, now: Date): number {
  const typed = text.trim();
  const until = (endMs: number) => Math.ceil((endMs - now.getTime()) / 1_000);
  const [, months] = /^(\d{1,3}) ?(?:mos?|months?)$/i.exec(typed) ?? [];
  if (months !== undefined) return Number(months) * 31 * daySeconds;
  const [, years] = /^(\d{1,3}) ?(?:y|yrs?|years?)$/i.exec(typed) ?? [];
  if (years !== undefined) return until(new Date(now).setUTCFullYear(now.getUTCFullYear() + Number(years)));
  if (!/^\d{4}-\d\d-\d\d$/.test(typed)) return readDuration(text);
  const day = new Date(typed);
  if (day.toJSON()?.slice(0, 10) !== typed) throw new UnclearText('is not a valid date');
  if (day <= now) throw new UnclearText('must be a date after today');
  return until(day.getTime()) + daySeconds;
}
