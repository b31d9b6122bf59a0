import { without } from '../../../../lambdas/model/part.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { recordsOf } from '../cloud/record.ts';

/** A member that is out of service returns at once instead of after two minutes, and its next fault is no relapse. */
export const forgetMitigation = (cloud: TestCloud, tenantId: string): Promise<void> =>
  recordsOf(cloud).change(tenantId, (record) => without(record, 'slowness'));

/** Whether the control plane finds no member slow, and none is out of service. */
export async function isResponsive(cloud: TestCloud, tenantId: string): Promise<boolean> {
  const { conditions } = await cloud.tenant(tenantId);
  return conditions.some(({ type, status }) => type === 'MembersResponsive' && status === 'True');
}
