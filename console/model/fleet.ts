import type { MemberDocument, TenantDocument } from './types.ts';

/** How urgent a tenant is, the most urgent first. */
export const standings = ['person', 'broken', 'busy', 'well', 'asleep'] as const;
export type Standing = (typeof standings)[number];

export const standingNames: Readonly<Record<Standing, string>> = {
  person: 'Needs you',
  broken: 'Being repaired',
  busy: 'Changing',
  well: 'Well',
  asleep: 'Asleep',
};

export interface Dot {
  readonly zone: string;
  readonly is: 'well' | 'ill' | 'coming' | 'leaving';
  readonly leads: boolean;
}

/** What the list shows of a tenant: a fortieth of its document. */
export interface FleetRow {
  readonly tenantId: string;
  readonly cell: string;
  readonly phase: TenantDocument['phase'] | 'unreadable';
  readonly version: string;
  readonly size: string;
  readonly wanted: number;
  readonly dots: readonly Dot[];
  readonly standing: Standing;
  /** What is the matter, or under way; '' for a tenant that is well. */
  readonly says: string;
  readonly labels: Readonly<Record<string, string>>;
}

export function dotOf(member: MemberDocument): Dot {
  const { zone, state, role, healthy, isLeader } = member;
  const is = state === 'leaving' ? 'leaving' : role !== 'voting' ? 'coming' : healthy ? 'well' : 'ill';
  return { zone, is, leads: isLeader };
}

const conditionOf = ({ conditions }: TenantDocument, type: string) =>
  conditions.find((condition) => condition.type === type);

/** Why a person has to do something; undefined when none has to. */
export function askedOfAPerson(tenant: TenantDocument): string | undefined {
  const { remediation, phase, reason, paused, certificateAuthority } = tenant;
  if (remediation?.waitsForApproval) return `A recovery waits for your approval: ${remediation.reason}`;
  if (phase === 'failed') return reason ?? 'The tenant has failed.';
  const one = conditionOf(tenant, 'ClusterIdConsistent');
  if (one?.status === 'False') return one.message;
  if (paused && isHurt(tenant)) return `Repairs are off since ${paused.by} paused it: ${paused.reason}`;
  const refused = certificateAuthority?.rotation?.refusedBy;
  if (refused)
    return `Clients at ${refused.addresses.join(', ')} do not know the new certificate authority: restart them.`;
  return undefined;
}

const isHurt = (tenant: TenantDocument): boolean =>
  tenant.phase === 'degraded' || tenant.phase === 'recovering' || tenant.remediation !== null;

export function standingOf(tenant: TenantDocument): Standing {
  if (askedOfAPerson(tenant) !== undefined) return 'person';
  if (isHurt(tenant)) return 'broken';
  if (tenant.phase === 'hibernated') return 'asleep';
  return tenant.phase === 'available' && tenant.operation === null ? 'well' : 'busy';
}

function says(tenant: TenantDocument): string {
  const asked = askedOfAPerson(tenant);
  if (asked !== undefined) return asked;
  const { remediation, reason, operation, paused } = tenant;
  if (remediation) return remediation.message || remediation.reason;
  if (reason) return reason;
  if (operation) return `${operation.kind}: ${operation.message || operation.state}`;
  return paused ? `Paused by ${paused.by}: ${paused.reason}` : '';
}

const longest = 300;

export function rowOf(tenant: TenantDocument): FleetRow {
  const { tenantId, cell, phase, version, spec, members } = tenant;
  return {
    tenantId,
    cell,
    phase,
    version,
    size: spec.size,
    wanted: spec.members,
    dots: members.map(dotOf).sort((a, b) => (a.zone < b.zone ? -1 : a.zone > b.zone ? 1 : 0)),
    standing: standingOf(tenant),
    says: says(tenant).slice(0, longest),
    labels: spec.labels ?? {},
  };
}

/** The row of a tenant whose record the API cannot read. Only its name is known. */
export const unreadableRow = ({ tenantId, problem }: { tenantId: string; problem: string }): FleetRow => ({
  tenantId,
  cell: '',
  phase: 'unreadable',
  version: '',
  size: '',
  wanted: 0,
  dots: [],
  standing: 'person',
  says: `Unreadable record. ${problem}`.slice(0, longest),
  labels: {},
});

/** What needs a person first, then what is being repaired or changed; by name within each. */
export const inOrder = (rows: Iterable<FleetRow>): FleetRow[] =>
  [...rows].sort(
    (a, b) =>
      standings.indexOf(a.standing) - standings.indexOf(b.standing) ||
      (a.tenantId < b.tenantId ? -1 : a.tenantId > b.tenantId ? 1 : 0),
  );

const fields: Readonly<Record<string, (row: FleetRow) => string>> = {
  cell: (row) => row.cell,
  phase: (row) => row.phase,
  version: (row) => row.version,
  size: (row) => row.size,
  is: (row) => row.standing,
};

/**
 * `acme`, `phase:degraded`, `version:3.6`, `label:team=payments`: every word has to fit. A field fits by its beginning, so that a
 * minor stands for its releases; any other word is looked for in the name and in what is said of the tenant.
 */
export function filterOf(query: string): (row: FleetRow) => boolean {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const tests = words.map((word) => {
    const [, name = '', wanted = ''] = /^([a-z]+):(.*)$/.exec(word) ?? [];
    if (name === 'label') return (row: FleetRow) => labelTexts(row).some((text) => text.startsWith(wanted));
    const field = fields[name];
    if (field) return (row: FleetRow) => field(row).startsWith(wanted);
    return (row: FleetRow) =>
      row.tenantId.includes(word) ||
      row.says.toLowerCase().includes(word) ||
      labelTexts(row).some((text) => text.includes(word));
  });
  return (row) => tests.every((test) => test(row));
}

const labelTexts = ({ labels }: FleetRow): string[] =>
  Object.entries(labels).map(([name, value]) => `${name}=${value}`.toLowerCase());

/** Sets, changes or takes away `name:value` of a query, as the lists above the table do. */
export function withField(query: string, name: string, value: string): string {
  const others = query.split(/\s+/).filter((word) => word !== '' && !word.startsWith(`${name}:`));
  return [...others, ...(value === '' ? [] : [`${name}:${value}`])].join(' ');
}

export const fieldIn = (query: string, name: string): string =>
  query
    .split(/\s+/)
    .find((word) => word.startsWith(`${name}:`))
    ?.slice(name.length + 1) ?? '';

export function countsOf(rows: Iterable<FleetRow>): Readonly<Record<Standing, number>> {
  const counts = { person: 0, broken: 0, busy: 0, well: 0, asleep: 0 };
  for (const { standing } of rows) counts[standing] += 1;
  return counts;
}

/** Every value that there is, for a list to choose from. */
export const valuesOf = (rows: Iterable<FleetRow>, name: string): string[] => {
  const field = fields[name];
  return field ? [...new Set([...rows].map(field))].sort() : [];
};
