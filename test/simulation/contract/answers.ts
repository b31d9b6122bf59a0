import { initialClusterFlag } from '../../../contracts/etcd/flags.ts';
import type { RestoreOrder } from '../../../contracts/wire/join.ts';
import type { WorkOrder } from '../../../contracts/wire/work-order.ts';
import { type Boot, bumpRevision, type Member, peerUrlsOf, type Saved } from './testbed.ts';

/** The parts of the join function's answers that both testbeds give. */

export const tokenOf = (peers: readonly Member[]): string => `token-${peers[0]!.name}`;

export const restoreOrder = (
  bucket: string,
  { peerUrl }: Member,
  { peers, snapshot }: Boot,
): RestoreOrder | undefined =>
  snapshot && {
    bucket,
    key: snapshot.key,
    sha256: snapshot.sha256,
    bumpRevision,
    initialCluster: initialClusterFlag(peerUrlsOf(peers)),
    initialAdvertisePeerUrl: peerUrl,
    token: tokenOf(peers),
  };

export function workOrder(
  bucket: string,
  etcdVersion: string,
  from: Saved | Member,
  outputKey?: string,
): WorkOrder {
  const order = {
    orderId: '01K00000000000000000000000',
    bucket,
    etcdVersion,
    ...(outputKey && { output: { key: outputKey } }),
  };
  if (!('key' in from)) return { ...order, source: { kind: 'disk' } };
  const { key, sha256, bytes, revision } = from;
  return { ...order, source: { kind: 'full', key, sha256, bytes, revision } };
}
