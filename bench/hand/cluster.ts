import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { KeyPair } from '../../test/e2e/support/cloud/clients.ts';
import { toClear } from '../clear.ts';

const run = promisify(execFile);
const script = join(import.meta.dirname, 'cluster.sh');

/** Three members started by hand (cluster.sh). */
export interface HandCluster {
  /** @returns the milliseconds until the first write */
  boot(): Promise<number>;
  readonly urls: readonly string[];
  credentials(): KeyPair;
  /** Process ids of the running members. */
  pids(): number[];
  stop(): Promise<void>;
}

/**
 * @param net first three octets of a loopback network of its own
 * @param flags of every etcd, besides those that cluster.sh gives. OWN_HOST stands for `https://<its address>`
 * @param options.setsid detaches each member, as the local cloud does with a task. Linux then gives each member its own
 * share of a saturated CPU ("The autogroup feature" in sched(7)).
 */
export function handCluster(
  etcdDir: string,
  net: string,
  flags: readonly string[] = [],
  options: { setsid?: boolean; env?: Readonly<Record<string, string>> } = {},
): HandCluster {
  const work = mkdtempSync(join(tmpdir(), 'nanny-hand-'));
  const env = {
    ...process.env,
    ...options.env,
    HAND_ETCD_FLAGS: flags.join(' '),
    HAND_SETSID: options.setsid ? '1' : '',
  };
  const file = (name: string) => readFileSync(join(work, name), 'utf8');
  const call = async (command: string, ...args: string[]): Promise<number> => {
    const printed = (await run('bash', [script, command, work, ...args], { env })).stdout.trim();
    const took = Number(printed);
    if (!Number.isFinite(took)) throw new Error(`cluster.sh ${command} printed ${JSON.stringify(printed)}`);
    return took;
  };
  return {
    boot: () => call('boot', net, etcdDir),
    urls: [11, 12, 13].map((host) => `https://${net}.${host}:2379`),
    credentials: () => ({
      caBundle: file('ca.pem'),
      certificate: file('client.pem'),
      privateKey: file('client-key.pem'),
    }),
    pids: () => readdirSync(join(work, 'running')).map((name) => Number(file(`running/${name}`))),
    stop: toClear(async () => {
      await call('stop');
      rmSync(work, { recursive: true, force: true });
    }),
  };
}
