// An echo alarm fires during an incident that hits many tenants, such as a zone outage, and for a while afterwards. The
// tenants' composite alarms refer to it, so that the incident pages once instead of once for each tenant.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { EchoKind } from '../../../model/tenant-alarm.ts';

/**
 * "Any single alarm can be included in the rule expressions of as many as 150 composite alarms" (CloudWatch API reference,
 * PutCompositeAlarm), so a cell has several copies of each echo alarm. Tenants are assigned by a hash of their IDs: with
 * 100 on average, a share of 150 is five standard deviations away.
 */
const tenantsPerEcho = 100;

/**
 * The number of copies in a cell of the default size. With fewer, lowering `maxTenantsPerCell` would remove alarms that
 * the rules of composite alarms still refer to.
 */
const fewestEchoes = 3;

export const echoAlarmsFor = (tenants: number): number =>
  Math.max(fewestEchoes, Math.ceil(tenants / tenantsPerEcho));

/** @param number from 1 */
export const echoName = (deploymentName: string, cellId: string, kind: EchoKind, number: number): string =>
  `${deploymentName}-${cellId}-${kind}-${number}`;

export const echoNumberOf = (tenantId: string, echoAlarms: number): number =>
  (fnv1a(tenantId) % echoAlarms) + 1;

export const isEchoName = (name: string): boolean => /-(storm|zone|outage)-echo(-\d+)?$/.test(name);
