import { migrationNeedsAttention, migrationStatus } from '../../../client/text/migration.ts';
import { readinessOf, shouldServe } from '../../../client/text/readiness.ts';
import { alarmsText } from '../../../client/text/usage.ts';
import { type Action, acknowledgeLoss, actionNamed, approvalOf } from '../actions.ts';
import { asSentence } from '../message.ts';
import { logsLink, tenantLink } from '../route.ts';
import { isUnhealthy } from '../tenant.ts';
import type { ConditionType, TenantDetails, TenantDocument } from '../types.ts';
import { serviceOf } from './service.ts';
import { currentOperation, isHeldByPause, isWaitingIn } from './work.ts';

/** `soon` can wait until a repair has ended. `optional` never marks a tenant as needing attention. */
const urgencies = ['now', 'soon', 'optional'] as const;

/** One answer to "What must I do?" */
export interface Todo {
  readonly urgency: (typeof urgencies)[number];
  readonly title: string;
  readonly text: string;
  /** For the tenant list, if `text` is not clear without the rest of the summary. */
  readonly inList?: string;
  /** The condition whose message is in `text`. */
  readonly condition?: ConditionType;
  readonly action?: Action;
  /** @default the title of the action */
  readonly button?: string;
  readonly link?: { readonly text: string; readonly href: string };
  /** The arguments of a CLI command. */
  readonly command?: readonly string[];
  /** Names of pages in docs/runbooks. */
  readonly runbooks?: readonly string[];
}

/** Most urgent first. */
export function todosOf(details: TenantDetails): Todo[] {
  const { tenant } = details;
  if (tenant.activity === 'deleting') return [...ofRecovery(tenant), ...ofBlockedWork(details)];
  const known = [
    ...ofRecovery(tenant),
    ...ofMigration(tenant),
    ...ofLifecycle(tenant),
    ...ofConditions(tenant),
    ...ofPause(tenant),
    ...ofDeprecation(tenant),
    ...ofBlockedWork(details),
    ...ofLosses(tenant),
    ...ofCertificates(tenant),
  ];
  const isExplained = known.some(({ urgency }) => urgency === 'now');
  return [...known, ...(isExplained ? [] : ofSymptoms(tenant, known))].sort(
    (a, b) => urgencies.indexOf(a.urgency) - urgencies.indexOf(b.urgency),
  );
}

function* ofRecovery({ question, offer }: TenantDocument): Generator<Todo> {
  if (question)
    yield {
      urgency: 'now',
      title: 'Decide on the recovery',
      text: question.text,
      inList: `A recovery is waiting for your approval: ${question.text}`,
      action: approvalOf(question),
      button: 'Review recovery',
    };
  else if (offer)
    yield {
      urgency: 'optional',
      title: 'Wait for the recovery',
      text: 'Skipping the disk examination shortens the outage, but may lose writes.',
      action: approvalOf(offer),
      button: 'Review skipping',
    };
}

function* ofMigration(tenant: TenantDocument): Generator<Todo> {
  if (tenant.migration?.stage === 'cutting-over')
    yield {
      urgency: 'optional',
      title: 'Step in if the cutover was interrupted',
      text: 'If its command has stopped, run it again.',
      command: ['migrate', tenant.tenantId],
    };
  const { text = '', next } = migrationStatus(tenant) ?? {};
  if (next === undefined) return;
  const isShownAsWork = tenant.activity === 'migrating' || Boolean(tenant.departure);
  yield {
    urgency: migrationNeedsAttention(tenant) ? 'now' : 'optional',
    title: next.title,
    text: isShownAsWork ? '' : text,
    inList: `${text} ${next.title}.`,
    command: next.command.split(' '),
  };
}

function* ofLifecycle(tenant: TenantDocument): Generator<Todo> {
  const { tenantId, reason, operation, startFailure, departure } = tenant;
  if (tenant.activity === 'failed')
    yield {
      urgency: 'now',
      title: 'Delete the tenant and create it again',
      text: `It has failed: ${reason ?? 'no reason was recorded'}`,
      action: actionNamed('delete'),
    };
  if (startFailure)
    yield {
      urgency: 'now',
      title: 'Find out why members do not start',
      text: [startFailure.summary, startFailure.message, startFailure.advice].join('\n'),
      ...(startFailure.stage !== 'launch' && {
        link: { text: "Open the member's logs", href: logsLink(tenantId, startFailure.member) },
      }),
    };
  if (tenant.activity === 'hibernated' && operation?.kind !== 'wake' && operation?.kind !== 'restore')
    yield {
      urgency: 'optional',
      title: 'Wake it when you need it',
      text: 'It keeps its DNS name and its certificates.',
      action: actionNamed('wake'),
    };
  if (departure?.state === 'stopped')
    yield {
      urgency: 'optional',
      title: 'Delete it when you no longer need it',
      text: '',
      action: actionNamed('delete'),
    };
}

/** The failing conditions that no repair is certain to end. */
const conditionTodos: Partial<Record<ConditionType, Omit<Todo, 'text'>>> = {
  ClusterIdConsistent: { urgency: 'now', title: 'Resolve the split brain', runbooks: ['split-brain'] },
  SpaceAvailable: { urgency: 'soon', title: 'Free or add space', runbooks: ['space'] },
  BackupProven: { urgency: 'soon', title: 'Check the backup verification', runbooks: ['backup-not-proven'] },
  BackupFresh: {
    urgency: 'optional',
    title: 'Check the backups if this lasts',
    runbooks: ['backup-not-fresh'],
  },
  MembersResponsive: { urgency: 'soon', title: 'Check the slow members if this lasts', runbooks: ['slow'] },
  ClocksAgree: { urgency: 'optional', title: 'Replace the member whose clock is wrong' },
  UpToDate: { urgency: 'optional', title: 'Upgrade when it suits you' },
};

function* ofConditions(tenant: TenantDocument): Generator<Todo> {
  if (tenant.departure) return;
  const isIdle = tenant.activity === 'serving' && tenant.operation === null;
  for (const { type, status, reason, message } of tenant.conditions) {
    const todo = conditionTodos[type];
    if (todo === undefined || (todo.urgency === 'optional' && !isIdle)) continue;
    if (reason === 'VersionDeprecated') continue;
    if (status !== 'False' && reason !== 'GrowingFast') continue;
    yield {
      ...todo,
      text: message,
      condition: type,
      ...(reason === 'GrowingFast' && { urgency: 'now' }),
      ...(type === 'UpToDate' && {
        link: { text: 'Open Settings', href: tenantLink(tenant.tenantId, 'settings') },
      }),
    };
  }
}

/** Not from the condition `UpToDate`, which a hibernated tenant lacks. */
function* ofDeprecation({ deprecation }: TenantDocument): Generator<Todo> {
  if (!deprecation?.command && !deprecation?.prerequisite) return;
  const { version, reason, command, message } = deprecation;
  yield {
    urgency: 'soon',
    title: 'Patch etcd',
    text: command ? `etcd ${version} is deprecated: ${reason}.` : message,
    inList: message,
    condition: 'UpToDate',
    ...(command && { command: command.split(' ').slice(1) }),
  };
}

function* ofPause(tenant: TenantDocument): Generator<Todo> {
  if (!tenant.paused || tenant.activity === 'failed' || tenant.departure) return;
  const isUrgent = isHeldByPause(tenant) && (isUnhealthy(tenant) || serviceOf(tenant).state === 'down');
  yield {
    urgency: isUrgent ? 'now' : 'optional',
    title: isUrgent ? 'End the pause' : 'End the pause when you are done',
    text: 'Failures are not repaired until automation resumes.',
    inList: `Repairs are disabled because ${tenant.paused.by} paused automation: ${tenant.paused.reason}`,
    action: actionNamed('resume'),
  };
}

function* ofBlockedWork(details: TenantDetails): Generator<Todo> {
  const { tenant } = details;
  const operation = currentOperation(details);
  if (operation === undefined || tenant.conditions.some(({ reason }) => reason === 'SplitBrain')) return;
  const runbooks = [serviceOf(tenant).state === 'down' ? 'not-writable' : 'blocked'];
  const outcome = operation.steps.at(-1)?.outcome;
  if (isWaitingIn(operation, 'blocked'))
    yield { urgency: 'now', title: 'Unblock the work', text: asSentence(operation.message), runbooks };
  else if ((outcome === 'failed' || outcome === 'refused') && !tenant.startFailure && !tenant.question) {
    const text = `The last step ${outcome === 'failed' ? 'failed' : 'was refused by a safety rule'}, and will be tried again.`;
    yield { urgency: 'optional', title: 'Step in if this lasts', text, runbooks };
  }
}

function* ofLosses({ losses }: TenantDocument): Generator<Todo> {
  for (const loss of losses)
    yield {
      urgency: 'soon',
      title: 'Review the lost writes',
      text: loss.message,
      action: acknowledgeLoss(loss),
      runbooks: ['writes-lost'],
    };
}

function* ofCertificates({ tenantId, certificateAuthority, expiring }: TenantDocument): Generator<Todo> {
  const refused = certificateAuthority?.rotation?.refusedBy;
  if (refused)
    yield {
      urgency: 'now',
      title: 'Give clients the new CA',
      text: `Clients at ${refused.addresses.join(', ')} do not trust the new CA. Restart them with the new ca.pem.`,
    };
  const [first] = expiring;
  if (first)
    yield {
      urgency: 'soon',
      title: expiring.length === 1 ? 'Renew a certificate' : `Renew ${expiring.length} certificates`,
      text: `${first.message} To renew it: ${first.renew}`,
      link: { text: 'Open Certificates', href: tenantLink(tenantId, 'certificates') },
      runbooks: ['client-certificate-expiry'],
    };
}

/** Signs of a problem for which there is no more specific advice. */
function ofSymptoms(tenant: TenantDocument, known: readonly Todo[]): Todo[] {
  const { reason, message } = readinessOf(tenant);
  const { state } = serviceOf(tenant);
  const isUnattended = tenant.remediation === null;
  if (state === 'unknown' && shouldServe(tenant) && (isUnattended || reason === 'NotSeenLately'))
    return [
      {
        urgency: 'now',
        title: 'Check the control plane',
        text: 'Clients do not depend on it, so the cluster may be serving.',
        inList: `Availability unknown. ${message}`,
        runbooks: ['tenants-unseen'],
      },
    ];
  // CloudWatch's alarms fire only after a problem has lasted for minutes. Each has a runbook of the same name.
  const covered = known.flatMap(({ urgency, runbooks = [] }) => (urgency === 'optional' ? [] : runbooks));
  const runbooks = (tenant.alarms?.cloudWatch ?? []).filter((alarm) => !covered.includes(alarm));
  if (runbooks.length > 0) {
    const text = `Alarms are firing: ${alarmsText(tenant)}.`;
    return [{ urgency: isUnattended ? 'now' : 'soon', title: 'Look into the alarms', text, runbooks }];
  }
  if (!isUnattended || !shouldServe(tenant) || (state !== 'down' && tenant.phase !== 'degraded')) return [];
  const runbook = state === 'down' ? 'not-writable' : 'quorum-at-risk';
  return [{ urgency: 'optional', title: 'Step in if no repair starts', text: '', runbooks: [runbook] }];
}
