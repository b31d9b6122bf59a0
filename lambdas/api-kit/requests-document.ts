import * as z from 'zod';
import { type ActivityName, activities } from '../engine/activities.ts';
import { activityOf } from '../engine/activity-of.ts';
import { isBeingDeleted } from '../model/deletion.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { type Refusal, type RequestName, requestRules, whyNoCancellation } from './refusals.ts';

const requestNames = Object.keys(requestRules) as RequestName[];

export const acceptanceSchema = z.strictObject({
  accepted: z.boolean(),
  /** For a refusal: the `code` of the route's 409, and the beginning of its `detail`. */
  code: z.string().optional(),
  reason: z.string().optional(),
});

type Acceptance = z.infer<typeof acceptanceSchema>;

const byRequest = <T>(entryOf: (name: RequestName) => T) =>
  Object.fromEntries(requestNames.map((name) => [name, entryOf(name)])) as Record<RequestName, T>;

/** The fields of the tenant document that say what the tenant is doing and which requests it accepts. */
export const requestsDocumentSchema = z.strictObject({
  activity: z.enum(Object.keys(activities) as ActivityName[]),
  requests: z.strictObject(byRequest(() => acceptanceSchema)),
  /** Whether each open operation can be cancelled, by its id. */
  cancellations: z.record(z.string(), acceptanceSchema),
});

const acceptanceOf = (refusal: Refusal | undefined): Acceptance =>
  refusal ? { accepted: false, code: refusal.code, reason: refusal.reason } : { accepted: true };

export function requestsDocument(tenant: TenantRecord): z.infer<typeof requestsDocumentSchema> {
  const open = [tenant.operation ?? [], tenant.remediation ?? [], tenant.deferred ?? []].flat();
  return {
    activity: isBeingDeleted(tenant) ? 'deleting' : activityOf(tenant).name,
    requests: byRequest((name) => acceptanceOf(requestRules[name](tenant))),
    cancellations: Object.fromEntries(
      open.map((each) => [each.operationId, acceptanceOf(whyNoCancellation(tenant, each))]),
    ),
  };
}
