// The control plane's names and assumptions, which `nanny check` compares with what it finds in AWS.

export { tenantTag } from '../adapters/tags.ts';
export { initializationRate } from '../features/4-lifecycle/handover/disk-loading.ts';
export { isEchoName } from '../features/5-oversight/monitoring/echo-alarms.ts';
export { stopLimitMs } from '../model/task.ts';
