import { putsClient } from '../../test/e2e/clients/puts.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import type { BenchContext } from '../context.ts';
import { runPuts } from '../puts.ts';
import { startCpuClock } from './cpu.ts';
import type { Shape, ThroughputOptions } from './options.ts';
import { describeRun, describeShape, type Run, type TenantRun } from './report.ts';
import { prefix, type Side, startSides } from './sides.ts';
import { changeStream } from './stream.ts';

const keys = 1_000;

/**
 * Closed-loop puts to a tenant that ships its changes and to three bare etcd, in turns. Both clusters run all the time.
 * Puts go to the three members in turn, so it does not matter which member leads.
 */
export async function benchThroughput(
  context: BenchContext,
  { shapes, seconds }: ThroughputOptions,
): Promise<string> {
  const { cloud, runs, say } = context;
  const generator = await putsClient();
  const { tenantId, backups, tenant, bare, pids } = await startSides(context);
  const stream = changeStream(backups);
  const { members } = await cloud.tenant(tenantId);
  const { holder } = await backups.list();
  const shipper = pids.nannies[members.findIndex(({ name }) => name === holder)];
  if (shipper !== undefined) say(`The nanny of the shipping member ${holder} is process ${shipper}.`);

  async function load(side: Side, { clients, valueBytes }: Shape): Promise<Run> {
    // A backup or a drill that the previous run has caused must not slow this one down.
    await until(
      `${tenantId} to be idle`,
      async () => {
        const { operation, aside, remediation, worker } = await cloud.tenant(tenantId);
        return operation === null && aside.length === 0 && remediation === null && worker === null;
      },
      { deadlineMs: 10 * 60_000, everyMs: 500 },
    );
    const cpu = startCpuClock(pids);
    const wanted = { clients, valueBytes, prefix, keys, until: { seconds } };
    return { ...(await runPuts(generator, side.connection, wanted)), cpu: cpu() };
  }

  async function onBare(shape: Shape): Promise<Run> {
    const run = await load(bare, shape);
    await bare.reclaimSpace(await bare.deleteKeys());
    return run;
  }

  async function onTenant(shape: Shape): Promise<TenantRun> {
    const before = await tenant.revision();
    const run = await load(tenant, shape);
    const [endedAt, cpu] = [performance.now(), startCpuClock(pids)];
    const last = before + run.puts;
    const backlog = last - Math.max(before, await stream.newest());
    // The deletion comes at once, so that it can share the last delta of the load.
    const deleted = await tenant.deleteKeys();
    await stream.reaches(last);
    const [catchUpSeconds, catchUpCpuSeconds] = [(performance.now() - endedAt) / 1_000, cpu().nannies];
    // Compacting a revision that is not yet shipped would break the change stream.
    await stream.reaches(deleted);
    const isComplete = await stream.isComplete(before, deleted);
    await tenant.reclaimSpace(deleted);
    return { ...run, backlog, catchUpSeconds, catchUpCpuSeconds, isComplete };
  }

  const reports = [
    `Closed-loop puts of random values to ${keys.toLocaleString('en')} keys, ${seconds} s a run.`,
  ];
  for (const shape of shapes) {
    const [ours, theirs]: [TenantRun[], Run[]] = [[], []];
    for (let run = 0; run < runs; run++) {
      theirs.push(await onBare(shape));
      ours.push(await onTenant(shape));
      say(
        `${shape.name}, run ${run + 1}: etcd-nanny ${describeRun(ours[run]!)}; bare etcd ${describeRun(theirs[run]!)}`,
      );
    }
    reports.push(describeShape(shape, ours, theirs));
  }
  return reports.join('\n');
}
