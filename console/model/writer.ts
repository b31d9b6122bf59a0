import { shortTime } from '../../client/text/spans.ts';
import type { Gap, WriterSlice, WriterStatus } from './wire.ts';

/** Chart data for the last `seconds`: writes per second, and median and maximum latency in ms. */
export function windowOf(slices: readonly WriterSlice[], now: number, seconds: number) {
  const times = [now / 1_000 - seconds];
  const [writes, medians, slowest] = [[null], [null], [null]] as [Values, Values, Values];
  for (const [index, slice] of slices.entries()) {
    const before = slices[index - 1]?.at ?? slice.at - 250;
    times.push(slice.at / 1_000);
    writes.push((slice.writes * 1_000) / Math.max(50, slice.at - before));
    // Without an acknowledged write there is no duration to show.
    medians.push(slice.writes === 0 ? null : slice.medianMs);
    slowest.push(slice.writes === 0 ? null : slice.slowestMs);
  }
  times.push(Math.max(now / 1_000, times.at(-1)!) + 0.001);
  for (const values of [writes, medians, slowest]) values.push(null);
  return { writes: [times, writes], latency: [times, medians, slowest] } as const;
}

type Values = (number | null)[];

export const gapLines = (gaps: readonly Gap[]) =>
  gaps.map(({ from, ms }) => ({ from: from / 1_000, to: (from + ms) / 1_000, label: shortTime(ms) }));

export const medianOf = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;

/** A text summary of the chart. */
export function summarizeWrites({ acknowledged, lost, gaps }: WriterStatus): string {
  const open = gaps.find(({ isOpen }) => isOpen);
  const longest = Math.max(0, ...gaps.map(({ ms }) => ms));
  return [
    `${acknowledged.toLocaleString('en')} acknowledged`,
    open
      ? `no writes for ${shortTime(open.ms)}`
      : gaps.length === 0
        ? 'no gaps'
        : `${gaps.length === 1 ? '1 gap' : `${gaps.length} gaps`}, longest ${shortTime(longest)}`,
    ...(lost > 0 ? [`${lost} failed`] : []),
  ].join(' · ');
}

export function summarizeLatency(slices: readonly WriterSlice[]): string {
  const some = slices.filter(({ writes }) => writes > 0);
  const [median, slowest] = [
    medianOf(some.map(({ medianMs }) => medianMs)),
    Math.max(0, ...some.map((slice) => slice.slowestMs)),
  ];
  return `median ${shortTime(median)}, max ${shortTime(slowest)}`;
}
