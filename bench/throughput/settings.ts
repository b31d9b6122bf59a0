import { writeFileSync } from 'node:fs';
import { goMemoryLimitMiB } from '../../contracts/etcd/memory.ts';
import { newestOfMinor } from '../../contracts/etcd/versions.ts';
import { sizeClasses } from '../../contracts/spec/spec.ts';
import { cgroupLimiter } from '../../local/processes/cgroup-limiter.ts';
import { toClear } from '../clear.ts';
import type { AloneContext } from '../context.ts';
import { RequirementMissed } from '../report.ts';
import { inTurns } from './main.ts';
import type { ThroughputOptions } from './options.ts';
import { nativeGrpcFlag, type Side, startBare } from './sides.ts';

/**
 * Compares settings of Go and versions of etcd on bare members with native gRPC, each under the CPU and memory limits of
 * the default size.
 */
export async function benchSettings(context: AloneContext, options: ThroughputOptions): Promise<string> {
  const limiter = cgroupLimiter(['memory', 'cpu']);
  if (limiter === undefined)
    throw new RequirementMissed('This benchmark needs root, and cgroups that it may create.');
  const { cpu, memory } = sizeClasses.small;
  const newer = newestOfMinor('3.7')!;
  // Go reads the limit of its own cgroup, and Fargate sets it on the one above. A task of this size sees two cores.
  const unset = { GOMEMLIMIT: `${goMemoryLimitMiB('small')}MiB`, GOMAXPROCS: '2' };
  const variants: readonly [name: string, env: Record<string, string>, etcdDir?: string][] = [
    ['no setting', {}],
    ['GOGC=400', { GOGC: '400' }],
    ['GOMAXPROCS=1', { GOMAXPROCS: '1' }],
    ['both', { GOGC: '400', GOMAXPROCS: '1' }],
    [`etcd ${newer}`, {}, await context.dirOf(newer)],
  ];
  const sides: Side[] = [];
  for (const [name, env, etcdDir = context.etcdDir] of variants) {
    const side = await startBare(name, etcdDir, { flags: [nativeGrpcFlag], env: { ...unset, ...env } });
    for (const pid of side.pids.etcd) {
      const { joinFiles } = limiter.confine({ memoryBytes: memory * 2 ** 20, cpus: cpu / 1024 });
      for (const file of joinFiles) writeFileSync(file, String(pid));
    }
    sides.push(side);
  }
  toClear(async () => limiter.removeLeftovers());
  return inTurns(context, sides, options);
}
