import type { PutResult } from '../puts.ts';
import { median } from '../report.ts';
import type { Cpu } from './cpu.ts';
import type { Shape } from './options.ts';

/** Targets, relative to bare etcd. */
const leastThroughput = 0.9;
const mostP99 = 1.3;
/** The nanny closes a delta after 5 s at the latest. A stream that is further behind than this did not keep up. */
const mostBehindSeconds = 7;
/** The same 5 s for the last delta, and time to list the bucket. */
const mostCatchUpSeconds = 10;

export interface Run extends PutResult {
  /** While the load ran. */
  readonly cpu: Cpu;
}

export interface TenantRun extends Run {
  /** Revisions that were not in S3 when the load ended. */
  readonly backlog: number;
  /** From the end of the load until its last revision was in S3. */
  readonly catchUpSeconds: number;
  /** CPU time of the nannies in that interval, which the clients did not have to compete with. */
  readonly catchUpCpuSeconds: number;
  /** False if revisions are missing from the deltas. */
  readonly isComplete: boolean;
}

const rateOf = ({ puts, seconds }: Run): number => puts / seconds;
const count = (value: number): string => Math.round(value).toLocaleString('en');
const mid = <T>(runs: readonly T[], value: (run: T) => number): number => median(runs.map(value));
const percent = (share: number): string => `${Math.round(share * 100)} %`;
const outcome = (isMet: boolean): string => (isMet ? 'met' : 'MISSED');

export const describeRun = (run: Run): string =>
  `${count(rateOf(run))} puts/s, p99 ${run.p99Ms.toFixed(1)} ms`;

export function describeShape(shape: Shape, tenant: readonly TenantRun[], bare: readonly Run[]): string {
  const p99Of = (runs: readonly Run[]) => mid(runs, ({ p99Ms }) => p99Ms);
  const row = (runs: readonly Run[]): string => {
    const rates = runs.map(rateOf);
    return `${count(median(rates))} puts/s (${count(Math.min(...rates))} to ${count(Math.max(...rates))}), p99 ${p99Of(runs).toFixed(1)} ms`;
  };
  const throughput = mid(tenant, rateOf) / mid(bare, rateOf);
  const p99 = p99Of(tenant) / p99Of(bare);
  const cpuOf = (runs: readonly Run[], group: keyof Cpu) => mid(runs, ({ cpu }) => cpu[group]);
  const client = (runs: readonly Run[]) =>
    `load generator ${mid(runs, (run) => run.cpuSeconds).toFixed(2)} s`;
  const etcd = cpuOf(tenant, 'tenantEtcd');
  const share = (group: keyof Cpu) =>
    `${cpuOf(tenant, group).toFixed(2)} s (${percent(cpuOf(tenant, group) / etcd)})`;
  const idle = mid(bare, ({ cpu }) => cpu.tenantEtcd + cpu.nannies + cpu.s3 + cpu.controlPlane);
  return [
    `${shape.name}, ${tenant.length} runs each, median (from to):`,
    `  etcd-nanny  ${row(tenant)}`,
    `  bare etcd   ${row(bare)}`,
    `  ratio       ${throughput.toFixed(2)} x the throughput, target ${leastThroughput} x: ${outcome(throughput >= leastThroughput)}; p99 ${p99.toFixed(2)} x, target ${mostP99} x: ${outcome(p99 <= mostP99)}`,
    `  CPU, tenant etcd ${etcd.toFixed(2)} s (100 %), nannies ${share('nannies')}, local S3 ${share('s3')}, control plane ${share('controlPlane')}, ${client(tenant)}`,
    `  CPU, bare   etcd ${cpuOf(bare, 'bareEtcd').toFixed(2)} s, ${client(bare)}, idle tenant and local cloud ${idle.toFixed(2)} s`,
    `  stream      ${describeStream(tenant)}`,
  ].join('\n');
}

function describeStream(runs: readonly TenantRun[]): string {
  const worst = (value: (run: TenantRun) => number) => Math.max(...runs.map(value));
  const behind = worst((run) => run.backlog / rateOf(run));
  const catchUp = worst((run) => run.catchUpSeconds);
  const keptUp = behind <= mostBehindSeconds && catchUp <= mostCatchUpSeconds ? 'kept up' : 'DID NOT KEEP UP';
  const state = runs.every((run) => run.isComplete) ? keptUp : 'BROKE, revisions are missing from the deltas';
  return `${state}: at worst ${behind.toFixed(1)} s of writes behind when the load ended, in S3 after ${catchUp.toFixed(1)} s and ${worst((run) => run.catchUpCpuSeconds).toFixed(2)} s more CPU of the nannies`;
}
