import { bumpFor } from '../../../contracts/etcd/revisions.ts';
import type { ReseedOrder } from '../../../contracts/wire/recovery.ts';
import type { Seed } from '../../../contracts/wire/seed.ts';
import { hexId } from './raft.ts';
import { type SimMember, simulatedLeases } from './sim-member.ts';
import { wholeLogOf } from './sim-status.ts';

export const hasSeedFor = ({ reseed }: SimMember, order: ReseedOrder): boolean =>
  reseed !== undefined && (reseed.seed.reissuedLeases !== undefined) === Boolean(order.reissueLeases);

/** The one-member cluster that a member builds from its whole log (node-image/src/member/seed.ts). */
export function buildSeed({ raft, disk, task }: SimMember, order: ReseedOrder) {
  const { incarnation, reissueLeases } = order;
  const state = wholeLogOf(raft!, disk!);
  const token = hexId(`${task.memberName} ${incarnation}${reissueLeases ? ' reissued' : ''}`);
  const url = `https://${task.ip}:2380`;
  const seed: Seed = {
    revision: state.revision,
    bumpRevision: bumpFor(order, state.revision),
    token,
    clusterId: hexId(`cluster ${token} ${url}`),
    etcdId: hexId(`${token} ${url}`),
    ...(reissueLeases && { reissuedLeases: simulatedLeases }),
  };
  return { incarnation, seed, state: reissueLeases ? { ...state, leaseIds: token } : state };
}
