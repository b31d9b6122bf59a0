import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { attemptOf } from '../model/claim.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { idOf } from '../model/tenant-identity.ts';
import type { Descriptors } from '../ports.ts';

export interface ClaimDeps {
  readonly descriptors: Pick<Descriptors, 'get' | 'claim' | 'lastClaim'>;
}

/** For each request of a caller that can do without the bucket. */
const briefWaitMs = 1_000;

/**
 * Claims the number of the tenant's next incarnation, as the last check before the cluster is replaced. If the table was
 * restored to an earlier time and all members have stopped since, only the bucket shows that the number has been used.
 * Idempotent for the same attempt.
 *
 * @param options.optional goes on without a claim if the bucket does not answer promptly
 * @throws ControlPlaneError `record-outdated` if the number has been used; any error of the bucket, unless `optional`
 */
export async function claimIncarnation(
  { descriptors }: ClaimDeps,
  tenant: TenantRecord,
  { optional = false } = {},
): Promise<void> {
  const problem = await tryClaim(descriptors, tenant, optional ? briefWaitMs : undefined).catch(
    (error: unknown) => {
      if (optional && error instanceof ControlPlaneError) return undefined;
      throw error;
    },
  );
  if (problem === undefined) return;
  throw new ControlPlaneError(
    'record-outdated',
    `The record is at incarnation ${tenant.incarnation.number}, but ${problem}, so nothing is replaced. Repair the record with "nanny rebuild ${tenant.tenantId}".`,
  );
}

/** @returns why the number cannot be used */
async function tryClaim(
  descriptors: ClaimDeps['descriptors'],
  tenant: TenantRecord,
  timeoutMs: number | undefined,
): Promise<string | undefined> {
  const { tenantId } = tenant;
  const [id, incarnation] = [idOf(tenant), tenant.incarnation.number + 1];
  // Only the descriptor shows an incarnation that began without a claim, under an earlier release or while S3 was down.
  // It also exposes a record that was rewound into the very attempt that holds the claim.
  const described = (await descriptors.get(tenantId, timeoutMs))?.descriptor?.tenant;
  if (described !== undefined && idOf(described) > id)
    return 'the bucket describes a later tenant of the name';
  if (described !== undefined && idOf(described) === id) {
    const { number, state } = described.incarnation;
    if (number >= incarnation) return `its descriptor in the bucket is at ${number}`;
    if (number === tenant.incarnation.number && state === 'formed' && tenant.incarnation.state !== 'formed')
      return 'its descriptor in the bucket shows that this cluster has served';
  }
  // So does a later claim. A caller that cannot wait has a member which answers in the recorded incarnation.
  const last = timeoutMs === undefined ? await descriptors.lastClaim({ tenantId, id }) : undefined;
  if (last !== undefined && last.incarnation > incarnation)
    return `incarnation ${last.incarnation} was already claimed in the bucket by ${last.attempt}`;
  const attempt = attemptOf(tenant) ?? tenant.incarnation.token;
  const holder = await descriptors.claim({ tenantId, id }, { incarnation, attempt }, timeoutMs);
  return holder === attempt
    ? undefined
    : `incarnation ${incarnation} was already claimed in the bucket by ${holder}`;
}
