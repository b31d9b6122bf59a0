import { secondsRange } from './write-gaps.ts';

const faultLabels = {
  disk: 'Each sync takes 150 ms',
  stall: 'Each sync takes 3 s, for 20 s of every 40 s',
  processor: 'etcd is frozen for 400 of every 500 ms',
  loss: '20% of the packets are lost',
  cut: 'The peer port is cut',
} as const;

export type SlowFault = keyof typeof faultLabels;
type Role = 'leader' | 'follower';
export type SlowRow = `${SlowFault}-${Role}`;

/** The rows of `npm run bench -- write-gap --row slow`. */
export const slowRows = Object.keys(faultLabels).flatMap((fault) => [
  `${fault}-leader`,
  `${fault}-follower`,
]) as SlowRow[];
export const partsOf = (row: SlowRow) => row.split('-') as [SlowFault, Role];

/** Clients that are not back to normal by then are not waited for. */
export const slowLimitsMs = { managed: 120_000, plain: 60_000 };

export interface Relief {
  /** From the start of the fault until the worst client is back to normal. Absent: not within `slowLimitsMs`. */
  readonly normalMs?: number | undefined;
  readonly failed: number;
}

export interface SlowRun {
  readonly at: string;
  readonly machine: string;
  readonly database: string;
  readonly managed: Relief;
  readonly plain: Relief;
  /** When the control plane moved the leadership. */
  readonly movedMs?: number | undefined;
}

export type SlowResults = Partial<Record<SlowRow, SlowRun>>;

export function slowTable(results: SlowResults): string {
  const cell = ({ normalMs, failed }: Relief, limitMs: number) =>
    `${normalMs === undefined ? `Over ${limitMs / 1_000} s` : secondsRange([normalMs])} (${failed})`;
  const lines = slowRows.flatMap((row) => {
    const [run, [fault, role]] = [results[row], partsOf(row)];
    const moved = run?.movedMs === undefined ? '' : secondsRange([run.movedMs]);
    return run
      ? `| ${faultLabels[fault]} | ${role} | ${moved} | ${cell(run.managed, slowLimitsMs.managed)} | ${cell(run.plain, slowLimitsMs.plain)} |`
      : [];
  });
  return [
    '| Fault | Member | Leadership moved | Back to normal (failed requests) | Plain etcd |',
    '| --- | --- | ---: | ---: | ---: |',
    ...lines,
  ].join('\n');
}
