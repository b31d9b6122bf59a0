import { join } from 'node:path';
import { issueCredentials, type KeyPair } from '../../test/e2e/support/cloud/clients.ts';
import { processesOf } from '../../test/e2e/support/cloud/processes.ts';
import { betweenBackups, proving } from '../../test/e2e/support/cloud/proving.ts';
import type { BenchContext } from '../context.ts';
import { handCluster } from '../hand/cluster.ts';
import { inThreeDays } from '../large/main.ts';
import { startProgram } from '../program.ts';
import { connectionFlags } from '../puts.ts';

export const prefix = 'load/';

/** A cluster under test. Both clusters get the same load and the same maintenance. */
export interface Side {
  readonly connection: readonly string[];
  /** Deletes the keys of the load. @returns the revision after that */
  deleteKeys(): Promise<number>;
  /** Compacts and defragments, so that the next run starts with an empty database. */
  reclaimSpace(revision: number): Promise<void>;
  revision(): Promise<number>;
}

/** Flags that name a member, its addresses or its files. hand/cluster.sh sets its own. */
const identityFlag = /^--(name|data-dir|initial-[a-z-]+|[a-z-]+-urls|[a-z-]+-file|peer-cert-allowed-cn)=/;

/** Creates a tenant that ships its changes, and three bare etcd with the flags that the tenant's etcd runs with. */
export async function startSides({ cloud, version, etcdDir }: BenchContext) {
  const tenantId = betweenBackups('throughput', 50);
  const { members } = await cloud.create(tenantId, {
    members: 3,
    version,
    // The local cloud enforces the task's memory, and etcd keeps up to 15,000 entries of 64 KiB in memory.
    size: 'xlarge',
    quotaMiB: 8192,
    storageGiB: 20,
    // Only the benchmark compacts and defragments.
    autoCompaction: { mode: 'off' },
    maintenanceWindow: inThreeDays(),
  });
  const backups = proving(() => cloud, tenantId);
  // The first drill would otherwise start by itself during a run.
  for (const what of ['backups', 'drill'] as const) {
    const { state, message } = await backups.now(what);
    if (state !== 'succeeded') throw new Error(message);
  }
  const running = members.map(({ name }) => processesOf(cloud.stateDir, name));
  const flags = running[0]!.etcd.command.slice(1).filter((flag) => !identityFlag.test(flag));
  const hand = handCluster(etcdDir, '127.90.190', flags, { setsid: true });
  await hand.boot();
  const target = hand.target();
  const sideOf = (name: string, urls: readonly string[], credentials: KeyPair) =>
    side(etcdDir, connectionFlags(join(cloud.stateDir, `client-${name}`), urls, credentials));
  const urls = members.map(({ clientUrl }) => clientUrl!);
  return {
    tenantId,
    backups,
    tenant: sideOf('tenant', urls, await issueCredentials(cloud, tenantId)),
    bare: sideOf('bare', await target.found(), target.credentials),
    pids: {
      bareEtcd: hand.pids(),
      tenantEtcd: running.map(({ etcd }) => etcd.pid),
      nannies: running.map(({ nanny }) => nanny.pid),
    },
  };
}

function side(etcdDir: string, connection: readonly string[]): Side {
  const etcdctl = (...args: string[]): Promise<string> =>
    startProgram(join(etcdDir, 'etcdctl'), [...connection, '--command-timeout=10m', ...args], {}).output;
  const revisionAfter = async (...args: string[]): Promise<number> =>
    (JSON.parse(await etcdctl(...args, '-w', 'json')) as { header: { revision: number } }).header.revision;
  return {
    connection,
    revision: () => revisionAfter('get', prefix),
    deleteKeys: () => revisionAfter('del', '--prefix', prefix),
    async reclaimSpace(revision) {
      await etcdctl('compact', '--physical', String(revision));
      await etcdctl('defrag');
    },
  };
}
