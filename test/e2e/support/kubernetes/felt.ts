import type { Line } from './lines.ts';

/** An API server's observations of its etcd during a period. */
export interface Felt {
  /** Objects whose creation was acknowledged. */
  readonly writes: number;
  readonly failed: number;
  /** The errors, each kind once. */
  readonly errors: readonly string[];
  /** Longest time without an acknowledged write. */
  readonly longestGapMs: number;
  readonly slowestMs: number;
  /** Total time for which /readyz would have failed. */
  readonly notReadyMs: number;
  readonly watchesEnded: number;
  /** Longest time from the acknowledgement of an object until a watch, or the list after it, reported it. */
  readonly unseenMs: number;
  /** Longest time between two renewals of a leader's lock: with 10 s the leader steps down. */
  readonly renewalGapMs: number;
}

/** A leader steps down after this long without renewal: `--leader-elect-renew-deadline` of its component. */
export const renewDeadlineMs = 10_000;

export const isGood = ({ error }: Line): boolean => error === undefined;
const endOf = ({ at, ms }: Line): number => at + ms;

/** Longest time without any of these moments, from `from` to `to`. */
function longestGap(moments: readonly number[], from: number, to: number): number {
  const within = moments.filter((at) => at > from && at < to).sort((a, b) => a - b);
  const all = [from, ...within, to];
  return Math.max(...all.slice(1).map((at, index) => at - all[index]!));
}

/** Time from each failed probe to the next good one. Probes run each second, so it is no more exact than that. */
function notReady(probes: readonly Line[], to: number): number {
  let [sum, since] = [0, undefined as number | undefined];
  for (const probe of probes) {
    if (!isGood(probe)) since ??= probe.at;
    else if (since !== undefined) {
      sum += probe.at - since;
      since = undefined;
    }
  }
  return sum + (since === undefined ? 0 : to - since);
}

/** When a watch, or the list that precedes a watch, first showed each object. */
function firstSeen(lines: readonly Line[]): Map<string, number> {
  const seen = new Map<string, number>();
  for (const line of lines) {
    const names = line.did === 'see' ? [line.name!] : line.did === 'relist' ? (line.names ?? []) : [];
    for (const name of names) if (!seen.has(name)) seen.set(name, endOf(line));
  }
  return seen;
}

/** Acknowledged but not yet reported by any watch. */
export function unseen(lines: readonly Line[]): string[] {
  const seen = firstSeen(lines);
  return acknowledged(lines).filter((name) => !seen.has(name));
}

export const acknowledged = (lines: readonly Line[]): string[] =>
  lines.filter((line) => line.did === 'write' && isGood(line)).map(({ name }) => name!);

/** Number at the end of an object's name. Each write gets the next one when it begins, from 1 on without a gap. */
const numberOf = ({ name }: Line): number => Number(/\d+$/.exec(name!)![0]);

/** Every write that began before `at` has ended, and one after it too. */
export function isAnswered(lines: readonly Line[], at: number): boolean {
  const writes = lines.filter(({ did }) => did === 'write');
  const ended = new Set(writes.map(numberOf));
  const next = Math.min(...writes.filter((line) => line.at >= at).map(numberOf));
  return (
    Number.isFinite(next) && Array.from({ length: next }, (_, index) => index + 1).every((n) => ended.has(n))
  );
}

export function feltBetween(lines: readonly Line[], from: number, to: number): Felt {
  const begun = lines.filter(({ at }) => at >= from && at < to);
  const did = (what: Line['did']) => begun.filter((line) => line.did === what);
  const writes = did('write');
  const failed = writes.filter((line) => !isGood(line));
  const succeeded = (what: Line['did']) =>
    lines.filter((line) => line.did === what && isGood(line)).map(endOf);
  const ends = lines.filter(({ did }) => did === 'watch-end').map(endOf);
  const seen = firstSeen(lines);
  const good = writes.filter(isGood);
  const last = Math.max(to, ...lines.map(endOf));
  return {
    writes: good.length,
    failed: failed.length,
    errors: [...new Set(failed.map(({ error }) => error!))],
    longestGapMs: longestGap(succeeded('write'), from, to),
    slowestMs: Math.max(0, ...writes.map(({ ms }) => ms)),
    notReadyMs: notReady(did('probe'), to),
    watchesEnded: ends.filter((at) => at >= from && at < to).length,
    unseenMs: Math.max(0, ...good.map((line) => (seen.get(line.name!) ?? last) - endOf(line))),
    renewalGapMs: longestGap(succeeded('renew'), from, to),
  };
}
