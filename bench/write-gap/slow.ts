import { setTimeout as sleep } from 'node:timers/promises';
import { ports } from '../../contracts/etcd/addresses.ts';
import type { ChaosAction } from '../../local/chaos/actions.ts';
import { timelineOf } from '../../test/e2e/support/cloud/timeline.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { thisMachine } from '../../test/e2e/support/recovery-times/machine.ts';
import {
  partsOf,
  type SlowFault,
  type SlowRow,
  type SlowRun,
  slowLimitsMs,
} from '../../test/e2e/support/recovery-times/slow-members.ts';
import { forgetMitigation, isResponsive } from '../../test/e2e/support/scenarios/mitigation.ts';
import { type ClientLog, startClients } from './client.ts';
import { analyzeGap } from './gap.ts';
import { describeMark } from './report.ts';
import { type MeasuredTenant, patience, tenantId } from './tenant.ts';

const faults: Readonly<Record<SlowFault, (member: string) => ChaosAction>> = {
  disk: (member) => ({ do: 'slow-disk', member, ms: 150 }),
  stall: (member) => ({ do: 'slow-disk', member, ms: 3_000, alternateMs: 20_000 }),
  processor: (member) => ({ do: 'slow', member, share: 0.8, periodMs: 500 }),
  loss: (member) => ({ do: 'partition', member, from: ['peers', 'clients'], lossPercent: 20 }),
  cut: (member) => ({ do: 'partition', member, from: ['peers'], port: ports.peer }),
};

const baselineMs = 10_000;
const intervalMs = 2_000;

/** When the last interval ended in which a client had a failure, or less than half of its rate before `faultAt`. */
export function lastTroubleAt(clients: readonly ClientLog[], faultAt: number, now: number): number {
  const isTroubled = ({ events }: ClientLog, end: number): boolean => {
    const rate = (kind: string, to: number, ms: number) =>
      events.filter((event) => event.kind === kind && event.at <= to && event.at > to - ms).length / ms;
    const hasHalved = (kind: string) => rate(kind, end, intervalMs) < rate(kind, faultAt, baselineMs) / 2;
    return rate('failed', end, intervalMs) > 0 || hasHalved('write') || hasHalved('read');
  };
  let end = now - ((now - faultAt) % intervalMs);
  while (end > faultAt && !clients.some((client) => isTroubled(client, end))) end -= intervalMs;
  return end;
}

async function underFault(tenant: MeasuredTenant, row: SlowRow, limitMs: number) {
  const [{ cloud }, [fault, role]] = [tenant, partsOf(row)];
  // An intermittent fault is watched for more than one cycle.
  const normalForMs = fault === 'stall' ? 45_000 : 20_000;
  const clients = await startClients(cloud, tenantId, { extra: 'list' });
  try {
    await clients.work();
    await sleep(baselineMs);
    const { name } = (await tenant.voters()).at(role === 'leader' ? 0 : -1)!;
    const eventAt = Date.now();
    await cloud.cloud.hurt.act(faults[fault](name));
    let troubleAt = eventAt;
    while (Date.now() - troubleAt < normalForMs && troubleAt - eventAt <= limitMs) {
      await sleep(intervalMs);
      // The clients' newest lines may not have been read yet.
      troubleAt = lastTroubleAt(clients.logs, eventAt, Date.now() - 1_000);
    }
    const timeline = await timelineOf(cloud, tenantId);
    const { failed, breakdown } = analyzeGap({ eventAt, clients: clients.logs, timeline, missing: [] });
    const normalMs = troubleAt - eventAt <= limitMs ? troubleAt - eventAt : undefined;
    return { relief: { normalMs, failed }, breakdown };
  } finally {
    await cloud.cloud.hurt.act({ do: 'heal' });
    await clients.stop();
  }
}

/** Causes the row's fault twice: with the tenant's automation, and without it. */
export async function measureSlowRow(
  tenant: MeasuredTenant,
  row: SlowRow,
  say: (line: string) => void,
): Promise<SlowRun> {
  const { cloud } = tenant;
  const noMemberIsSlow = () => until('no member to be slow', () => isResponsive(cloud, tenantId), patience);
  await noMemberIsSlow();
  const { relief: managed, breakdown } = await underFault(tenant, row, slowLimitsMs.managed);
  say([`${row}:`, ...breakdown.map(describeMark)].join('\n'));
  await forgetMitigation(cloud, tenantId);
  await tenant.healthy();
  await tenant.settled();

  await tenant.nanny('pause');
  const { relief: plain } = await underFault(tenant, row, slowLimitsMs.plain);
  await noMemberIsSlow();
  await forgetMitigation(cloud, tenantId);
  await tenant.nanny('resume');
  await tenant.healthy();
  await tenant.settled();

  const movedMs = breakdown.find(({ text }) => text.startsWith('Leadership transferred'))?.atMs;
  return {
    at: new Date().toISOString(),
    machine: thisMachine(),
    database: tenant.database,
    managed,
    plain,
    movedMs,
  };
}
