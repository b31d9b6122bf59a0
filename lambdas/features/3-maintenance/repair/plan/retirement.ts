import { fnv1a } from '../../../../../contracts/lib/fnv1a.ts';
import { membersIn } from '../../../../model/members.ts';
import type { MemberIn } from '../../../../model/record/member.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { openPeriods, windowOpens } from '../../../1-cluster/operations/window.ts';

/** From this long before its date, a retirement is as urgent as a repair. */
const lastCallMs = 3_600_000;
/** The last part of the notice is kept free, for replacements that have had to wait. */
const reserveShare = 0.25;
/** A replacement takes a few minutes, and should end inside the window. */
const replacementMs = 5 * 60_000;

export interface Retirement {
  readonly member: MemberIn<'voting'>;
  /** When AWS will stop the task. */
  readonly date: string;
  /** The earliest time at which the member is replaced, in ms. */
  readonly startsAt: number;
  readonly isDue: boolean;
  readonly isOverdue: boolean;
}

/**
 * When the members that AWS is going to retire are replaced, the earliest first. Each gets a fixed point of the notice
 * period from its name, so that the replacements of a whole fleet are spread evenly. If the tenant's maintenance window
 * opens during that period, the point lies in a window.
 */
export function retirementsOf(tenant: TenantRecord, now: Date): Retirement[] {
  const window = tenant.spec.maintenanceWindow;
  const windowsIn = (from: number, to: number) =>
    (window === undefined ? [] : openPeriods(window, from, to))
      .map(([start, end]): Period => [start, end - replacementMs])
      .filter(([start, end]) => start < end);
  const retirements = membersIn(tenant, 'voting').flatMap((member): Retirement[] => {
    const isLeaving = member.name in replaceRequestsOf(tenant) && (tenant.remediation ?? tenant.operation);
    if (member.retirement === undefined || isLeaving) return [];
    const { noticedAt, date } = member.retirement;
    // The notice lasts from `from` to `end`, and the replacement should start by `to`: for a notice of 8 days, within
    // 6.
    const [from, end, at] = [Date.parse(noticedAt), Date.parse(date), now.getTime()];
    const to = Math.max(from, end - Math.max(lastCallMs, reserveShare * (end - from)));
    const windows = windowsIn(from, to);
    const startsAt = pointIn(windows.length > 0 ? windows : [[from, to]], fractionOf(member.name));
    // A replacement that has missed its window waits for the next one, if there is one in time. `windowOpens` is
    // undefined while the window is open.
    const mayStart = windowOpens(window, now) === undefined || windowsIn(at, to).length === 0;
    const isOverdue = at >= end - lastCallMs;
    return [{ member, date, startsAt, isDue: isOverdue || (at >= startsAt && mayStart), isOverdue }];
  });
  return retirements.sort((a, b) => a.startsAt - b.startsAt);
}

export const retirementReason = ({ date }: Retirement): string => `AWS is retiring its task on ${date}`;

type Period = readonly [start: number, end: number];

/** The multiplication spreads names that differ only in their last characters (Knuth's multiplicative hashing). */
const fractionOf = (name: string): number => (Math.imul(fnv1a(name), 0x9e3779b1) >>> 0) / 2 ** 32;

/** The time at this fraction of the periods, as if they followed each other without gaps. */
function pointIn(periods: readonly Period[], fraction: number): number {
  let left = Math.floor(fraction * periods.reduce((sum, [start, end]) => sum + end - start, 0));
  for (const [start, end] of periods) {
    if (left <= end - start) return start + left;
    left -= end - start;
  }
  return periods.at(-1)![1];
}
