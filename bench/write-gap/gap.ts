import type { TimelineEvent } from '../../lambdas/model/operation.ts';
import type { GapRun } from '../../test/e2e/support/recovery-times/write-gaps.ts';
import type { ClientEvent, ClientLog } from './client.ts';

/** Everything that was recorded in one run of a row. */
export interface Recording {
  readonly eventAt: number;
  readonly clients: readonly ClientLog[];
  readonly timeline: readonly Pick<TimelineEvent, 'at' | 'kind' | 'message'>[];
  readonly missing: readonly ClientEvent[];
  /** The revision that a restore was asked for. */
  readonly restoredRevision?: number | undefined;
}

export type Gap = Omit<GapRun, 'at' | 'machine' | 'database' | 'repairMs'>;

/** Shorter pauses are not listed in the breakdown. */
const notableMs = 500;

const largest = (values: readonly number[]): number => values.reduce((a, b) => Math.max(a, b), 0);
const ofKind = ({ events }: ClientLog, kind: ClientEvent['kind']) =>
  events.filter((each) => each.kind === kind);

/** The periods between two successful writes, and between two successful reads, that end after `from`. */
const pausesOf = (client: ClientLog, from: number) =>
  (['write', 'read'] as const).flatMap((kind) =>
    ofKind(client, kind).flatMap(({ at }, index, all) => {
      const began = all[index - 1]?.at;
      return began === undefined || at < from ? [] : { kind, began, ms: at - began };
    }),
  );

/** From each acknowledgement until the watch has reached that write. One that the watch skips counts with the next. */
function watchDelays(client: ClientLog, from: number): number[] {
  const watched = ofKind(client, 'watched');
  let next = 0;
  return ofKind(client, 'write').flatMap(({ at, number }) => {
    while (next < watched.length && watched[next]!.number < number) next += 1;
    const seenAt = (watched[next] ?? client.events.at(-1)!).at;
    return seenAt < from ? [] : seenAt - at;
  });
}

/** Each figure is that of the client for which it was worst. Every client must have worked before and after the event. */
export function analyzeGap(recording: Recording): Gap {
  const { clients, eventAt, missing, restoredRevision = Number.POSITIVE_INFINITY } = recording;
  const most = (kind: ClientEvent['kind']) =>
    largest(clients.map((client) => ofKind(client, kind).filter(({ at }) => at >= eventAt).length));
  const oldCluster = ofKind(clients[0]!, 'write')[0]!.clusterId;
  const discarded = missing.filter(
    ({ clusterId, revision }) => clusterId === oldCluster && revision! > restoredRevision,
  ).length;
  return {
    longestGapMs: largest(clients.flatMap((client) => pausesOf(client, eventAt).map(({ ms }) => ms))),
    failed: most('failed'),
    lostLeases: most('lease-lost'),
    watchDelayMs: largest(clients.flatMap((client) => watchDelays(client, eventAt))),
    lost: missing.length - discarded,
    breakdown: breakdownOf(recording),
  };
}

/** The tenant's timeline from the event on, with what each client has noticed. */
export function breakdownOf({ eventAt, timeline, clients }: Omit<Recording, 'missing'>): GapRun['breakdown'] {
  const events = timeline.map(({ at, kind, message }) => ({
    at: Date.parse(at),
    source: kind,
    text: message,
  }));
  const noticed = clients.flatMap((client) =>
    (['failed', 'lease-lost', 'connected'] as const)
      .flatMap((kind) => ofKind(client, kind))
      .map(({ at, kind, text = '' }) => ({ at, source: client.name, text: `${kind} ${text}` })),
  );
  const pauses = clients.flatMap((client) =>
    pausesOf(client, eventAt)
      .filter(({ ms }) => ms >= notableMs)
      .map(({ began, kind, ms }) => ({ at: began, source: client.name, text: `no ${kind} for ${ms} ms` })),
  );
  return [...[...events, ...noticed].filter(({ at }) => at >= eventAt), ...pauses]
    .sort((a, b) => a.at - b.at)
    .map(({ at, ...mark }) => ({ atMs: at - eventAt, ...mark }));
}
