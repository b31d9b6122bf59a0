/** What a suite has measured for one scenario. */
export interface RecoveryRow {
  readonly scenario: string;
  /** Settings of the spec that the times depend on, so that readers can compare them. */
  readonly settings: string;
  /** Fault → first mention of it on the timeline. */
  readonly detectionMs: number;
  /** From there → all members vote and serve again, as etcd itself says. */
  readonly repairMs: number;
  /** Longest time without an acknowledged write meanwhile. */
  readonly longestGapMs: number;
  /** Writes that failed twice. */
  readonly failed: number;
  /** Acknowledged writes that were not there at the end. */
  readonly lost: number;
  /** Acknowledged meanwhile. */
  readonly writes: number;
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(ms < 9_950 ? 2 : 1)} s`;

export const rowHeadings = [
  'Scenario',
  'Detection',
  'Repair',
  'Longest write gap',
  'Writes',
  'Failed',
  'Lost',
];

export const cellsOf = (row: RecoveryRow): string[] => [
  `${row.scenario}${row.settings === '' ? '' : ` (${row.settings})`}`,
  seconds(row.detectionMs),
  seconds(row.repairMs),
  seconds(row.longestGapMs),
  String(row.writes),
  String(row.failed),
  String(row.lost),
];
