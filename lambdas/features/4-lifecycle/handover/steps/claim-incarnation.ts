// Keeps an outdated record from replacing a newer cluster. If the table was restored to an earlier time and no member
// answers, only the backup bucket shows that the number of the next incarnation has been used. It holds two kinds of
// evidence: *claims*, which reserve an incarnation's number (docs/development/backup-format.md, "Claims"), and the
// *descriptor*, which is a copy of the tenant's record.

import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import { hasMoved } from '../../../../engine/activity-of.ts';
import type { Descriptors } from '../../../../engine/ports/buckets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { newerThan } from '../../../2-records/backup/descriptor.ts';
import { trustsRetired } from '../../../2-records/certificates/ca.ts';
import { attemptOf } from '../claim.ts';

export interface ClaimDeps {
  readonly descriptors: Pick<Descriptors, 'get' | 'claim' | 'lastClaim'>;
}

/** The timeout of each S3 request in the checks that are skipped if the bucket does not answer. */
const briefWaitMs = 1_000;

const claimantOf = (tenant: TenantRecord) => ({ tenantId: tenant.tenantId, id: tenant.id });
const ownAttempt = (tenant: TenantRecord): string => attemptOf(tenant) ?? tenant.incarnation.token;

/**
 * Claims the number of the next incarnation, which starts in new tasks. Idempotent for the same attempt.
 * @throws ControlPlaneError `record-outdated` if the number has been used; any error of the bucket
 */
export async function claimIncarnation({ descriptors }: ClaimDeps, tenant: TenantRecord): Promise<void> {
  refuseIfOutdated(tenant, await whyUsed(descriptors, tenant));
  const [incarnation, attempt] = [tenant.incarnation.number + 1, ownAttempt(tenant)];
  const winningAttempt = await descriptors.claim(claimantOf(tenant), { incarnation, attempt });
  if (winningAttempt !== attempt) refuseIfOutdated(tenant, claimedBy(incarnation, winningAttempt));
}

/**
 * The check before a step that cannot be undone. It is skipped if the bucket does not answer promptly, because a
 * survivor can continue without S3.
 * @throws ControlPlaneError `record-outdated` if the number of the next incarnation has been used
 */
export async function requireCurrentRecord({ descriptors }: ClaimDeps, tenant: TenantRecord): Promise<void> {
  refuseIfOutdated(tenant, await whyUsed(descriptors, tenant, briefWaitMs).catch(ignoreBucketError));
}

/**
 * The check before an attempt to form a cluster launches members or is given up: according to a later record, the
 * cluster may have formed. It is skipped if the bucket does not answer promptly, because a create needs no S3.
 * @throws ControlPlaneError `record-outdated`
 */
export async function requireUnformed(
  descriptors: Pick<Descriptors, 'get'>,
  tenant: TenantRecord,
): Promise<void> {
  refuseIfOutdated(
    tenant,
    await whyBehindDescriptor(descriptors, tenant, briefWaitMs).catch(ignoreBucketError),
  );
}

/**
 * Claims the recorded incarnation for a survivor that is about to start it in its own task. This claim is written after
 * the record has changed, and names the cluster's token instead of the handover. So even a record that is restored to a
 * time during that very handover does not take the claim for its own.
 */
export async function claimForSeed({ descriptors }: ClaimDeps, tenant: TenantRecord): Promise<void> {
  const { number: incarnation, token: attempt } = tenant.incarnation;
  await descriptors.claim(claimantOf(tenant), { incarnation, attempt }, briefWaitMs).catch(ignoreBucketError);
}

function ignoreBucketError(error: unknown): undefined {
  if (error instanceof ControlPlaneError) return undefined;
  throw error;
}

function refuseIfOutdated({ incarnation, tenantId }: TenantRecord, problem: string | undefined): void {
  if (problem === undefined) return;
  throw new ControlPlaneError(
    'record-outdated',
    `The record is at incarnation ${incarnation.number}, but ${problem}, so nothing is replaced. Repair the record with "nanny rebuild ${tenantId}".`,
  );
}

const claimedBy = (incarnation: number, attempt: string): string =>
  `incarnation ${incarnation} was already claimed in the bucket by ${attempt}`;

/** @returns why the number of the next incarnation cannot be used */
async function whyUsed(
  descriptors: ClaimDeps['descriptors'],
  tenant: TenantRecord,
  timeoutMs?: number,
): Promise<string | undefined> {
  const next = tenant.incarnation.number + 1;
  const [descriptorProblem, last] = await Promise.all([
    whyBehindDescriptor(descriptors, tenant, timeoutMs),
    descriptors.lastClaim(claimantOf(tenant), timeoutMs),
  ]);
  if (descriptorProblem !== undefined || last === undefined || last.incarnation < next)
    return descriptorProblem;
  const isOwn = last.incarnation === next && last.attempt === ownAttempt(tenant);
  return isOwn ? undefined : claimedBy(last.incarnation, last.attempt);
}

/** Only the descriptor shows an incarnation that began without a claim: by a create, or while S3 was down. */
async function whyBehindDescriptor(
  descriptors: Pick<Descriptors, 'get'>,
  tenant: TenantRecord,
  timeoutMs?: number,
): Promise<string | undefined> {
  const { descriptor } = (await descriptors.get(tenant.tenantId, timeoutMs)) ?? {};
  const described = descriptor?.tenant;
  // Ids are ULIDs, which sort by the time of creation.
  if (described !== undefined && described.id > tenant.id)
    return 'the bucket describes a later tenant of the name';
  if (described !== undefined && described.id === tenant.id) {
    const { number, state } = described.incarnation;
    if (number > tenant.incarnation.number) return `its descriptor in the bucket is at ${number}`;
    if (number === tenant.incarnation.number && state === 'formed' && tenant.incarnation.state !== 'formed')
      return 'its descriptor in the bucket shows that this cluster has served';
  }
  const newer = newerThan(tenant, descriptor)?.tenant;
  if (newer && hasMoved(newer)) return 'its descriptor in the bucket shows that the tenant has moved';
  const isCaOutdated = tenant.pki && trustsRetired(tenant.pki, newer?.pki);
  return isCaOutdated ? 'its descriptor in the bucket has a later CA' : undefined;
}
