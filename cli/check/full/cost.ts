import { hoursPerMonth, prices as p } from '../../../contracts/api/cost/prices.ts';
import { alarmKinds } from '../../../contracts/api/monitoring/alarm-names.ts';
import { maxTenantMetrics } from '../../../contracts/api/monitoring/tenant-metrics.ts';
import { sizeClasses } from '../../../contracts/spec/spec.ts';

/** The most tasks at once: five of each tenant, five more during the restore in place, and a worker. */
const tasks = 16;
const tenants = 2;
const diskGiB = 10;

/** What the run costs in USD an hour, by list prices of us-east-1. */
export function costAnHour(): number {
  const { cpu, memory } = sizeClasses.micro;
  const task =
    (cpu / 1024) * p.fargateVcpu.usd +
    (memory / 1024) * p.fargateMemory.usd +
    (diskGiB * p.gp3.usd) / hoursPerMonth;
  const watching =
    alarmKinds.length * p.alarm.usd + p.compositeAlarm.usd + maxTenantMetrics * p.customMetric.usd;
  return tasks * task + (tenants * watching) / hoursPerMonth;
}
