import type { AlarmsOf, MetricAlarm } from '../../model/alarm.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { expiringOf } from '../certificates/expiry.ts';
import { type AlarmSettings, alarmName, alarmsOf, runbookOf, warningKind } from './alarms.ts';

/** A warning can last for weeks. In the tenant's composite alarm, it would mask every page during that time. */
export const warningAlarm = (tenantId: string, settings: AlarmSettings): MetricAlarm => ({
  name: alarmName(settings.deploymentName, tenantId, warningKind),
  description:
    `${tenantId}: A long-lived client certificate or a client CA is about to expire. "nanny get" shows the command that renews it. ` +
    `What to do: ${runbookOf(settings.runbookUrl, warningKind)}`,
  metric: 'ExpiringClientCertificates',
  above: 0,
  periodSeconds: 300,
  periods: 1,
  notifies: true,
});

/** `alarmsOf`, and the warning alarm while the tenant has a warning. */
export function alarmsWithWarnings(
  tenant: TenantRecord,
  settings: AlarmSettings,
  now: Date,
): AlarmsOf | undefined {
  const alarms = alarmsOf(tenant, settings);
  if (alarms === undefined || expiringOf(tenant, now).length === 0) return alarms;
  return { ...alarms, metric: [...alarms.metric, warningAlarm(tenant.tenantId, settings)] };
}
