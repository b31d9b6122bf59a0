import { join } from 'node:path';
import type { WorkOrder } from '../../contracts/wire/work-order.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { type BackupCluster, fullKey } from '../../test/node-image/src/support/backup-cluster.ts';
import type { AloneContext } from '../context.ts';
import { connectionFlags, runPuts } from '../puts.ts';
import type { Peer } from './peer.ts';

export const valueBytes = 1024;
/** Keys that only the full snapshot holds, so a restore that ignores the snapshot has the wrong key count. */
export const snapshotKeys = 100;
/** `BackupCluster.client` talks to this member. */
const member = 'maaaaaaa3';
const clients = 128;
const batch = 5_000;
/**
 * Writing pauses while a change stream is further behind than this. For a slow watcher etcd reads the whole backlog
 * again for every 1,000 revisions that it sends (`syncWatchers` in server/storage/mvcc/watchable_store.go), so an
 * unbounded backlog takes quadratic time.
 */
const mostBacklog = 10_000;
const shippingMs = 10 * 60_000;
const sayEveryMs = 15_000;

export interface History {
  readonly source: WorkOrder['source'];
  /** The state that a restore has to reach. */
  readonly revision: number;
  readonly keys: number;
}

/** Takes a full snapshot and writes the revisions while the nanny and the peer ship them. Then stops etcd. */
export async function writeHistory(
  scene: BackupCluster,
  peer: Peer | undefined,
  { generator, revisions, keys }: { generator: string; revisions: number; keys: number },
  { version, say }: AloneContext,
): Promise<History> {
  await reduceToOneFastMember(scene, version);
  const { ca, cert, key } = await scene.cluster.controlPlane.tenantClient('root');
  const connection = connectionFlags(
    join(scene.cluster.dir, 'client'),
    [`https://${scene.ipOf(member)}:2379`],
    { caBundle: ca, certificate: cert, privateKey: key },
  );
  const put = (prefix: string, distinct: number, first: number, count: number) =>
    runPuts(generator, connection, { clients, valueBytes, prefix, keys: distinct, until: { first, count } });
  const shipped = (revision: number) =>
    Promise.all([scene.shipped(member, revision, shippingMs), peer?.shipped(revision)]);

  await put('snapshot/', snapshotKeys, 0, snapshotKeys);
  const { contentAt: _at, ...source } = await scene.full(member, fullKey('01BENCH'));
  await scene.ship(member, source.revision);
  await peer?.startShipping(connection);

  let printedAt = performance.now();
  for (let written = 0; written < revisions; ) {
    await shipped(source.revision + written - mostBacklog);
    written += (await put('history/', keys, written, Math.min(batch, revisions - written))).puts;
    if (performance.now() - printedAt < sayEveryMs) continue;
    printedAt = performance.now();
    say(`  ${written.toLocaleString('en')} revisions written`);
  }
  const revision = await scene.revision();
  if (revision !== source.revision + revisions)
    throw new Error(`etcd is at revision ${revision} instead of ${source.revision + revisions}.`);
  await shipped(revision);
  const peerDeltas = peer && `, etcdbrctl ${await peer.stopShipping()}`;
  say(`Deltas shipped: etcd-nanny ${scene.segments().length}${peerDeltas ?? ''}.`);
  await stopMember(scene, member);
  return { source, revision, keys: snapshotKeys + Math.min(keys, revisions) };
}

/** One member without fsync writes the history several times as fast. Neither restore depends on how it was written. */
async function reduceToOneFastMember(scene: BackupCluster, version: string): Promise<void> {
  const { cluster } = scene;
  const idOf = async (name: string) => (await cluster.ready(name)).self.etcdId;
  const leader = await cluster.leader();
  if (leader !== member) await scene.post(leader, '/v1/leadership', { toEtcdId: await idOf(member) });
  for (const name of Object.keys(cluster.members).filter((other) => other !== member)) {
    const etcdId = await idOf(name);
    // etcd refuses to remove a member until the others have been connected for 5 s.
    await until(`${name} to be removed`, () => scene.post(member, '/v1/members/remove', { etcdId }));
    await stopMember(scene, name);
  }
  const { controlPlane } = cluster;
  const flags = controlPlane.etcdArguments(member, controlPlane.peerUrls([member]));
  await scene.post(member, '/v1/swap', {
    etcdVersion: version,
    etcdArguments: [...flags, '--unsafe-no-fsync'],
  });
  await cluster.ready(member);
}

async function stopMember({ cluster }: BackupCluster, name: string): Promise<void> {
  const nanny = cluster.nanny(name);
  nanny.killGroup();
  await nanny.exited;
  cluster.nannies.delete(name);
}
