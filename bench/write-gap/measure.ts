import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../contracts/lib/errors.ts';
import type { MemberDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { timelineOf } from '../../test/e2e/support/cloud/timeline.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { thisMachine } from '../../test/e2e/support/recovery-times/machine.ts';
import {
  type GapRow,
  type GapRun,
  isPlanned,
  isSilent,
} from '../../test/e2e/support/recovery-times/write-gaps.ts';
import { namesOf } from '../../test/e2e/support/scenarios/operating.ts';
import { startClients, type WantedClients } from './client.ts';
import { analyzeGap, breakdownOf } from './gap.ts';
import { startKubernetes } from './kubernetes.ts';
import { describeMark } from './report.ts';
import { scenarios } from './scenarios.ts';
import { type MeasuredTenant, tenantId } from './tenant.ts';

/** The clients work at least this long before the event, so that some of their writes are in S3. */
const warmUpMs = 10_000;
/**
 * How long after the event is done a client without a keepalive may take to return. On a silent host it hangs until TCP
 * gives up, which takes about 15 minutes (`tcp_retries2` in tcp(7)).
 */
const giveUpMs = 15_000;

const clientsFor = (row: GapRow): WantedClients => ({
  ...(isSilent(row) && { settings: ['default', 'recommended'] }),
  extra: isPlanned(row) ? 'list' : 'prober',
});

/** @returns when an operator was first asked */
async function approveUntilHealthy(tenant: MeasuredTenant, gone: readonly MemberDocument[]) {
  let askedAt: number | undefined;
  await tenant.healthy(gone, async ({ question }) => {
    if (!question) return;
    askedAt ??= Date.now();
    await tenant.approve(question.id);
  });
  return askedAt;
}

/**
 * Causes the row's event under working clients, and records until the tenant is healthy and the clients work again. A row of
 * planned work also includes the work that follows it.
 * @returns the result, and the promises that the tenant has broken
 * @throws Error with what was recorded if the tenant does not recover
 */
export async function measureRow(tenant: MeasuredTenant, row: GapRow, withKubernetes: boolean) {
  const { cloud } = tenant;
  const scenario = scenarios[row];
  await scenario.prepare?.(tenant);
  const kubernetes = withKubernetes && isPlanned(row) ? await startKubernetes(cloud) : undefined;
  const clients = await startClients(cloud, tenantId, clientsFor(row));
  let eventAt = Date.now();
  const record = async () => ({
    eventAt,
    clients: clients.logs,
    probes: clients.probes,
    timeline: await timelineOf(cloud, tenantId),
  });
  try {
    await sleep(warmUpMs);
    await clients.work();
    const before = await tenant.read();
    eventAt = Date.now();
    const { gone = [], restoredRevision } = (await scenario.act(tenant)) ?? {};
    const askedAt = await approveUntilHealthy(tenant, gone);
    const repairMs = Date.now() - eventAt;
    await sleep(scenario.afterMs ?? 0);
    if (isPlanned(row)) await tenant.settled();
    await clients.work(giveUpMs);
    await clients.stop();
    const after = await tenant.healthy();
    const missing = await until('the keys to be read back', () => clients.missingAt(after.endpoints));
    const run: GapRun = {
      at: new Date(eventAt).toISOString(),
      machine: thisMachine(),
      database: tenant.database,
      repairMs,
      askedMs: askedAt && askedAt - eventAt,
      ...analyzeGap({ ...(await record()), missing, restoredRevision }),
    };
    const accountedFor = [...namesOf(after), ...gone.map(({ name }) => name)];
    const removed = namesOf(before).filter((name) => !accountedFor.includes(name));
    const problems = [
      run.lost > 0 && !scenario.mayLoseWrites && `${run.lost} acknowledged writes were lost`,
      isPlanned(row) && removed.length > 0 && `healthy members were removed: ${removed.join(', ')}`,
      askedAt && !isSilent(row) && 'an operator was asked',
      after.memoryKill && 'a member ran out of memory',
      kubernetes && !(await kubernetes.hasKeptLeadership()) && 'kube-controller-manager lost its leadership',
    ].filter((problem) => typeof problem === 'string');
    return { run, problems };
  } catch (error) {
    const marks = await record().then(breakdownOf, () => []);
    throw new Error([messageOf(error), ...marks.map(describeMark)].join('\n'), { cause: error });
  } finally {
    await clients.stop();
    await kubernetes?.stop();
    if (isSilent(row)) await cloud.cloud.hurt.act({ do: 'heal' });
  }
}
