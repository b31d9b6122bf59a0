import type { MemberSeen } from '../../../../contracts/wire/admin.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { Cell } from '../../../model/cell.ts';
import { namesOf, quorumOf, wantedMembers } from '../../../model/members.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { hasFailed, type Seen, seenOf } from './member-health.ts';
import { unknownMembersSeen } from './member-list.ts';

/** How many of a cluster's members are healthy. Several conditions and the phase follow from it. */
export interface Census {
  /** The observed state of each member; `undefined` if one source reports it gone and a second must confirm. */
  readonly seen: Readonly<Record<string, Seen | undefined>>;
  /** The members that count. A joining member does not vote yet, and an operation or a repair waits for it. */
  readonly members: readonly Member[];
  readonly healthy: readonly Member[];
  readonly unhealthy: readonly Member[];
  readonly inMaintenance: readonly Member[];
  readonly unconfirmed: readonly Member[];
  /** How many more members the spec asks for. */
  readonly missing: number;
  /** Members that a client has added. etcd waits for their votes too. */
  readonly unknownMembers: readonly MemberSeen[];
  readonly votes: number;
  readonly quorum: number;
}

/**
 * A member is unhealthy if its own nanny says so, or if two sources agree that it cannot be reached (the control
 * plane's call, and ECS or another member's nanny).
 */
export function takeCensus(tenant: TenantRecord, observation: Observation, now: Date): Census {
  const all = wantedMembers(tenant);
  const isFormed = tenant.incarnation.state === 'formed';
  const members = isFormed ? all.filter((member) => member.state === 'voting') : all;
  const seen = Object.fromEntries(all.map((member) => [member.name, seenOf(member, observation, now)]));
  const unknownMembers = isFormed ? unknownMembersSeen(tenant, observation) : [];
  const votes = members.length + unknownMembers.filter(({ isLearner }) => !isLearner).length;
  return {
    seen,
    members,
    healthy: members.filter(({ name }) => seen[name]?.healthy),
    unhealthy: members.filter(({ name }) => hasFailed(seen[name])),
    inMaintenance: members.filter(({ name }) => seen[name]?.inMaintenance),
    unconfirmed: members.filter(({ name }) => seen[name] === undefined),
    missing: tenant.spec.members - members.length,
    unknownMembers,
    votes,
    quorum: quorumOf(Math.max(votes, 1)),
  };
}

export const describeUnhealthy = ({ unhealthy, seen }: Census): string =>
  unhealthy.map(({ name }) => `${name}: ${seen[name]?.problem}`).join('; ');

export const describeUnconfirmed = ({ unconfirmed }: Census): string =>
  `${namesOf(unconfirmed)} cannot be reached; a second source has to confirm it.`;

/** What a condition is computed from. */
export interface ConditionInput {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly cell: OfCell;
  readonly census: Census;
}

/** The parts of a cell that its tenants are compared with. */
export interface OfCell {
  readonly zones: readonly string[];
  /** The task definitions for new members. */
  readonly taskDefinitions: Cell['taskDefinitions'];
}
