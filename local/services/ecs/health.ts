import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerRecord, HealthCheck, HealthStatus } from './model.ts';
import type { RunningContainer } from './runtime.ts';

/**
 * Runs a container's health check until the container exits. Failures during the start period count only after a first
 * success (ECS API reference, HealthCheck). ECS reports the result, and does not stop an unhealthy standalone task.
 */
export async function watchHealth(
  check: HealthCheck,
  container: Pick<RunningContainer, 'exec' | 'exited'>,
  report: (status: HealthStatus) => void,
): Promise<void> {
  if (container.exec === undefined) return;
  const [form, ...words] = check.command;
  const command = form === 'CMD-SHELL' ? ['/bin/sh', '-c', words.join(' ')] : words;
  const ended = new AbortController();
  void container.exited.finally(() => ended.abort()).catch(() => {});
  let countsFrom = Date.now() + check.startPeriod * 1000;
  let failures = 0;
  for (;;) {
    await sleep(check.interval * 1000, undefined, { signal: ended.signal }).catch(() => {});
    if (ended.signal.aborted) return;
    const passed = await container.exec(command, check.timeout * 1000);
    if (ended.signal.aborted) return;
    if (passed) {
      [countsFrom, failures] = [0, 0];
      report('HEALTHY');
    } else if (Date.now() >= countsFrom && ++failures >= check.retries) report('UNHEALTHY');
  }
}

/** Only containers that are essential and have a health check count for a task (ECS API reference, HealthCheck). */
export function taskHealth(checked: readonly Pick<ContainerRecord, 'healthStatus'>[]): HealthStatus {
  if (checked.some(({ healthStatus }) => healthStatus === 'UNHEALTHY')) return 'UNHEALTHY';
  const healthy = checked.length > 0 && checked.every(({ healthStatus }) => healthStatus === 'HEALTHY');
  return healthy ? 'HEALTHY' : 'UNKNOWN';
}
