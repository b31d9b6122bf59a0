import type { Condition, TenantDocument } from '../../../client/api/documents.ts';
import { readinessOf, shouldServe } from '../../../client/text/readiness.ts';
import { listed } from '../../../contracts/api/amounts.ts';
import { minorOf } from '../../../contracts/etcd/versions.ts';
import { dayMs } from '../../../contracts/lib/time-units.ts';
import type { TenantList } from '../../deployment/list-tenants.ts';
import { plural } from '../../output/format.ts';
import { deprecationsOf } from '../../terminal/deprecations.ts';
import { note, type Outcome, ok, problem, warning } from '../finding.ts';

/** The tenants that should be running. */
const awake = (tenants: readonly TenantDocument[]): TenantDocument[] => tenants.filter(shouldServe);

function problemOf(tenant: TenantDocument): string | undefined {
  const { phase, paused } = tenant;
  const { status, reason } = readinessOf(tenant);
  if (shouldServe(tenant) && status !== 'True') {
    if (reason === 'NotSeenLately') return 'has not been seen lately';
    return `${status === 'False' ? 'is not ready' : 'may not be ready'} (${reason})`;
  }
  if (paused !== null) return 'is paused';
  return ['degraded', 'recovering', 'failed'].includes(phase) ? `is ${phase}` : undefined;
}

export function judgeTenants({ items: tenants, unreadable }: TenantList): Outcome {
  if (tenants.length + unreadable.length === 0) return note('none');
  const problems = [
    ...unreadable.map(({ tenantId }) => ({ tenantId, text: 'is unreadable' })),
    ...tenants.map((tenant) => ({ tenantId: tenant.tenantId, text: problemOf(tenant) })),
    ...tenants
      .filter(({ losses }) => losses.length > 0)
      .map(({ tenantId }) => ({ tenantId, text: 'has an unacknowledged loss of writes' })),
  ].filter(({ text }) => text !== undefined);
  const [first] = problems;
  if (first !== undefined)
    return problem(
      listed(problems.map(({ tenantId, text }) => `${tenantId} ${text}`)),
      `See why: nanny get ${first.tenantId}, nanny timeline ${first.tenantId}`,
    );
  const states = Map.groupBy(tenants, (tenant) => (shouldServe(tenant) ? 'ready' : tenant.phase));
  const counts = [...states].map(([state, { length }]) => `${length} ${state}`);
  return (states.has('ready') ? ok : note)(`${plural(tenants.length, 'tenant')}: ${counts.join(', ')}`);
}

export function judgeBackups(tenants: readonly TenantDocument[]): Outcome {
  const conditions = [...awake(tenants), ...tenants.filter(({ phase }) => phase === 'hibernated')].flatMap(
    ({ tenantId, conditions: all }) => all.map((condition) => ({ tenantId, ...condition })),
  );
  const bad = conditions.filter(
    ({ type, status }) => ['BackupFresh', 'BackupProven'].includes(type) && status === 'False',
  );
  const unknown = conditions.filter(({ type, status }) => type === 'BackupFresh' && status === 'Unknown');
  const isNew = ({ reason }: Condition): boolean => reason === 'NoBackupYet';
  const found = bad.length > 0 ? bad : unknown.filter((condition) => !isNew(condition));
  const [first] = found;
  if (first !== undefined) {
    return (bad.length > 0 ? problem : warning)(
      listed(found.map(({ tenantId, reason }) => `${tenantId}: ${reason}`)),
      `See why: nanny backup list ${first.tenantId}, nanny get ${first.tenantId}`,
    );
  }
  if (unknown.length > 0)
    return note(`no first backup yet: ${listed(unknown.map(({ tenantId }) => tenantId))}`);
  return tenants.length === 0 ? note('no tenants') : ok('all fresh, and verified where a drill was due');
}

/** What an operator has to do about a tenant's certificates. Member certificates renew automatically. */
function certificateFindings(tenant: TenantDocument, now: Date): Outcome[] {
  const { tenantId, certificateAuthority: ca, expiring } = tenant;
  const daysUntil = (at: string) => (Date.parse(at) - now.getTime()) / dayMs;
  const restart = `See which clients have to be restarted: nanny get ${tenantId}`;
  const findings = expiring.map(({ id, user, notAfter, renew }) =>
    (daysUntil(notAfter) < 1 ? problem : warning)(
      `${user === null ? 'a client CA' : `the certificate of user "${user}"`} of ${tenantId} ${daysUntil(notAfter) > 0 ? 'expires' : 'expired'} on ${notAfter.slice(0, 10)}`,
      `To renew it: ${renew} (if it is no longer needed: nanny cert dismiss ${tenantId} ${id})`,
    ),
  );
  if (ca && daysUntil(ca.validUntil) < 90)
    findings.push(
      problem(`the certificate authority of ${tenantId} expires on ${ca.validUntil.slice(0, 10)}`, restart),
    );
  if (ca?.rotation?.refusedBy)
    findings.push(warning(`clients of ${tenantId} trust only the old certificate authority`, restart));
  return findings;
}

export function judgeCertificates(tenants: readonly TenantDocument[], now: Date): Outcome {
  const findings = tenants
    .flatMap((tenant) => certificateFindings(tenant, now))
    .sort((a, b) => Number(b.level === 'problem') - Number(a.level === 'problem'));
  const [first] = findings;
  if (first !== undefined) return { ...first, says: listed(findings.map(({ says }) => says)) };
  if (!tenants.some(({ certificateAuthority }) => certificateAuthority))
    return note(tenants.length === 0 ? 'no tenants' : 'no tenant has a certificate authority yet');
  const clients = tenants.every(({ expiring }) => expiring)
    ? 'no client certificate or client CA needs renewal'
    : 'client certificates are not checked by this deployment';
  return ok(`every tenant's CA is valid for 90 days or more; ${clients}`);
}

/** @param definitions newest task definitions of the deployment */
export function judgeImages(tenants: readonly TenantDocument[], definitions: readonly string[]): Outcome {
  const old = awake(tenants).filter(({ members }) =>
    members.some(
      ({ made }) => made?.taskDefinition !== undefined && !definitions.includes(made.taskDefinition),
    ),
  );
  const [first] = old;
  if (!awake(tenants).some(({ members }) => members.some(({ made }) => made)))
    return note(tenants.length === 0 ? 'no tenants' : 'no members to check');
  if (first === undefined) return ok('all members run the image of the deployment');
  return warning(
    `members of these tenants run an older image: ${listed(old.map(({ tenantId }) => tenantId))}`,
    `Bring them up to date: nanny upgrade ${first.tenantId}, or all of them: nanny fleet patch --version ${minorOf(first.version)}`,
  );
}

export function judgeVersions(tenants: readonly TenantDocument[]): Outcome {
  if (tenants.length === 0) return note('no tenants');
  const found = deprecationsOf(tenants);
  if (found.length === 0) return ok('no tenant uses a deprecated version');
  const prerequisites = new Set(found.flatMap(({ prerequisite }) => prerequisite ?? []));
  const commands = new Set(found.map(({ command }) => command));
  return warning(
    found.map(({ tenantIds, text }) => `${listed(tenantIds)}: ${text}`).join(' '),
    [...prerequisites, `To patch: ${[...commands].join(', ')}`].join(' '),
  );
}
