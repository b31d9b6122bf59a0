import { migrationText } from '../../../client/text/migration.ts';
import { waitingText } from '../../../client/text/queue.ts';
import { closedZoneNote } from '../../../client/text/zones.ts';
import { operationNoun } from '../../../contracts/api/wording/operations.ts';
import { withoutQuestion } from '../../../contracts/wire/released-texts.ts';
import { asSentence } from '../message.ts';
import { kindTitle } from '../tenant.ts';
import type { Operation, TenantDetails, TenantDocument } from '../types.ts';

/** The answer to "What is being done?" */
export interface Work {
  readonly state: 'idle' | 'running' | 'waiting';
  readonly title: string;
  readonly lines: readonly string[];
}

/** Who has the tenant in each activity, and whether a pause holds the work: see docs/development/activities.md. */
const rules: Readonly<
  Record<TenantDocument['activity'], readonly [by: 'repair' | 'operation', pauses: boolean]>
> = {
  creating: ['operation', false],
  migrating: ['operation', false],
  serving: ['repair', true],
  changing: ['operation', true],
  preparing: ['operation', true],
  replacing: ['operation', false],
  publishing: ['repair', true],
  'awaiting-repair': ['repair', true],
  repairing: ['repair', true],
  recovering: ['repair', true],
  superseding: ['operation', true],
  regrowing: ['repair', true],
  hibernated: ['operation', false],
  moved: ['operation', false],
  vacating: ['operation', false],
  failed: ['operation', false],
  deleting: ['operation', false],
};

/** A newer control plane may report an activity that is not listed. */
const ruleOf = (tenant: TenantDocument) => rules[tenant.activity] ?? rules.serving;

const isHeldByPause = (tenant: TenantDocument): boolean => Boolean(tenant.paused) && ruleOf(tenant)[1];

const currentOf = (tenant: TenantDocument) =>
  (ruleOf(tenant)[0] === 'repair' && tenant.remediation) || tenant.operation || tenant.remediation;

/** The repair or operation that has the tenant, with its steps. */
export const currentOperation = ({ tenant, operations }: TenantDetails): Operation | undefined =>
  operations.find(({ operationId }) => operationId === currentOf(tenant)?.operationId);

const isWaitingIn = (operation: Operation | undefined, wait: string): boolean =>
  operation?.steps.at(-1)?.name === wait && operation.endedAt === undefined;

const work = (
  state: Work['state'],
  title: string,
  ...lines: (string | false | null | undefined)[]
): Work => ({
  state,
  title,
  lines: lines.flatMap((line) => (line ? asSentence(line) : [])),
});

export function workOf(details: TenantDetails, now: number): Work {
  const { queued, closedZone } = details.tenant;
  const { state, title, lines } = mainWork(details);
  const turn = queued && !isHeldByPause(details.tenant) && waitingText(queued, now);
  return work(state, title, ...lines, turn, closedZone && closedZoneNote(closedZone));
}

function mainWork(details: TenantDetails): Work {
  const { tenant } = details;
  const { paused, remediation, operation, question } = tenant;
  const activity = tenant.activity;
  if (paused && isHeldByPause(tenant))
    return work(
      'waiting',
      'Automation is paused',
      `Paused by ${paused.by}${paused.reason && `: ${paused.reason}`}`,
    );
  if (activity === 'migrating' || tenant.departure) return migrationWork(tenant);
  const current = currentOf(tenant);
  if (current === null) return idleWork(tenant);

  const title = kindTitle(current.kind);
  const open = currentOperation(details);
  const message = withoutQuestion(current.message);
  if (activity === 'awaiting-repair') return work('waiting', 'Repair is queued');
  // With a question about overdue disks, the recovery keeps examining them.
  if (question && message.includes(question.id))
    return work('waiting', `${title} is waiting`, 'It needs your approval to continue');
  if (isWaitingIn(open, 'blocked'))
    return work('waiting', `${title} is blocked`, 'It continues when the cause is gone');
  if ('startsAt' in current) return work('waiting', `${title} is scheduled`);
  const isRepair = current === remediation;
  return work(
    'running',
    `${title} in progress`,
    isRepair && current.kind === 'remediate' && !message.includes(current.reason) && current.reason,
    activity === 'regrowing' && 'The new cluster is getting its remaining members',
    message,
    isRepair && operation && `The ${operationNoun(operation.kind)} is still open`,
  );
}

function idleWork(tenant: TenantDocument): Work {
  if (tenant.conditions.some(({ reason }) => reason === 'NotSeenLately'))
    return work('waiting', 'Health checks are late', 'A failure may go unnoticed');
  if (tenant.phase === 'degraded') return work('waiting', 'No repair has started', tenant.reason);
  return work('idle', 'Nothing', 'No repair or operation is running');
}

function migrationWork(tenant: TenantDocument): Work {
  const stage = tenant.departure?.state ?? tenant.migration?.stage ?? '';
  const text = migrationText(tenant);
  if (stage === 'stopped') return work('idle', 'Nothing', text);
  return ['launching', 'rehearsing', 'cutting-over', 'held', 'stopping'].includes(stage)
    ? work('running', 'Migration in progress', text)
    : work('waiting', 'Migration is waiting', text);
}
