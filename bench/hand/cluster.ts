import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LoadTarget } from '../../test/e2e/support/load/load.ts';
import { toClear } from '../clear.ts';

const run = promisify(execFile);
const script = join(import.meta.dirname, 'cluster.sh');

export type Role = 'leader' | 'follower';

/**
 * Three members driven by hand (cluster.sh). Every call but `lose` and `stop` returns the milliseconds that it took.
 */
export interface HandCluster {
  boot(): Promise<number>;
  /** @returns name of the member whose process and data are gone */
  lose(role: Role): Promise<string>;
  replace(member: string): Promise<number>;
  /** @param etcdDir folder of the binaries that all members are to run then */
  patch(etcdDir: string): Promise<number>;
  /** For a load client: always finds the members that run at that moment. */
  target(): LoadTarget;
  /** Process ids of the running members. */
  pids(): number[];
  /** What this member's etcd has logged. */
  log(member: string): string;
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
  const ask = async (command: string, ...args: string[]): Promise<string> =>
    (await run('bash', [script, command, work, ...args], { env })).stdout.trim();
  const call = async (command: string, ...args: string[]): Promise<number> => {
    const printed = await ask(command, ...args);
    const took = Number(printed);
    if (!Number.isFinite(took)) throw new Error(`cluster.sh ${command} printed ${JSON.stringify(printed)}`);
    return took;
  };
  return {
    boot: () => call('boot', net, etcdDir),
    lose: (role) => ask('lose', role),
    replace: (member) => call('replace', member, etcdDir),
    patch: (to) => call('patch', to),
    target() {
      const file = (name: string) => readFileSync(join(work, name), 'utf8');
      const found = async () =>
        readdirSync(join(work, 'running')).map((name) => `https://${net}.${10 + Number(name.slice(1))}:2379`);
      return {
        name: 'by hand',
        credentials: {
          caBundle: file('ca.pem'),
          certificate: file('client.pem'),
          privateKey: file('client-key.pem'),
        },
        found,
        voters: found,
        close: () => undefined,
      };
    },
    pids: () =>
      readdirSync(join(work, 'running')).map((name) =>
        Number(readFileSync(join(work, 'running', name), 'utf8')),
      ),
    log: (member) => readFileSync(join(work, `${member}.log`), 'utf8'),
    stop: toClear(async () => {
      await call('stop');
      rmSync(work, { recursive: true, force: true });
    }),
  };
}
