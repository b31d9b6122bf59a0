import { isDeepStrictEqual } from 'node:util';
import type { MemberDocument, Operation, TenantDocument, TimelineEvent } from '../../client/api/documents.ts';
import { callersOf, shortCaller } from '../../client/text/callers.ts';
import { migrationText } from '../../client/text/migration.ts';
import { nextStepsIn } from '../../client/text/next-steps.ts';
import { stateOf } from '../../client/text/operations.ts';
import { waitingText } from '../../client/text/queue.ts';
import { readinessOf, readinessText } from '../../client/text/readiness.ts';
import { relativeTime, shortTime, withReadableTimes } from '../../client/text/spans.ts';
import { alarmsText, usageText } from '../../client/text/usage.ts';
import { closedZoneNote } from '../../client/text/zones.ts';
import { docsCommand } from '../../contracts/api/docs.ts';
import { labelsOf } from '../../contracts/api/team-labels.ts';
import { stepName, withStepNames } from '../../contracts/api/wording/steps.ts';
import { labelsText } from '../../contracts/spec/labels.ts';
import { defaultOf, fieldsOfSpec } from '../../contracts/spec/spec.ts';
import { stepDetail } from '../deployment/wait.ts';
import { clockTime, describeBytes, table } from '../output/format.ts';
import { deprecationsOf } from './deprecations.ts';

/** The members' states are out of date if the control plane has not seen the tenant lately. */
function healthy(tenant: TenantDocument): string {
  const isOutdated = readinessOf(tenant).reason === 'NotSeenLately';
  return `${isOutdated ? '?' : tenant.members.filter((member) => member.healthy).length}/${tenant.spec.members}`;
}

export function tenantTable(
  tenants: readonly TenantDocument[],
  now: Date,
  wide = false,
  unreadable: readonly { readonly tenantId: string }[] = [],
): string[] {
  const isLabelled = tenants.some((tenant) => labelsCell(tenant) !== '');
  const rows = table(
    [
      'TENANT',
      'PHASE',
      'HEALTHY',
      'VERSION',
      'SIZE',
      'CREATED',
      'DATABASE',
      'REVISION',
      'ALARMS',
      'READY',
      ...(isLabelled ? ['LABELS'] : []),
      ...(wide ? ['CELL', 'NAME'] : []),
    ],
    [
      ...tenants.map((tenant) => [
        tenant.tenantId,
        tenant.phase,
        healthy(tenant),
        tenant.deprecation ? `${tenant.version}*` : tenant.version,
        tenant.spec.size,
        relativeTime(tenant.createdAt, now),
        tenant.usage ? usageText(tenant.usage) : '-',
        String(tenant.usage?.revision ?? tenant.hibernated?.revision ?? '-'),
        alarmsText(tenant),
        readinessText(tenant),
        ...(isLabelled ? [labelsCell(tenant)] : []),
        ...(wide ? [tenant.cell, tenant.dnsName] : []),
      ]),
      ...unreadable.map(({ tenantId }) => [tenantId, 'unreadable']),
    ],
  );
  const notes = deprecationsOf(tenants).flatMap(({ text, prerequisite, command }) => [
    `* ${text}`,
    ...(prerequisite ? [`  ${prerequisite}`] : []),
    `  To patch: ${command}`,
  ]);
  return notes.length === 0 ? rows : [...rows, '', ...notes];
}

/** A state that is older than this is shown with its age. */
const recentMs = 300_000;

function memberState(member: MemberDocument, now: Date): string {
  if (member.role === 'none') return member.state;
  const { seenAt, healthy: isHealthy, problem, isLeader } = member;
  const old = seenAt && now.getTime() - Date.parse(seenAt) > recentMs;
  const age = old ? ` (seen ${relativeTime(seenAt, now)})` : '';
  if (!isHealthy) return `unhealthy${age}${problem ? `: ${problem}` : ''}`;
  return `${isLeader ? 'healthy, leader' : 'healthy'}${age}`;
}

/** The operation that changes the cluster comes first. */
export const operationsOf = ({ operation, aside }: TenantDocument) =>
  operation === null
    ? aside
    : [operation, ...aside.filter(({ operationId }) => operationId !== operation.operationId)];

function labelsCell({ team, spec }: TenantDocument): string {
  const labels = labelsOf(team, spec.labels);
  return Object.keys(labels).length === 0 ? '' : labelsText(labels);
}

function teamLines({ team }: TenantDocument): string[] {
  if (team === undefined) return [];
  const hasLabels = Object.keys(team.labels).length > 0;
  return [`Team        ${team.name}${hasLabels ? ` (fixed labels: ${labelsText(team.labels)})` : ''}`];
}

export function tenantLines(tenant: TenantDocument, now: Date): string[] {
  const lines = [
    `Tenant      ${tenant.tenantId}${tenant.id ? ` (id ${tenant.id})` : ''}`,
    `DNS name    ${tenant.dnsName} (port 2379, cell ${tenant.cell})`,
    `Phase       ${tenant.phase}${tenant.reason ? ` (${tenant.reason})` : ''}`,
    readyLine(tenant),
    `Cluster     ${tenant.clusterId ?? 'not formed yet'}, etcd ${tenant.version}`,
    ...usageLines(tenant, now),
    ...specLines(tenant.spec),
    ...teamLines(tenant),
    `Created     ${relativeTime(tenant.createdAt, now)}`,
    ...(tenant.seenAt ? [`Seen        ${relativeTime(tenant.seenAt, now)}`] : []),
    ...policyLines(tenant, now),
  ];
  for (const { kind, state, message } of operationsOf(tenant)) {
    lines.push(`Operation   ${kind}, ${state}${message ? `: ${withStepNames(message)}` : ''}`);
  }
  const kill = tenant.memoryKill;
  lines.push(
    ...[migrationText(tenant) ?? []].flat().map((text) => text.replace(/^Migration /, 'Migration   ')),
    ...repairLines(tenant, now),
    ...waitingLines(tenant, now),
    ...outdatedLines(tenant),
    ...(kill ? [`Memory      ${kill.member}, ${relativeTime(kill.at, now)}: ${kill.reason}`] : []),
    ...refusedLines(tenant, now),
    ...nextStepLines(tenant, now),
  );
  if (tenant.members.length > 0) {
    lines.push(
      '',
      ...table(
        ['MEMBER', 'ZONE', 'CLIENT URL', 'ETCD ID', 'ROLE', 'VERSION', 'STATE'],
        tenant.members.map((member) => [
          member.name,
          member.zone,
          member.clientUrl ?? '-',
          member.etcdId ?? '-',
          member.role,
          member.version ?? '-',
          memberState(member, now),
        ]),
      ),
    );
  }
  const notable = tenant.conditions;
  if (notable.length > 0) {
    lines.push(
      '',
      ...table(
        ['CONDITION', 'STATUS', 'SINCE', 'MESSAGE'],
        notable.map((condition) => [
          condition.type,
          condition.status,
          relativeTime(condition.since, now),
          withReadableTimes(condition.message, (iso) => clockTime(iso, now)),
        ]),
      ),
    );
  }
  return lines;
}

function readyLine(tenant: TenantDocument): string {
  const { status, message } = readinessOf(tenant);
  return `Ready       ${readinessText(tenant)}${status === 'True' ? '' : `: ${message}`}`;
}

const refusedLines = ({ refusedClients = [] }: TenantDocument, now: Date): string[] =>
  refusedClients.map(({ at, message }) => `Refused     ${relativeTime(at, now)}: ${message}`);

const urgencies = { now: '', soon: ' (soon)', optional: ' (optional)' };

const nextStepLines = (tenant: TenantDocument, now: Date): string[] =>
  nextStepsIn(tenant).flatMap(({ urgency, title, text, command, runbooks = [] }) => [
    `Next step   ${title}${urgencies[urgency]}`,
    ...[
      ...withReadableTimes(withStepNames(text), (iso) => clockTime(iso, now))
        .split('\n')
        .filter(Boolean),
      ...(command ? [`Run: ${command}`] : []),
      ...runbooks.map((name) => `Runbook: ${docsCommand(`runbooks/${name}`)}`),
    ].map((line) => `            ${line}`),
  ]);

function usageLines(tenant: TenantDocument, now: Date): string[] {
  const { usage } = tenant;
  const alarms = `Alarms      ${alarmsText(tenant)}`;
  if (!usage) return [alarms];
  const inUse = describeBytes(usage.inUseBytes);
  return [
    `Database    ${usageText(usage)}, ${inUse} in use, measured ${relativeTime(usage.at, now)}`,
    `Revision    ${usage.revision}${usage.compactRevision ? `, compacted up to ${usage.compactRevision}` : ''}`,
    alarms,
  ];
}

/** A line for each `line` of the table of fields, in its order. */
function specLines(spec: TenantDocument['spec']): string[] {
  const shown = fieldsOfSpec.flatMap(([name, { line, quiet, show }]) => {
    const value = spec[name];
    const isLeftOut = value === undefined || (quiet && isDeepStrictEqual(value, defaultOf(name)));
    return isLeftOut ? [] : [{ line, text: show(value as never) }];
  });
  return [...Map.groupBy(shown, ({ line }) => line)].map(
    ([line, values]) => `${line.padEnd(12)}${values.map(({ text }) => text).join(', ')}`,
  );
}

function policyLines({ paused, sizeAdvice }: TenantDocument, now: Date): string[] {
  return [
    ...(sizeAdvice ? [`Size advice ${sizeAdvice.recommended ?? 'none'}: ${sizeAdvice.reason}`] : []),
    ...(sizeAdvice?.held ? [`            not applied yet: ${sizeAdvice.held}`] : []),
    ...(paused
      ? [`Paused      since ${relativeTime(paused.since, now)} by ${paused.by}: ${paused.reason}`]
      : []),
  ];
}

function repairLines({ remediation, question, members }: TenantDocument, now: Date): string[] {
  const asked = members.filter((member) => member.replaceRequested !== null);
  const lines = asked.map((member) => `Replacing   ${member.name}: ${member.replaceRequested}`);
  if (remediation !== null) {
    const { kind, since, reason, message } = remediation;
    lines.push(
      `Repair      ${kind} since ${relativeTime(since, now)}${reason === question?.text ? '' : `: ${reason}`}`,
    );
    if (message !== '' && message !== reason && !message.endsWith(`: ${question?.text}`))
      lines.push(`            ${withStepNames(message)}`);
  }
  return lines;
}

function waitingLines({ queued, closedZone, members }: TenantDocument, now: Date): string[] {
  return [
    ...(queued ? [`Queued      ${waitingText(queued, now)}`] : []),
    ...(closedZone ? [`Zone        ${closedZoneNote(closedZone)}`] : []),
    ...members.flatMap(({ name, retirement }) =>
      retirement ? `Retiring    ${name}: AWS stops its task ${relativeTime(retirement.date, now)}` : [],
    ),
  ];
}

function outdatedLines({ spec, members }: TenantDocument): string[] {
  return members.flatMap(({ name, made }) => {
    if (made === null) return [];
    const fields = ['version', 'size', 'storageGiB', 'volume', 'quotaMiB'] as const;
    const old = fields.filter((field) => made[field] !== spec[field]);
    return old.length === 0
      ? []
      : [`Outdated    ${name}: ${old.map((field) => `${field} ${made[field]}`).join(', ')}`];
  });
}

export function operationLines(operations: readonly Operation[], now: Date): string[] {
  return operations.flatMap((operation, index) => [
    ...(index === 0 ? [] : ['']),
    `${operation.kind}  ${stateOf(operation)}  ${clockTime(operation.createdAt, now)}  ${took(operation, now)}  ${operation.operationId}`,
    `  ${withStepNames(operation.message)}`,
    `  Requested by ${callersOf(operation).join(', ')}`,
    ...operation.steps.map((step) => {
      const time = step.endedAt ? shortTime(Date.parse(step.endedAt) - Date.parse(step.startedAt)) : '';
      return `  ${step.outcome.padEnd(8)} ${stepName(step.name)}${stepDetail(step)}${time ? ` (${time})` : ''}`;
    }),
  ]);
}

const took = (operation: Operation, now: Date): string =>
  operation.endedAt
    ? `took ${shortTime(Date.parse(operation.endedAt) - Date.parse(operation.createdAt))}`
    : `for ${shortTime(now.getTime() - Date.parse(operation.createdAt))}`;

/** Oldest first. */
export function timelineLines(events: readonly TimelineEvent[], now: Date, wide = false): string[] {
  const inOrder = [...events].reverse();
  return table(
    ['TIME', 'EVENT', 'BY', ...(wide ? ['MEMBER'] : []), 'MESSAGE'],
    inOrder.map((event) => [
      clockTime(event.at, now),
      event.rule ? `${event.kind} (${event.rule})` : event.kind,
      callersOf(event)
        .map(wide ? String : shortCaller)
        .join(', ') || '-',
      ...(wide ? [event.member ?? '-'] : []),
      withStepNames(event.message),
    ]),
  );
}
