// The snapshots with which `nanny compare` shows how the members' data differs.

import * as z from 'zod';
import { incarnationOfKey } from '../../../../../contracts/backup/keys.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { copiesOf, disputeOf } from '../../../../model/record/consistency.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

export const memberCopySchema = z.strictObject({
  member: z.string(),
  key: z.string(),
  sha256: z.string(),
  bytes: z.int(),
  revision: z.int(),
});
type MemberCopy = z.infer<typeof memberCopySchema>;

/** The snapshots that the repair or a recovery has saved, in the order of the members' names. @throws ApiError */
export function requireCopies(tenant: TenantRecord): MemberCopy[] {
  const { tenantId, members, incarnation } = tenant;
  if (disputeOf(tenant) === undefined)
    throw new ApiError(
      'conflict',
      `The members of "${tenantId}" are not known to differ, so there is nothing to compare.`,
    );

  const found = new Map<string, MemberCopy>();
  for (const { from: member, source } of handoverOf(tenant)?.saved ?? []) {
    const { key, sha256, bytes, revision } = source;
    if (member in members && incarnationOfKey(key) === incarnation.number)
      found.set(member, { member, key, sha256, bytes, revision });
  }
  const copies = Object.entries(copiesOf(tenant));
  for (const [member, { key, saved }] of copies) if (saved) found.set(member, { member, key, ...saved });

  const uploading = copies.filter(([, { saved, problem }]) => !saved && !problem);
  if (found.size > 0 && (uploading.length === 0 || handoverOf(tenant)))
    return [...found.values()].sort((a, b) => a.member.localeCompare(b.member));
  const problem = copies.find(([, copy]) => copy.problem)?.[1].problem;
  const next = problem
    ? `The last upload failed: ${problem}`
    : `They are saved if the repair cannot tell which copy is right. To follow it: nanny get ${tenantId}`;
  throw new ApiError('conflict', `The snapshots of the members of "${tenantId}" are not ready. ${next}`);
}
