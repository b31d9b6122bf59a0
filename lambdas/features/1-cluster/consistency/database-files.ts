// Judges a member's independence (lineage.ts) by its database file. A database from the leader replaces that file, so a
// member that still has the file of the last agreement is no copy, even if it has been restarted or cut off since.

import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import { withConsistency } from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { agreementOf, isIndependent } from './lineage.ts';

/** Returns the same record if there is no news. */
export function withDatabaseFilesSeen(
  before: TenantRecord,
  observation: Observation,
  now: Date,
): TenantRecord {
  return membersIn(before, 'voting').reduce((tenant, { name }) => {
    const status = statusOf(name, tenant, observation);
    const file = status?.databaseFile;
    return file === undefined ? tenant : withFileSeen(tenant, { name, file, serves: isServing(status) }, now);
  }, before);
}

function withFileSeen(
  tenant: TenantRecord,
  { name, file, serves }: { name: string; file: string; serves: boolean },
  now: Date,
): TenantRecord {
  const agreed = agreementOf(tenant);
  if (agreed === undefined) return tenant;
  const withAgreed = (change: Partial<typeof agreed>) =>
    withConsistency(tenant, { agreed: { ...agreed, ...change } });
  const agreedFile = agreed.files?.[name];

  if (!isIndependent(tenant, name)) {
    // A member that does not serve may be receiving a database right now.
    const isBackWithOwnFile = serves && file === agreedFile && agreed.awayAt?.[name] !== undefined;
    const { [name]: _back, ...awayAt } = agreed.awayAt ?? {};
    return isBackWithOwnFile ? withAgreed({ awayAt }) : tenant;
  }
  // The founding members agree without a comparison, so their files are noted when they are first seen to serve.
  if (agreedFile === undefined)
    return serves ? withAgreed({ files: { ...agreed.files, [name]: file } }) : tenant;
  return file === agreedFile
    ? tenant
    : withAgreed({ awayAt: { ...agreed.awayAt, [name]: now.toISOString() } });
}
