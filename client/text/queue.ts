import type { QueueDocument, TenantDocument } from '../api/documents.ts';
import { relativeTime, shortTime } from './spans.ts';

type Now = Date | number;
type WaitingWork = NonNullable<TenantDocument['queued']>;

const count = (value: number): string => value.toLocaleString('en');

/** Rounds up to whole minutes, because an estimate is no more exact than that. */
const about = (at: string, now: Now): string =>
  `in about ${shortTime(Math.max(1, Math.ceil((Date.parse(at) - Number(now)) / 60_000)) * 60_000)}`;

/** Sentences about the repairs; none if there are no repairs. */
export function repairsText({ repairs }: QueueDocument, now: Now): string[] {
  const { inProgress, waiting, unconfirmed, estimatedEndAt } = repairs;
  const outcome = unconfirmed > 0 ? 'These should be done' : 'All tenants should be redundant again';
  const sentences =
    estimatedEndAt === null
      ? []
      : [
          `${count(inProgress)} in progress, ${count(waiting)} waiting.`,
          `${outcome} ${about(estimatedEndAt, now)}, unless a repair is blocked.`,
        ];
  if (unconfirmed === 0) return sentences;
  const tenants = `${count(unconfirmed)} ${unconfirmed === 1 ? 'tenant' : 'tenants'}`;
  return [...sentences, `No estimate for ${tenants} with unreachable members that ECS has not stopped.`];
}

/** Sentences about the planned work; none if there is no planned work. */
export function plannedText({ planned }: QueueDocument, now: Now): string[] {
  const { waiting, scheduled, estimatedEndAt, lastScheduledAt } = planned;
  if (waiting + scheduled === 0) return [];
  return [
    `${count(waiting)} waiting, ${count(scheduled)} scheduled.`,
    ...(estimatedEndAt ? [`The waiting work should be done ${about(estimatedEndAt, now)}.`] : []),
    ...(lastScheduledAt ? [`The last scheduled work is due ${relativeTime(lastScheduledAt, now)}.`] : []),
  ];
}

/** When an entry starts. Planned work that is due has no fixed turn. */
export function startText({ urgency, startsAt }: WaitingWork, now: Now): string {
  if (Date.parse(startsAt) > Number(now)) return relativeTime(startsAt, now);
  return urgency === 'repair' ? 'now' : 'as soon as possible';
}

export const waitingText = (work: WaitingWork, now: Now): string =>
  `${work.urgency === 'repair' ? 'A repair' : 'Planned work'} starts ${startText(work, now)}: ${work.reason}`;
