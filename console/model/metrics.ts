import { shortTime } from '../../client/text/spans.ts';
import type { Series } from './wire.ts';

export type Aligned = [number[], ...(number | null)[][]];

/** Aligns series on a common time axis, as uPlot requires. Missing values are null. */
export function aligned(series: readonly Series[]): Aligned {
  const times = [...new Set(series.flatMap((each) => each.times))].sort((a, b) => a - b);
  return [
    times,
    ...series.map((each) => {
      const values = new Map(each.times.map((at, index) => [at, each.values[index] ?? null]));
      return times.map((at) => values.get(at) ?? null);
    }),
  ];
}

/** In seconds. */
export type Period = readonly [from: number, to: number];

/** Cuts or extends the time axis to exactly this period, so that all charts of a page have the same axis. */
export function spanning([times, ...lines]: Aligned, [from, to]: Period): Aligned {
  const isInside = (_: unknown, index: number) => times[index]! > from && times[index]! < to;
  return [
    [from, ...times.filter(isInside), to],
    ...lines.map((line) => [null, ...line.filter(isInside), null]),
  ];
}

const doubling = (first: number, length: number): number[] =>
  Array.from({ length }, (_, n) => first * 2 ** n);

/** Distances between ticks that are round in the unit shown. A decimal step of 10⁹ bytes would read "954 MiB". */
export const tickSteps = {
  bytes: doubling(1, 41),
  seconds: [1, 2, 5, 10, 20, 60, 120, 300, 600, 1_200, 3_600, 7_200, ...doubling(21_600, 12)],
};

export const percent = (value: number): string => `${Math.round(value)} %`;
export const seconds = (value: number): string => shortTime(value * 1_000);

/** The latest and the highest value, as text. */
export function latest(series: Series | undefined, format: (value: number) => string): string {
  const last = series?.values.at(-1);
  if (series === undefined || last === undefined) return 'no data';
  return `latest ${format(last)}, peak ${format(Math.max(...series.values))}`;
}

export const rate = (value: number): string =>
  `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)}/s`;

/** `WriteMargin` is negative during an outage, and 1 for a healthy single member, which tolerates no failure. */
export function toleranceChart(margin: Series, members: number | undefined) {
  const { times } = margin;
  const values = margin.values.map((value) => (members === 1 ? 0 : Math.max(0, value)));
  const gaps: { from: number; to: number; label: string }[] = [];
  for (const [n, from] of times.entries()) {
    if (margin.values[n]! >= 0) continue;
    const to = times[n + 1] ?? from + 60;
    if (gaps.at(-1)?.to === from) gaps.at(-1)!.to = to;
    else gaps.push({ from, to, label: 'Outage' });
  }
  const last = margin.values.at(-1);
  const summary =
    last === undefined ? 'no data' : last < 0 ? 'not accepting writes' : `latest ${values.at(-1)}`;
  return { summary, data: aligned([{ ...margin, values }]), gaps };
}
