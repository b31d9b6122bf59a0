import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import type { Network } from '../fakes/sim/network.ts';
import type { SimEcs } from '../fakes/sim/sim-ecs.ts';
import { refusesToStart, type SimMember } from '../fakes/sim/sim-member.ts';
import type { SimMembers } from '../fakes/sim/sim-members.ts';
import type { SimVolumes } from '../fakes/sim/sim-volumes.ts';
import type { Orders } from './orders.ts';

/** Everything that the judge of one tenant can see. */
export interface JudgeWorld {
  readonly now: () => Date;
  readonly tenantId: string;
  readonly ecs: SimEcs;
  readonly volumes: SimVolumes;
  readonly nodes: () => SimMembers;
  readonly network: Network;
  readonly orders: Orders;
  /** The record as it is now. */
  readonly record: () => TenantRecord | undefined;
  /** Whether a version of the record that the table still descends from has listed this member. */
  readonly wasRecorded: (memberName: string) => boolean;
  /** Whether the tenant's item was lost or rewound, and has not been rebuilt. */
  readonly isItemDamaged: () => boolean;
  /** Members that the tenant's DNS name resolves to. */
  readonly names: () => Iterable<string>;
  readonly addresses: () => string[];
  /** When the deadlines start, ms: every fault has begun, and only lasting faults are left. */
  readonly calmAt: () => number;
  /** No function's clock is wrong in this history. */
  readonly clocksAreRight: boolean;
  /** Since when enough of the cell's tenants have been unhealthy to count as a storm, in ms. */
  readonly storm: () => number | undefined;
  /** The zone that is closed after an outage. Members whose tasks have stopped there are replaced in spite of a storm. */
  readonly closedZone: () => string | undefined;
  readonly isEvacuated: () => boolean;
  /** Functions crash, stall or lose messages, or the tenant's item is damaged. */
  readonly isControlPlaneFaulty: () => boolean;
  /** A fault keeps new members from starting or from catching up. */
  readonly areLaunchesHindered: () => boolean;
}

/** A function may act on an observation until its time-out of 60 s, and ECS's answer may have been 15 s old. */
export const unnoticedMs = 75_000;

export type Complain = (what: string) => void;

/** Whether the member's data exists: in a task that runs, or on a volume that has outlived its task. */
export const hasData = ({ disk, task }: SimMember, volumes: SimVolumes): boolean =>
  disk !== undefined &&
  !disk.corrupt &&
  !disk.isEmpty &&
  (disk.gone === undefined || (disk.kept && volumes.exists(task)));

/** Whether the member's nanny can make a snapshot: its etcd answers, is sealed, or refuses to start. */
export const canBeSaved = (node: SimMember): boolean =>
  node.disk!.answers || refusesToStart(node) || (node.sealed !== undefined && node.failure === undefined);

/** The states in the bucket, as far as the control plane can know: damage that no download has shown is invisible. */
export const statesAsKnown = ({ nodes, now }: JudgeWorld) =>
  nodes().bucket.states(now().getTime() - unnoticedMs);

/** Whether the member is a voter that is in contact with a leader. */
export const serves = ({ raft, disk }: SimMember): boolean =>
  raft !== undefined &&
  disk !== undefined &&
  raft.linearizable(disk) &&
  raft.newest().get(disk.etcdId)?.isLearner === false;
