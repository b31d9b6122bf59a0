// Starts a new cluster (an incarnation), empty or restored. The tasks are launched, their nannies join, and all members
// then boot at once with the same `--initial-cluster`. When a quorum is ready and the others have had a short time, the
// cluster is latched: its ID is written to the record permanently. Until then it holds no data of its own, so an attempt
// that has lost too many members is abandoned, and the next one starts from scratch.

import { membersAre, plural } from '../../../../../contracts/api/amounts.ts';
import type { NannyStatus } from '../../../../../contracts/wire/admin.ts';
import { backoffWait } from '../../../../engine/backoff.ts';
import { waitForRecord, waitSoon } from '../../../../engine/decide.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import { type Observation, taskEnd, taskState } from '../../../../engine/observe/observation.ts';
import { type Decision, type StepKind, step } from '../../../../engine/step.ts';
import type { BootstrapStep } from '../../../../engine/step-sets.ts';
import { waitForTaskList } from '../../../../engine/waits.ts';
import { membersIn, quorumOf, wantedMembers } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { Incarnation, TenantRecord } from '../../../../model/record/tenant.ts';
import { failureOf, shortageOf } from '../../../1-cluster/quorum/failing.ts';
import { dropStuck, zonesForMissing } from '../../../1-cluster/zones/plan/placement.ts';
import { joinLimitMs } from '../join-limit.ts';
import { type StartFailureCause, startFailureOf } from '../start-failure-kind.ts';
import { mayHaveUnsavedTask } from './clear-leaving.ts';
import { grow } from './grow.ts';
import { blockIfOutdated } from './record-waits.ts';

/** etcd forms a quorum within a few seconds: an attempt that takes this long has failed. */
const bootLimitMs = 2 * 60_000;
/** A member that restores first fetches its data: 8 GB at 50 MB/s take under three minutes. */
const restoreLimitMs = 15 * 60_000;

/** Once a quorum is ready, the other members get this long. A repair looks after those that need longer. */
const stragglersMs = 15_000;

type Booting = Extract<Incarnation, { state: 'booting' }>;

/** @param meanwhile what can be done while the tasks come up */
export function gather<Other extends StepKind = never>(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
  meanwhile: () => Decision<Other> | undefined = () => undefined,
): Decision<BootstrapStep> | Decision<Other> {
  const wanted = wantedMembers(tenant);
  const outdated = blockIfOutdated(tenant, observation);
  if (outdated) return outdated;
  // A member that has too little memory or disk for its data gets more.
  const enlarging = grow(tenant, observation, now, wanted);
  if (enlarging) return enlarging;
  const givingUp = giveUp(tenant, observation, now);
  if (givingUp) return observation.allTasks ? givingUp : waitForTaskList(observation);

  // A cluster that is ready is latched at once. The wait for one that is not comes after everything else.
  const { incarnation } = tenant;
  const latchOrWait =
    incarnation.state === 'booting' ? latchWhenReady(tenant, incarnation, observation, now) : undefined;
  if (latchOrWait?.kind === 'step') return latchOrWait;

  const backoff = backoffWait(tenant, now);
  if (backoff) return backoff;
  if (wanted.length < tenant.spec.members) {
    return step({ kind: 'request-members', zones: zonesForMissing(tenant, wanted, zones, now) });
  }
  const requested = membersIn(tenant, 'requested');
  if (requested.length > 0) {
    return step({ kind: 'launch-members', members: requested.map((member) => member.name) });
  }
  return meanwhile() ?? latchOrWait ?? awaitJoin(wanted);
}

/**
 * Whether the next observation for `gather` has to list all tasks of the tenant: before the first launch and before
 * anything is stopped, in case the record is older than a running cluster.
 */
export function mustListTasks(tenant: TenantRecord, previous: Observation | undefined): boolean {
  if (mayHaveUnsavedTask(tenant)) return true;
  if (tenant.incarnation.state === 'formed') return false;
  const isBeforeFirstLaunch = wantedMembers(tenant).length === 0;
  if (isBeforeFirstLaunch) return true;
  return previous?.at !== undefined && giveUp(tenant, previous, previous.at) !== undefined;
}

/** Abandons an attempt that has failed, or drops a single member that cannot be started. */
function giveUp(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<BootstrapStep> | undefined {
  const failure = whyAttemptFailed(tenant, observation, now);
  if (failure === undefined) return dropStuck(wantedMembers(tenant), now);
  return step({ kind: 'abandon-incarnation', incarnation: tenant.incarnation.number, ...failure });
}

function awaitJoin(wanted: readonly Member[]): Decision<BootstrapStep> {
  const joined = wanted.filter((member) => member.state === 'joined').length;
  return waitForRecord('wait-for-members', `${joined} of ${plural(wanted.length, 'member')} joined`, 5);
}

/** The members that serve in the booting cluster. One that was restored with the alarm CORRUPT counts too. */
const servingOf = (tenant: TenantRecord, observation: Observation) =>
  membersIn(tenant, 'joined').flatMap((member) => {
    const status = statusOf(member.name, tenant, observation);
    return status !== undefined && isServing(status) ? [{ member, status }] : [];
  });

type Serving = ReturnType<typeof servingOf>;

/**
 * The members that are not ready are latched too, with the IDs that etcd lists for them. One that has not begun to boot
 * by then is never told to start as new (rule S3): it reports that its data is lost, and is replaced. So is one that a
 * client has already removed.
 */
function latchWhenReady(
  tenant: TenantRecord,
  incarnation: Booting,
  observation: Observation,
  now: Date,
): Decision<BootstrapStep> {
  const serving = servingOf(tenant, observation);
  const founders = Object.keys(incarnation.initialCluster).length;
  const readyTimes = serving.flatMap(({ member: { seen } }) => (seen?.healthy ? Date.parse(seen.at) : []));
  const firstReadyAt = readyTimes.length > 0 ? Math.min(...readyTimes) : Date.parse(incarnation.bootedAt);
  const needed = now.getTime() - firstReadyAt < stragglersMs ? founders : quorumOf(founders);
  const etcdIds = etcdIdsOf(incarnation, serving);
  if (serving.length < needed || etcdIds === undefined)
    return waitSoon('wait-for-quorum', `${membersAre(serving.length, founders)} ready`, 2);

  const { clusterId } = serving[0]!.status.self!;
  return step({ kind: 'latch-cluster', incarnation: incarnation.number, clusterId, etcdIds });
}

/**
 * The etcd ID of each founding member, from its own status or else from etcd's member list.
 *
 * @returns undefined if two members appear to have the same ID, or if an ID is missing and the list cannot be read
 */
function etcdIdsOf({ initialCluster }: Booting, serving: Serving): Record<string, string> | undefined {
  const listed = serving.find(({ status }) => status.view?.linearizable)?.status.view?.members ?? [];
  const founders = Object.entries(initialCluster);
  const ids = founders.flatMap(([name, url]) => {
    const own = serving.find(({ member }) => member.name === name)?.status.self;
    // A client can change a peer URL. A founder is listed with its name from `--initial-cluster` even if it never started
    // (`NewClusterFromURLsMap` in etcd's server/etcdserver/api/membership/cluster.go).
    const entry =
      listed.find((each) => each.name === name) ?? listed.find(({ peerUrls }) => peerUrls.includes(url));
    const { etcdId } = own ?? entry ?? {};
    return etcdId === undefined ? [] : [[name, etcdId] as const];
  });
  const areDistinct = new Set(ids.map(([, etcdId]) => etcdId)).size === ids.length;
  // A founder that is missing from a readable list has been removed by a client.
  const areComplete = listed.length > 0 || ids.length === founders.length;
  return areDistinct && areComplete ? Object.fromEntries(ids) : undefined;
}

interface Failure {
  reason: string;
  badZone?: string;
  startFailure?: StartFailureCause;
}

/** Why the current attempt can no longer succeed. Before the latch there is no data to save, so it starts again. */
function whyAttemptFailed(tenant: TenantRecord, observation: Observation, now: Date): Failure | undefined {
  const { incarnation } = tenant;
  const bootingMs = incarnation.state === 'booting' ? now.getTime() - Date.parse(incarnation.bootedAt) : 0;
  if (incarnation.state === 'gathering' && wantedMembers(tenant).length > tenant.spec.members)
    return { reason: `the spec now says ${plural(tenant.spec.members, 'member')}` };
  const lost = wantedMembers(tenant).flatMap((member) =>
    member.state === 'requested' ? [] : (whyMemberIsLost(tenant, member, observation, now, bootingMs) ?? []),
  );
  // Before the boot, the attempt needs every member. Afterwards a quorum is enough.
  if (incarnation.state !== 'booting') return lost[0];
  const founders = Object.keys(incarnation.initialCluster).length;
  if (servingOf(tenant, observation).length >= quorumOf(founders)) return undefined;
  const limitMs = incarnation.restore === undefined ? bootLimitMs : restoreLimitMs;
  const isQuorumPossible = founders - lost.length >= quorumOf(founders);
  if (isQuorumPossible && bootingMs <= limitMs) return undefined;
  const late = { reason: `no quorum was ready within ${limitMs / 60_000} minutes of booting` };
  return lost.find(({ startFailure }) => startFailure !== undefined) ?? lost[0] ?? late;
}

function whyMemberIsLost(
  tenant: TenantRecord,
  member: Exclude<Member, { state: 'requested' }>,
  observation: Observation,
  now: Date,
  bootingMs: number,
): Failure | undefined {
  const task = taskState(member, observation, now);
  if (task === 'stopped' || task === 'stopping') {
    const reason = `the task of ${member.name} stopped: ${taskEnd(member, observation)}`;
    // One lost task may be chance. After an earlier failure, its zone is the likely cause.
    return { reason, ...(tenant.schedule.backoff && { badZone: member.zone }) };
  }
  const nanny = observation.nannies[member.name];
  const shortage = shortageOf(member, observation, now);
  if (shortage) return { reason: `${member.name} has too little ${shortage}` };
  const failure = nanny?.reachable
    ? whyEtcdCannotStart(member.name, nanny.status, tenant.incarnation)
    : undefined;
  if (failure) return failure;
  if (nanny?.reachable === false && bootingMs > bootLimitMs) {
    return { reason: `${member.name} cannot be reached: ${nanny.problem}`, badZone: member.zone };
  }
  if (member.state === 'launching' && now.getTime() - Date.parse(member.launchedAt) > joinLimitMs) {
    return { reason: `${member.name} has not joined within ${joinLimitMs / 60_000} minutes of its launch` };
  }
  return undefined;
}

function whyEtcdCannotStart(
  name: string,
  status: NannyStatus,
  incarnation: Incarnation,
): Failure | undefined {
  // While Amazon S3 is down, a member retries its download. That is not etcd's failure, and restarts no process.
  const keepsExiting = 'restore' in incarnation && failureOf(status) === 'crash-loop';
  if (!keepsExiting && !['data-lost', 'removed'].includes(status.etcd.state)) return undefined;
  const exit = status.etcd.lastExit?.reason;
  const reason = `etcd of ${name} cannot start${exit === undefined ? '' : `: ${exit}`}`;
  return { reason, startFailure: startFailureOf(name, status.etcd) };
}
