import { setTimeout as sleep } from 'node:timers/promises';
import { electionFlags } from '../contracts/etcd/flags.ts';
import { manyEndpoints } from '../test/e2e/support/load/many-endpoints.ts';
import type { AloneContext } from './context.ts';
import { handCluster } from './hand/cluster.ts';
import { median } from './report.ts';

const kinds = { 'etcd’s own': [], ours: electionFlags } as const;
type Kind = keyof typeof kinds;
const writeEveryMs = 5;
/** Longer than etcd lets a request wait, so that etcd's own answer arrives. */
const patienceMs = 30_000;

/** All ms. */
interface Loss {
  /** From the leader's end until etcd has another one. */
  readonly election: number;
  /** Longest time without an acknowledged write. */
  readonly gap: number;
  readonly failed: number;
  /** Longest time that a request waited for its answer, be it a success or an error. */
  readonly hanging: number;
}

/**
 * The leader's process is killed under 200 writes a second over all endpoints: with etcd's own heartbeat and election
 * time, and with those that members of tenants get, in turns.
 */
export async function benchLeader({ etcdDir, runs, say }: AloneContext): Promise<string> {
  const names = Object.keys(kinds) as Kind[];
  const losses: Record<Kind, Loss[]> = { 'etcd’s own': [], ours: [] };
  for (let run = 1; run <= runs; run++) {
    for (const kind of names) {
      const loss = await loseLeader(etcdDir, kinds[kind]);
      losses[kind].push(loss);
      say(
        `run ${run}, ${kind}: election ${loss.election} ms, gap ${loss.gap} ms, ${loss.failed} writes failed, longest request ${loss.hanging} ms`,
      );
    }
  }
  const range = (values: readonly number[]) =>
    `${Math.round(median(values))} (${Math.min(...values)} to ${Math.max(...values)})`;
  const row = (kind: Kind) => {
    const of = (what: keyof Loss) => range(losses[kind].map((loss) => loss[what]));
    return `| ${kind} | ${of('election')} | ${of('gap')} | ${of('failed')} | ${of('hanging')} |`;
  };
  return [
    `A killed leader, ${runs} runs each, median (from to), ms:`,
    '| heartbeat and election time | election | longest gap | failed writes | longest request |',
    '| --- | ---: | ---: | ---: | ---: |',
    ...names.map(row),
  ].join('\n');
}

async function loseLeader(etcdDir: string, flags: readonly string[]): Promise<Loss> {
  const cluster = handCluster(etcdDir, '127.90.101', flags);
  try {
    await cluster.boot();
    const target = cluster.target();
    const etcd = manyEndpoints(target.credentials);
    etcd.use(await target.found());
    const writes = startWrites(etcd);
    await sleep(2_000);
    const lost = await cluster.lose('leader');
    await sleep(3_000);
    const seen = await writes.stop();
    etcd.close();
    const logs = ['m1', 'm2', 'm3'].filter((name) => name !== lost).map((name) => cluster.log(name));
    const { diedAt, election } = electionIn(logs);
    return { election, ...seen.since(diedAt) };
  } finally {
    await cluster.stop();
  }
}

/**
 * Reads the logs of the survivors. They log the end of the connection to the dead leader at once, and later the new
 * leader.
 */
function electionIn(logs: readonly string[]): { diedAt: number; election: number } {
  const when = (line: string): number => Date.parse(/"ts":"([^"]+)"/.exec(line)![1]!);
  const lines = logs.flatMap((log) => log.split('\n')).filter((line) => line.includes('"ts"'));
  const died = lines.filter((line) => /lost TCP streaming connection|peer became inactive/.test(line));
  const diedAt = Math.min(...died.map(when));
  const elected = lines.filter((line) => /elected leader/.test(line) && when(line) > diedAt).map(when);
  if (elected.length === 0) throw new Error(`No leader was elected:\n${lines.slice(-20).join('\n')}`);
  return { diedAt, election: Math.min(...elected) - diedAt };
}

function startWrites(etcd: ReturnType<typeof manyEndpoints>) {
  const answers: { readonly from: number; readonly to: number; readonly ok: boolean }[] = [];
  const running = new Set<Promise<void>>();
  const write = async (key: string): Promise<void> => {
    const from = Date.now();
    const put = etcd.call(patienceMs, (client, deadline) =>
      client.put(key).value(key).options({ deadline }).exec(),
    );
    const ok = await put.then(
      () => true,
      () => false,
    );
    answers.push({ from, to: Date.now(), ok });
  };
  let count = 0;
  const timer = setInterval(() => {
    const job = write(`bench/${count++}`).finally(() => running.delete(job));
    running.add(job);
  }, writeEveryMs);
  return {
    async stop() {
      clearInterval(timer);
      await Promise.all(running);
      return {
        since(at: number): Omit<Loss, 'election'> {
          const after = answers.filter(({ to }) => to >= at);
          const acknowledged = after.filter(({ ok }) => ok).map(({ to }) => to);
          const times = [at, ...acknowledged.sort((a, b) => a - b)];
          return {
            gap: Math.max(...times.slice(1).map((time, index) => time - times[index]!)),
            failed: after.filter(({ ok }) => !ok).length,
            hanging: Math.max(...after.map(({ from, to }) => to - from)),
          };
        },
      };
    },
  };
}
