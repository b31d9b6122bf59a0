// Fargate announces days in advance, through AWS Health, that it will stop (retire) a task. This file records that date
// on the member, so that the member can be replaced beforehand (../plan/retirement.ts).

import * as z from 'zod';
import { dispatch } from '../../../../engine/dispatch.ts';
import { forEachTenant } from '../../../../engine/each-tenant.ts';
import { eventsIn } from '../../../../engine/queue.ts';
import type { SweepDeps } from '../../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import { membersIn, withMembers } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { retirementsOf } from '../plan/retirement.ts';

type Deps = Pick<SweepDeps, 'cell' | 'store' | 'runtime' | 'dispatcher' | 'clock'>;

/**
 * `resources` has the ARNs of standalone tasks, and `startTime` is the date of their retirement: see the sample events and
 * the function in aws-samples/capturing-aws-fargate-task-retirement-notifications.
 */
const noticeSchema = z.object({
  'detail-type': z.literal('AWS Health Event'),
  resources: z.array(z.string()).default([]),
  detail: z.object({
    service: z.literal('ECS'),
    startTime: z.string().optional(),
    affectedEntities: z.array(z.object({ entityValue: z.string() })).default([]),
  }),
});

export interface RetirementNotice {
  readonly taskArns: readonly string[];
  /** When AWS is going to stop the tasks, as AWS writes it. */
  readonly date: string | undefined;
}

/** Fargate's retirement notices among the messages of one batch. */
export const retirementsIn = (batch: unknown): RetirementNotice[] =>
  eventsIn(batch, noticeSchema).map(({ resources, detail }) => {
    const named = [...resources, ...detail.affectedEntities.map(({ entityValue }) => entityValue)];
    return {
      taskArns: [...new Set(named.filter((value) => value.includes(':task/')))],
      date: detail.startTime,
    };
  });

/**
 * Notes the date on each member whose task AWS is going to retire. The tenant's sweep replaces the member when its time
 * has come. A notice without a readable date counts as due now.
 * @returns the number of tenants whose record has changed
 */
export async function noteRetirements(deps: Deps, notices: readonly RetirementNotice[]): Promise<number> {
  const now = deps.clock.now();
  // `…:cluster/<name>` and `…:task/<name>/<id>`. ECS refuses a question about a task of another cluster.
  const [, cluster] = deps.cell.clusterArn.split('/');
  const dates = new Map(
    notices.flatMap(({ taskArns, date }) => {
      const at = new Date(Date.parse(date ?? '') || now).toISOString();
      return taskArns.filter((arn) => arn.includes(`:task/${cluster}/`)).map((arn) => [arn, at] as const);
    }),
  );
  if (dates.size === 0) return 0;
  let changed = 0;
  await forEachTenant(deps, await deps.runtime.describe(deps.cell, [...dates.keys()]), async (known) => {
    const { saved, tenant } = await updateTenant(deps, known, (stored) =>
      withRetirements(stored, dates, now),
    );
    changed += Number(saved);
    if (tenant && retirementsOf(tenant, now).some(({ isOverdue }) => isOverdue))
      await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep' });
  });
  return changed;
}

/** AWS repeats its notices. The first one counts, unless a later one names an earlier date. */
function withRetirements(tenant: TenantRecord, dates: ReadonlyMap<string, string>, now: Date) {
  const members = membersIn(tenant, 'launching', 'joined', 'learner', 'voting').flatMap((member) => {
    const date = dates.get(member.taskArn);
    const isNews = date !== undefined && (member.retirement === undefined || date < member.retirement.date);
    return isNews ? [{ ...member, retirement: { noticedAt: now.toISOString(), date } }] : [];
  });
  return members.length > 0 ? withMembers(tenant, members) : undefined;
}
