/** `npm run soak`: overlapping faults against real etcd, with checked clients (docs/development/soak.md). */

import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { dnsTtlSeconds } from '../../lambdas/features/3-maintenance/membership/plan/clients.ts';
import { nft } from '../../local/chaos/nftables.ts';
import { countAsOneTest } from '../count-as-one-test.ts';
import { repoDir, type TestCloud, testCloud } from '../e2e/support/cloud/cloud.ts';
import { startClients } from './clients.ts';
import { saveEvidence } from './evidence.ts';
import { Violation } from './operations.ts';
import { type Options, readOptions, UsageError, usage } from './options.ts';
import { type RoundRecord, runRounds } from './rounds.ts';
import { describeRound, drawRounds, withRequest } from './schedule.ts';
import { sampleStatus } from './status.ts';
import { judge } from './verdict.ts';

const tenantId = 'soak';
/** A default tenant, with timeouts that are short enough to expire within a round. */
const spec = { unreachableSeconds: 10, quorumLossConfirmSeconds: 20, clientRefreshSeconds: dnsTtlSeconds };
const exitCodes = { passed: 0, violation: 1, incomplete: 2 };

const output: string[] = [];
function print(line: string): void {
  output.push(line);
  console.log(line);
}
/** In UTC, like the timeline and the logs. */
const log = (line: string) => print(`${new Date().toISOString().slice(11, 23)}  ${line}`);

try {
  const options = readOptions(process.argv.slice(2), randomInt(1_000_000));
  const { seed, firstRound, minutes } = options;
  if (options.help) console.log(usage);
  else if (options.list) {
    const rounds = drawRounds(seed, firstRound, minutes);
    const listed = options.faultsOnly ? rounds : rounds.map((round) => withRequest(seed, round));
    console.log([`Seed ${seed}`, ...listed.map(describeRound)].join('\n'));
  } else {
    process.exitCode = await soak(options);
    if (options.ci) countAsOneTest('soak', process.exitCode === exitCodes.passed);
  }
} catch (error) {
  console.error(error instanceof UsageError ? error.message : error);
  process.exitCode = exitCodes.incomplete;
}

async function soak(options: Options): Promise<number> {
  if (process.getuid?.() !== 0)
    throw new UsageError('The soak test needs root for partitions and mounts. Run it with sudo.');
  await nft('list tables ip\n').catch((error: Error) => {
    throw new UsageError(error.message);
  });
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupt.abort());
  log(`Seed ${options.seed}, ${options.minutes} minutes. Starting the local cloud and the tenant.`);
  const cloud = await testCloud({ runtime: 'process', limits: 'memory-and-cpu' });
  try {
    return await runAndJudge(cloud, options, interrupt.signal);
  } finally {
    await cloud.dispose();
  }
}

async function runAndJudge(cloud: TestCloud, options: Options, signal: AbortSignal): Promise<number> {
  const load = await startClients(cloud, await cloud.create(tenantId, spec));
  const rounds: RoundRecord[] = [];
  const startedAt = Date.now();
  const stopSampling = sampleStatus(cloud, tenantId);
  const failure = await load
    .goesOn(20)
    .then(() => runRounds({ cloud, load, signal, rounds, log }, options))
    .catch((error: Error) => error);
  const endedAt = Date.now();
  const status = await stopSampling();
  const endedBy = failure instanceof Violation ? failure.message : undefined;
  const isIncomplete = failure !== undefined && endedBy === undefined;
  if (isIncomplete) log(signal.aborted ? 'Interrupted.' : `The run broke off: ${failure.stack}`);

  log('Stopping the clients and checking their records.');
  // The clients' records remain available if the read-back fails.
  const readBack = await load.stop().catch((error: unknown) => ({ error: String(error) }));
  const clients = await load.stopWriting();
  const { summary, violations } = judge({ startedAt, endedAt, rounds, clients, status, readBack, endedBy });
  for (const line of ['', ...summary, '', ...violations]) print(line);
  if (!isIncomplete && violations.length === 0) {
    print(`PASSED (seed ${options.seed})`);
    return exitCodes.passed;
  }

  const { seed, minutes, firstRound } = options;
  const stamp = new Date(startedAt).toISOString().replaceAll(/[-:]|\..*/g, '');
  const folder = join(repoDir, '.cache/test-results/soak', `${stamp}-seed-${seed}`);
  const from = firstRound > 1 ? ` --first-round ${firstRound}` : '';
  const only = options.faultsOnly ? ' --faults-only' : '';
  print(`${isIncomplete ? 'INCOMPLETE' : 'FAILED'}. The history, timeline and logs are in ${folder}`);
  print(`To repeat the run: npm run soak -- --seed ${seed} --minutes ${minutes}${from}${only}`);
  print(`To start at round N: npm run soak -- --seed ${seed} --minutes 1 --first-round N${only}`);
  await saveEvidence(folder, cloud, tenantId, clients, output);
  return isIncomplete ? exitCodes.incomplete : exitCodes.violation;
}
