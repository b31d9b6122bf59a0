import type { TenantDocument } from '../../../lambdas/api/tenant-document.ts';
import type { Condition } from '../../../lambdas/model/condition.ts';
import { plural } from '../../format.ts';
import type { TenantList } from '../../list-tenants.ts';
import { type Outcome, ok, problem, warning } from '../finding.ts';

export const listed = (entries: readonly string[], most = 5): string =>
  `${entries.slice(0, most).join(', ')}${entries.length > most ? ` and ${entries.length - most} more` : ''}`;

/** The tenants that should be running. */
const awake = (tenants: readonly TenantDocument[]): TenantDocument[] =>
  tenants.filter(({ phase }) => phase !== 'hibernated' && phase !== 'deleting' && phase !== 'creating');

export function judgeTenants({ items: tenants, unreadable }: TenantList): Outcome {
  if (tenants.length + unreadable.length === 0) return ok('none');
  const unhealthy = tenants.filter(
    ({ phase, paused }) => ['degraded', 'recovering', 'failed'].includes(phase) || paused !== null,
  );
  const unseen = awake(tenants).filter(({ conditions }) =>
    conditions.some(({ type, reason }) => type === 'Ready' && reason === 'NotSeenLately'),
  );
  const problems = [
    ...unreadable.map(({ tenantId }) => `${tenantId} is unreadable`),
    ...unhealthy.map(({ tenantId, phase, paused }) => `${tenantId} is ${paused === null ? phase : 'paused'}`),
    ...unseen.map(({ tenantId }) => `${tenantId} has not been seen lately`),
  ];
  if (problems.length === 0) return ok(`${plural(tenants.length, 'tenant')}, all healthy`);
  const [first] = [...unreadable, ...unhealthy, ...unseen];
  return problem(
    listed(problems),
    `See why: nanny get ${first?.tenantId}, nanny timeline ${first?.tenantId}`,
  );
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
    return ok(`no first backup yet: ${listed(unknown.map(({ tenantId }) => tenantId))}`);
  return ok(tenants.length === 0 ? 'no tenants' : 'all fresh, and verified where a drill was due');
}

/** Member certificates renew automatically. An operator must act when clients do not trust a new CA. */
export function judgeCertificates(tenants: readonly TenantDocument[], now: Date): Outcome {
  const dayMs = 86_400_000;
  const refused = tenants.filter(({ certificateAuthority }) => certificateAuthority?.rotation?.refusedBy);
  const expiring = tenants.filter(
    ({ certificateAuthority }) =>
      certificateAuthority !== null &&
      Date.parse(certificateAuthority.validUntil) - now.getTime() < 90 * dayMs,
  );
  const [first] = [...expiring, ...refused];
  if (first === undefined)
    return ok(
      tenants.length === 0 ? 'no tenants' : 'every certificate authority is valid for 90 days or more',
    );
  const problems = [
    ...expiring.map(
      ({ tenantId, certificateAuthority }) =>
        `the certificate authority of ${tenantId} expires on ${certificateAuthority?.validUntil.slice(0, 10)}`,
    ),
    ...refused.map(({ tenantId }) => `clients of ${tenantId} trust only the old certificate authority`),
  ];
  const judge = expiring.length > 0 ? problem : warning;
  return judge(listed(problems), `See which clients have to be restarted: nanny get ${first.tenantId}`);
}

/** @param definitions newest task definitions of the deployment */
export function judgeImages(tenants: readonly TenantDocument[], definitions: readonly string[]): Outcome {
  const old = awake(tenants).filter(({ members }) =>
    members.some(
      ({ made }) => made?.taskDefinition !== undefined && !definitions.includes(made.taskDefinition),
    ),
  );
  const [first] = old;
  if (first === undefined)
    return ok(tenants.length === 0 ? 'no tenants' : 'all members run the image of the deployment');
  return warning(
    `members of these tenants run an older image: ${listed(old.map(({ tenantId }) => tenantId))}`,
    `Bring them up to date: nanny upgrade ${first.tenantId}, or all of them: nanny fleet patch --version ${first.version}`,
  );
}
