import { checkHistory } from '../e2e/support/history/linearizability.ts';
import { reusedRevisions, revisionsOutOfOrder } from '../e2e/support/history/revisions.ts';
import type { LoadRecord } from '../e2e/support/load/load.ts';
import type { ReadBack } from '../e2e/support/load/read-back.ts';
import { ledgerKey } from './clients.ts';
import type { RoundRecord } from './rounds.ts';

/** What the control plane told an operator at one time. */
export interface StatusSample {
  readonly at: number;
  readonly isReady: boolean;
  readonly isPaging: boolean;
}

/** The allowance for a small database (docs/concepts/availability.md). */
const allowanceMs = 5 * 60_000;

/** Everything that a run observed. Times are ms since the epoch. */
export interface Observations {
  readonly startedAt: number;
  readonly endedAt: number;
  readonly rounds: readonly RoundRecord[];
  readonly clients: LoadRecord;
  readonly status: readonly StatusSample[];
  /** The ledger compared with every member at the end, or why that failed. */
  readonly readBack: ReadBack | { readonly error: string };
  /** The violation that ended the run early, such as a missed deadline. */
  readonly endedBy?: string | undefined;
}

export interface Verdict {
  readonly summary: readonly string[];
  readonly violations: readonly string[];
}

/** One bug can affect thousands of operations. The saved history has them all. */
const listedPerCheck = 10;

export function judge(observed: Observations): Verdict {
  const { rounds, clients, readBack, endedBy } = observed;
  const { history, revisions, answeredAt, acknowledged, retried, failed } = clients;
  const when = (time: number) => {
    const round = rounds.findLast(({ startedAt }) => startedAt <= time);
    return `${new Date(time).toISOString()} (${round ? `round ${round.number}` : 'before the first round'})`;
  };
  const ledger = [...revisions].map(([number, revision]) => ({ key: ledgerKey(number), revision }));
  const order = checkHistory(history);
  const reused = reusedRevisions(history, ledger);
  const outOfOrder = revisionsOutOfOrder(history);
  const answered = history.filter(({ outcome }) => outcome === 'ok').length;
  const unknown = history.filter(({ outcome }) => outcome === 'unknown').length;
  const { lost = [], invented = [] } = 'error' in readBack ? {} : readBack;

  const { availability, longest, gaps } = outagesOf(observed);
  const during = ({ to, ms }: Gap) => observed.status.filter(({ at }) => at >= to - ms && at < to);
  const unreported = gaps.flatMap((gap) => {
    if (gap.ms <= allowanceMs) return [];
    const [dueAt, what] = [
      gap.to - gap.ms + allowanceMs,
      `No writes for five minutes after ${when(gap.to - gap.ms)}`,
    ];
    return [
      ...(during(gap).some(({ at, isPaging }) => at <= dueAt && isPaging) ? [] : [`${what}, and no page.`]),
      ...(during(gap).some(({ at, isReady }) => at > dueAt && isReady)
        ? [`${what}, and Ready is True.`]
        : []),
    ];
  });
  const readyMs = gaps
    .filter(({ ms }) => ms >= 1000)
    .flatMap((gap) => during(gap).flatMap(({ at, isReady }) => (isReady ? at - (gap.to - gap.ms) : [])));

  const violations = [
    ...(endedBy === undefined ? [] : [endedBy]),
    ...(acknowledged > 0 && answered > 0 ? [] : ['The clients got no answers, so nothing was checked.']),
    ...('error' in readBack ? [`The ledger could not be read back: ${readBack.error}`] : []),
    ...lost.map(
      (number) =>
        `Lost write: ${ledgerKey(number)}, revision ${revisions.get(number)}, acknowledged at ${when(answeredAt.get(number)!)}`,
    ),
    ...abridged('Key that no client wrote', invented),
    ...(order.linearizable ? [] : [`Not linearizable: ${order.key}: ${order.why}`]),
    ...unreported,
    ...abridged('Reused revision', reused),
    ...abridged('Revision out of order', outOfOrder),
  ];

  const injected = rounds.flatMap((round) => round.injected);
  const attempted = acknowledged + failed.length;
  const summary = {
    Duration: `${((observed.endedAt - observed.startedAt) / 60_000).toFixed(1)} minutes`,
    Faults: `${injected.length} of ${new Set(injected).size} kinds in ${rounds.length} rounds`,
    Availability: `${percent(availability)} of the time`,
    'Longest outage': `${(longest.ms / 1000).toFixed(1)} s, until ${when(longest.to)}`,
    'Ready too long': `${(Math.max(0, ...readyMs) / 1000).toFixed(1)} s into an outage at most`,
    'Ledger writes': `${acknowledged} of ${attempted} acknowledged, ${attempted - retried} on the first attempt`,
    'Lost writes': 'error' in readBack ? 'unknown' : String(lost.length),
    Linearizable: `${order.linearizable ? 'yes' : 'NO'} (${answered} operations answered, ${unknown} indeterminate)`,
    Revisions: `${reused.length} reused, ${outOfOrder.length} out of order`,
    'Client stall': `${(clients.stoodStillMs / 1000).toFixed(1)} s at most`,
  };
  return {
    summary: Object.entries(summary).map(([label, value]) => `${label.padEnd(16)}${value}`),
    violations,
  };
}

interface Gap {
  readonly to: number;
  readonly ms: number;
}

/** An outage is a second or more without an acknowledged ledger write. */
function outagesOf({ startedAt, endedAt, clients }: Observations) {
  const acknowledgements = [...clients.answeredAt.values()].filter((at) => at > startedAt && at < endedAt);
  const times = [startedAt, ...acknowledgements.sort((a, b) => a - b), endedAt];
  const gaps = times.slice(1).map((to, index) => ({ to, ms: to - times[index]! }));
  const downMs = gaps.reduce((sum, { ms }) => sum + (ms >= 1000 ? ms : 0), 0);
  return {
    gaps,
    availability: 1 - downMs / (endedAt - startedAt),
    longest: gaps.reduce((a, b) => (b.ms > a.ms ? b : a)),
  };
}

const percent = (share: number): string => `${(share * 100).toFixed(2)} %`;

function abridged(label: string, lines: readonly string[]): string[] {
  const more = lines.length - listedPerCheck;
  return [...lines.slice(0, listedPerCheck), ...(more > 0 ? [`${more} more`] : [])].map(
    (line) => `${label}: ${line}`,
  );
}
