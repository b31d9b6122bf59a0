import { nextStepsIn } from '../../client/text/next-steps.ts';
import { readinessOf, shouldServe } from '../../client/text/readiness.ts';
import { alarmsText, firingAlarms, quotaPercent } from '../../client/text/usage.ts';
import { labelsOf } from '../../contracts/api/team-labels.ts';
import { asSentence, messageText } from './message.ts';
import { isUnhealthy, isUnseen, kindTitle } from './tenant.ts';
import type { MemberDocument, TenantDocument } from './types.ts';

/** Tenant statuses, most urgent first. */
export const statuses = [
  'unavailable',
  'attention',
  'repairing',
  'updating',
  'healthy',
  'hibernated',
  'moved',
] as const;
export type Status = (typeof statuses)[number];

export const statusLabels: Readonly<Record<Status, string>> = {
  unavailable: 'Not serving',
  attention: 'Needs attention',
  repairing: 'Repairing',
  updating: 'Updating',
  healthy: 'Healthy',
  hibernated: 'Hibernated',
  moved: 'Moved',
};

export interface Dot {
  readonly zone: string;
  readonly is: 'healthy' | 'unhealthy' | 'unknown' | 'joining' | 'leaving';
  readonly leader: boolean;
}

/** The part of a tenant document that the list shows. */
export interface FleetRow {
  readonly tenantId: string;
  readonly cell: string;
  readonly phase: TenantDocument['phase'] | 'unreadable';
  readonly version: string;
  readonly size: string;
  /** The database's size as a share of its quota, and its revision; null if they have not been measured. */
  readonly usage: { readonly percent: number; readonly revision: number } | null;
  readonly memberCount: number;
  readonly dots: readonly Dot[];
  readonly status: Status;
  /** The current problem or operation. Empty for a healthy tenant. */
  readonly summary: string;
  readonly labels: Readonly<Record<string, string>>;
}

export function dotOf(member: MemberDocument, tenant: TenantDocument): Dot {
  const { zone, state, role, healthy, isLeader } = member;
  const is =
    state === 'leaving' ? 'leaving' : role !== 'voting' ? 'joining' : healthy ? 'healthy' : 'unhealthy';
  return { zone, is: is === 'healthy' && isUnseen(member, tenant) ? 'unknown' : is, leader: isLeader };
}

/** Why an operator has to act, if that is the case. */
export function attentionReason(tenant: TenantDocument): string | undefined {
  const [todo] = nextStepsIn(tenant);
  const isDue = todo?.urgency === 'now' || (todo?.urgency === 'soon' && !isUnhealthy(tenant));
  return isDue ? `${todo.title}. ${asSentence(messageText(todo.text))}` : undefined;
}

const isDown = (tenant: TenantDocument): boolean =>
  shouldServe(tenant) && readinessOf(tenant).status === 'False';

export function statusOf(tenant: TenantDocument): Status {
  if (tenant.departure) return 'moved';
  if (isDown(tenant)) return 'unavailable';
  if (attentionReason(tenant) !== undefined) return 'attention';
  if (isUnhealthy(tenant)) return 'repairing';
  if (tenant.activity === 'hibernated') return 'hibernated';
  const isIdle = [tenant.operation ?? [], tenant.aside].flat().every(({ startsAt }) => startsAt);
  return tenant.activity === 'serving' && isIdle ? 'healthy' : 'updating';
}

function summaryOf(tenant: TenantDocument): string {
  if (tenant.departure) return readinessOf(tenant).message;
  const isInDoubt =
    isDown(tenant) ||
    nextStepsIn(tenant).some(({ code, urgency }) => code === 'unobserved' && urgency === 'now');
  const down = isInDoubt ? `${readinessOf(tenant).message} ` : '';
  const alarms = firingAlarms(tenant).length > 0 ? `Alarms: ${alarmsText(tenant)}. ` : '';
  return `${down}${attentionReason(tenant) ?? `${alarms}${workText(tenant)}`}`.trimEnd();
}

function workText(tenant: TenantDocument): string {
  const { remediation, reason, operation, paused } = tenant;
  if (remediation && tenant.queued?.urgency === 'repair')
    return `Waiting for its turn: ${remediation.reason}`;
  if (remediation) return messageText(remediation.message) || remediation.reason;
  if (reason) return reason;
  if (operation?.startsAt) return `${kindTitle(operation.kind)}: scheduled for the maintenance window`;
  if (operation) return `${kindTitle(operation.kind)}: ${messageText(operation.message) || operation.state}`;
  return paused ? `Paused by ${paused.by}: ${paused.reason}` : '';
}

const maxSummaryLength = 300;

export function rowOf(tenant: TenantDocument): FleetRow {
  const { tenantId, cell, phase, version, spec, members, usage } = tenant;
  return {
    tenantId,
    cell,
    phase,
    version,
    size: spec.size,
    usage: usage ? { percent: quotaPercent(usage), revision: usage.revision } : null,
    memberCount: spec.members,
    dots: members
      .map((member) => dotOf(member, tenant))
      .sort((a, b) => (a.zone < b.zone ? -1 : a.zone > b.zone ? 1 : 0)),
    status: statusOf(tenant),
    summary: summaryOf(tenant).slice(0, maxSummaryLength),
    labels: labelsOf(tenant.team, spec.labels),
  };
}

/** The row of a tenant whose record the API cannot read. Only its name is known. */
export const unreadableRow = ({ tenantId, problem }: { tenantId: string; problem: string }): FleetRow => ({
  tenantId,
  cell: '',
  phase: 'unreadable',
  version: '',
  size: '',
  usage: null,
  memberCount: 0,
  dots: [],
  status: 'attention',
  summary: `Unreadable record. ${problem}`.slice(0, maxSummaryLength),
  labels: {},
});

/** Sorts by urgency, then by name. */
export const sortByUrgency = (rows: Iterable<FleetRow>): FleetRow[] =>
  [...rows].sort(
    (a, b) =>
      statuses.indexOf(a.status) - statuses.indexOf(b.status) ||
      (a.tenantId < b.tenantId ? -1 : a.tenantId > b.tenantId ? 1 : 0),
  );

const fields: Readonly<Record<string, (row: FleetRow) => string>> = {
  cell: (row) => row.cell,
  phase: (row) => row.phase,
  version: (row) => row.version,
  size: (row) => row.size,
  is: (row) => row.status,
};

/**
 * Parses a query such as `acme phase:degraded version:3.6 label:team=payments`. All terms must match. Fields match by
 * prefix, so `version:3.6` matches every 3.6 release. Other terms are searched for in the name, details and labels.
 */
export function filterOf(query: string): (row: FleetRow) => boolean {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const tests = words.map((word) => {
    const [, name = '', wanted = ''] = /^([a-z]+):(.*)$/.exec(word) ?? [];
    if (name === 'label') return (row: FleetRow) => labelTexts(row).some((text) => text.startsWith(wanted));
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field) return (row: FleetRow) => field(row).startsWith(wanted);
    return (row: FleetRow) =>
      row.tenantId.includes(word) ||
      row.summary.toLowerCase().includes(word) ||
      labelTexts(row).some((text) => text.includes(word));
  });
  return (row) => tests.every((test) => test(row));
}

const labelTexts = ({ labels }: FleetRow): string[] =>
  Object.entries(labels).map(([name, value]) => `${name}=${value}`.toLowerCase());

/** Sets the `name:value` term of a query, or removes it if the value is empty. */
export function withField(query: string, name: string, value: string): string {
  const others = query.split(/\s+/).filter((word) => word !== '' && !word.startsWith(`${name}:`));
  return [...others, ...(value === '' ? [] : [`${name}:${value}`])].join(' ');
}

export const fieldIn = (query: string, name: string): string =>
  query
    .split(/\s+/)
    .find((word) => word.startsWith(`${name}:`))
    ?.slice(name.length + 1) ?? '';

export function countsOf(rows: Iterable<FleetRow>): Readonly<Record<Status, number>> {
  const counts = {
    unavailable: 0,
    attention: 0,
    repairing: 0,
    updating: 0,
    healthy: 0,
    hibernated: 0,
    moved: 0,
  };
  for (const { status } of rows) counts[status] += 1;
  return counts;
}

/** Until all tenants have been read, a count is only a lower bound, and 0 would be false comfort. */
export const countText = (count: number, isComplete: boolean): string =>
  isComplete ? count.toLocaleString('en') : count === 0 ? '…' : `${count.toLocaleString('en')}+`;

/** The distinct values of a field, for a drop-down filter. */
export const valuesOf = (rows: Iterable<FleetRow>, name: string): string[] => {
  const field = fields[name];
  return field ? [...new Set([...rows].map(field))].sort() : [];
};
