import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultCacheDir } from '../../../../node-image/binaries/cache.ts';
import { world } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';

/** An etcd of the user's own, as it ran before there was a tenant: one member without TLS. */
export interface OldEtcd {
  readonly url: string;
  readonly etcdctl: string;
  /** Path of its member/snap/db. */
  readonly database: string;
  ctl(...args: string[]): Promise<string>;
  stop(): Promise<void>;
}

/**
 * @param snapshot a file that `etcdutl snapshot restore` makes its data from
 * @param login `user:password`, if that file has authentication on
 */
export async function startOldEtcd(version: string, snapshot?: string, login?: string): Promise<OldEtcd> {
  const folder = await mkdtemp(join(tmpdir(), 'old-etcd-'));
  const [url, peer] = ['http://127.78.0.9:23790', 'http://127.78.0.9:23800'];
  const programs = join(defaultCacheDir, version);
  if (snapshot !== undefined) {
    const cluster = [`--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`];
    const args = ['snapshot', 'restore', snapshot, `--data-dir=${join(folder, 'data')}`, ...cluster];
    const { code, stderr } = await world.capture(join(programs, 'etcdutl'), args, {});
    if (code !== 0) throw new Error(`etcdutl ${args.join(' ')} exited ${code}: ${stderr}`);
  }
  const child: ChildProcess = spawn(
    join(programs, 'etcd'),
    [
      `--data-dir=${join(folder, 'data')}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
    ],
    { stdio: 'ignore' },
  );
  const etcdctl = join(programs, 'etcdctl');
  const ctl: OldEtcd['ctl'] = async (...args) => {
    const env = { ETCDCTL_ENDPOINTS: url, ...(login && { ETCDCTL_USER: login }) };
    const { code, stdout, stderr } = await world.capture(etcdctl, args, env);
    if (code !== 0) throw new Error(`etcdctl ${args.join(' ')} exited ${code}: ${stderr}`);
    return stdout.trim();
  };
  await until('the old etcd to serve', () =>
    ctl('endpoint', 'health').then(
      () => true,
      () => false,
    ),
  );
  return {
    url,
    etcdctl,
    database: join(folder, 'data/member/snap/db'),
    ctl,
    async stop() {
      if (child.exitCode === null && child.kill('SIGTERM')) await once(child, 'exit');
      await rm(folder, { recursive: true, force: true });
    },
  };
}
