/** Formats milliseconds: `850 ms`, `2.4 s`, `3 min 20 s`, `2 h 5 min`, `3 d`. */
export function shortTime(ms: number): string {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  const seconds = ms / 1000;
  if (seconds < 60) return `${seconds.toFixed(1)} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return withRest(minutes, 'min', Math.floor(seconds % 60), 's');
  const hours = Math.floor(minutes / 60);
  if (hours < 48) return withRest(hours, 'h', minutes % 60, 'min');
  return `${Math.floor(hours / 24)} d`;
}

const withRest = (amount: number, unit: string, rest: number, restUnit: string): string =>
  rest === 0 ? `${amount} ${unit}` : `${amount} ${unit} ${rest} ${restUnit}`;

/** `3 min 20 s ago`, `in 2 h`, `now`. */
export function relativeTime(iso: string, now: Date | number): string {
  const ms = Number(now) - Date.parse(iso);
  if (Math.abs(ms) < 1000) return 'now';
  return ms > 0 ? `${coarse(ms)} ago` : `in ${coarse(-ms)}`;
}

/** One unit is enough for an age. */
const coarse = (ms: number): string =>
  shortTime(ms)
    .replace(/\.\d+ s$/, ' s')
    .replace(/^(\d+ \w+) .*$/, '$1');

/** Rewrites the ISO times in a message, except for the value of an option in a command. */
export const withReadableTimes = (message: string, show: (iso: string) => string): string =>
  message.replaceAll(/(?<!--[a-z]+ )\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, (iso) => show(iso));
