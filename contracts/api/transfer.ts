import { describeBytes } from './amounts.ts';

const seconds = (ms: number): string => `${Math.max(0, ms / 1_000).toFixed(1)} s`;

/** Progress of an upload or download: `120.0 MiB of 340.0 MiB, 40.0 MiB/s, 5.5 s left` */
export function describeTransfer(bytes: number, total: number | undefined, tookMs: number): string {
  const rate = tookMs > 0 ? (bytes / tookMs) * 1_000 : 0;
  const parts = [
    total === undefined ? describeBytes(bytes) : `${describeBytes(bytes)} of ${describeBytes(total)}`,
  ];
  if (rate > 0) parts.push(`${describeBytes(rate)}/s`);
  if (rate > 0 && total !== undefined) parts.push(`${seconds(((total - bytes) / rate) * 1_000)} left`);
  return parts.join(', ');
}
