import { peerUrl } from '../../../../../contracts/etcd/addresses.ts';
import { renderEtcdArguments } from '../../../../../contracts/etcd/flags.ts';
import { isPatchOf } from '../../../../../contracts/etcd/substitute.ts';
import { shippedVersions } from '../../../../../contracts/etcd/versions.ts';
import { ControlPlaneError, LeaseLostError } from '../../../../../contracts/lib/errors.ts';
import { compareVersions } from '../../../../../contracts/lib/version-order.ts';
import { settingsOf } from '../../../../../contracts/spec/member-settings.ts';
import { withBackoff, withoutBackoff } from '../../../../engine/backoff.ts';
import { attempt, fencingTokenOf } from '../../../../engine/nanny-calls.ts';
import { askNannies, silent } from '../../../../engine/observe/ask-nannies.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Clock } from '../../../../engine/ports/clock.ts';
import type { NannyClient, NannyTarget } from '../../../../engine/ports/nanny.ts';
import type { Step } from '../../../../engine/step.ts';
import { type Handlers, notYet, type Outcome, type StepContext } from '../../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../../model/cell.ts';
import { etcdCluster, leaving, nextMembers, notListed, withMembers } from '../../../../model/members.ts';
import type { Made, Member } from '../../../../model/record/member.ts';
import { withoutReplaceRequests } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withBadZone } from '../../../../model/record/zones.ts';
import { checkStep } from '../../../../safety/check-step.ts';
import { entryOf, quorumView, type Voter, votesAlready } from '../../../1-cluster/quorum/quorum-view.ts';
import { minorZero } from '../../../1-cluster/versions/version-rules.ts';
import { afterPromotion, afterVoterRemoval } from '../half-done.ts';
import { madeFor } from '../plan/outdated.ts';
import { throughAny, votersToAsk } from './ask-voters.ts';

export interface MemberDeps {
  readonly cell: Cell;
  readonly clock: Clock;
  readonly nannies: Pick<
    NannyClient,
    'status' | 'addLearner' | 'promote' | 'drain' | 'removeMember' | 'moveLeadership' | 'downgrade' | 'swap'
  >;
}

/** The removal follows immediately. If the function crashes in between, the member restarts after this time. */
const awayForRemovalSeconds = 30;

/**
 * The steps that change the membership of a formed cluster, through the nanny (the agent beside etcd) of a healthy voter.
 * Each call carries a fencing token, so that a nanny can refuse a function that has lost its lease on the tenant.
 *
 * `attempt` turns a transient refusal by etcd or the network into `notYet`, and the next reconcile observes again. After a
 * success, the handler's `mutate` applies the result to the newest version of the tenant's record.
 */
export function memberHandlers(deps: MemberDeps) {
  const { nannies } = deps;

  /** Health is read again immediately before acting (S2), and the safety rules are checked against the result. */
  const recheck = async (
    step: Step,
    context: StepContext,
  ): Promise<{ context: StepContext; refusal?: string }> => {
    const { tenant } = context;
    // The nannies of stopped tasks are not asked again, because each call would only run into its timeout.
    const known = silent(tenant, context.observation);
    const observation = { ...context.observation, nannies: await askNannies(nannies, tenant, known) };
    const now = deps.clock.now();
    const zones = zonesOf(deps.cell);
    const verdict = checkStep({ step, tenant, observation, now, zones });
    const fresh = { ...context, observation, now };
    return verdict.allowed
      ? { context: fresh }
      : { context: fresh, refusal: `${verdict.rule}: ${verdict.reason}` };
  };

  return {
    async 'add-learner'(step, before) {
      const { context, refusal } = await recheck(step, before);
      const { tenant } = context;
      const member = tenant.members[step.member];
      if (member?.state !== 'joined') return nothingToDo(`${step.member} is not waiting to be added`);
      const voters = votersToAsk(context);
      if (refusal !== undefined || voters.length === 0) return notYet(refusal ?? noVoter);
      const url = peerUrl(member.ip);
      return attempt(async () => {
        const { etcdId } = await throughAny(voters, (voter) =>
          nannies.addLearner(voter, fencingTokenOf(tenant), url),
        );
        return {
          message: `${member.name} was added as a learner.`,
          recordsWhatExists: true,
          mutate: (stored) => {
            const known = stored.members[member.name];
            return known?.state === 'joined' && !nextMembers(stored).includes(known)
              ? withMember(stored, { ...known, state: 'learner', etcdId })
              : undefined;
          },
        };
      });
    },

    async promote(step, before) {
      const { context, refusal } = await recheck(step, before);
      const { tenant, observation } = context;
      const member = tenant.members[step.member];
      if (member?.state !== 'learner') return nothingToDo(`${step.member} is not a learner`);
      // etcd may have promoted the member in an earlier run whose result was not saved. Then only the record changes.
      const view = quorumView(tenant, observation, context.now);
      const votes =
        votesAlready(tenant, view, member.name) || isServing(statusOf(member.name, tenant, observation));
      // A rebuild may have recorded the member without its id.
      const { etcdId } = entryOf(tenant, view.listed, member.name) ?? member;
      if (!votes) {
        const [target] = votersToAsk(context);
        if (refusal !== undefined || target === undefined) return notYet(refusal ?? noVoter);
        const failed = await attempt(async () => {
          await nannies.promote(target, fencingTokenOf(tenant), etcdId);
          return undefined;
        });
        if (failed) return failed;
      }
      return {
        message: `${member.name} was promoted to voter.`,
        recordsWhatExists: true,
        mutate: (stored) => {
          const learner = stored.members[member.name];
          const dns = notListed(context.now);
          if (learner?.state !== 'learner') return undefined;
          const promoted = withMember(stored, { ...learner, state: 'voting', etcdId, dns });
          return withoutBackoff(afterPromotion(promoted, context.now));
        },
      };
    },

    async 'move-leadership'(step, context) {
      const { tenant } = context;
      const [from, to] = [tenant.members[step.from], tenant.members[step.to]];
      if (from?.state !== 'voting' || to?.state !== 'voting')
        return nothingToDo(`${step.from} or ${step.to} is not a voter`);
      return attempt(async () => {
        await nannies.moveLeadership({ tenant, ip: from.ip }, fencingTokenOf(tenant), to.etcdId);
        return { message: `Leadership transferred from ${from.name} to ${to.name}.` };
      });
    },

    async 'remove-member'(step, before) {
      const known = before.tenant.members[step.member];
      if (known === undefined) return nothingToDo(`${step.member} is gone`);
      // A member that has not joined yet cannot be in etcd's member list, so only the record changes.
      const mayBeListed = known.state !== 'requested' && known.state !== 'launching';
      const { context, refusal } = mayBeListed ? await recheck(step, before) : { context: before };
      if (refusal !== undefined) return notYet(refusal);
      if (mayBeListed) {
        const failed = await takeOut(known, context);
        if (failed) return failed;
      }
      return {
        message: `${step.member} is leaving: ${step.reason}.`,
        recordsWhatExists: true,
        mutate: (stored) =>
          withLeaving(withBadZone(stored, step.badZone, before.now), step.member, step.reason, before.now),
      };
    },

    async downgrade(step, context) {
      const { tenant } = context;
      const target = newestVoter(context);
      if (target === undefined) return notYet(noVoter);
      const version = minorZero(step.version);
      return attempt(async () => {
        if (step.action === 'enable')
          await nannies.downgrade(target, fencingTokenOf(tenant), 'validate', version);
        await nannies.downgrade(target, fencingTokenOf(tenant), step.action, version);
        return { message: `Downgrade to ${version}: ${step.action}.` };
      });
    },

    'swap-binary': (step, context) => restartWith({ version: step.version }, step, context),

    'apply-quota': (step, context) => restartWith({ quotaMiB: step.quotaMiB }, step, context),
  } satisfies Handlers;

  /**
   * Restarts a voter's etcd on the same disk with one setting changed. It can be repeated, because a nanny does nothing
   * if its etcd already runs with these arguments.
   */
  async function restartWith(
    change: Pick<Made, 'version'> | Pick<Made, 'quotaMiB'>,
    step: Extract<Step, { kind: 'swap-binary' | 'apply-quota' }>,
    before: StepContext,
  ): Promise<Outcome> {
    const { context, refusal } = await recheck(step, before);
    const { tenant, observation } = context;
    const member = tenant.members[step.member];
    if (member?.state !== 'voting') return nothingToDo(`${step.member} is not a voter`);
    const running = statusOf(member.name, tenant, observation)?.self?.version;
    let made = madeAfterRestart(deps, tenant, member, running, change);
    const { version } = made;
    // If the member already runs the wanted version, an earlier swap was not saved, and only the record changes.
    if ('quotaMiB' in change || !isPatchOf(running, version)) {
      if (refusal !== undefined) return notYet(refusal);
      if (tenant.incarnation.state !== 'formed') return notYet('the cluster has not formed');
      const etcdArguments = renderEtcdArguments({
        version,
        memberName: member.name,
        ip: member.ip,
        token: tenant.incarnation.token,
        initialCluster: etcdCluster(tenant),
        initialClusterState: 'existing',
        spec: settingsOf(tenant.spec, made),
      });
      const failed = await attempt(async () => {
        made = { ...made, version: await swap(tenant, member.ip, version, etcdArguments) };
        return undefined;
      });
      if (failed) return failed;
    }
    return {
      message: `${member.name} runs ${describeChange(change, made)} on the same disk.`,
      recordsWhatExists: true,
      mutate: (stored) => {
        const known = stored.members[member.name];
        return known?.state === 'voting' ? withoutBackoff(withMember(stored, { ...known, made })) : undefined;
      },
    };
  }

  /**
   * The image of an earlier deploy may lack the patch release that a downgrade asks for. The member then takes an
   * earlier one, until the same operation replaces it because of its image.
   * @returns the version that the nanny has accepted
   */
  async function swap(
    tenant: TenantRecord,
    ip: string,
    etcdVersion: string,
    etcdArguments: string[],
  ): Promise<string> {
    try {
      await nannies.swap({ tenant, ip }, fencingTokenOf(tenant), { etcdVersion, etcdArguments });
      return etcdVersion;
    } catch (error) {
      const isMissing = error instanceof ControlPlaneError && error.code === 'no-such-version';
      const earlier = shippedVersions.find((each) => each !== etcdVersion && isPatchOf(etcdVersion, each));
      if (!isMissing || earlier === undefined) throw error;
      return swap(tenant, ip, earlier, etcdArguments);
    }
  }

  /**
   * etcd stops a member's Raft node the moment it is removed, which fails the requests in flight there. A working
   * member therefore shuts its etcd down gracefully first, provided that the others are a quorum without it. If that
   * fails, because its nanny is older or does not answer, the member is still removed.
   */
  async function sendClientsAway(
    { name, ip }: Partial<Pick<Voter, 'name' | 'ip'>>,
    { tenant, observation, now }: StepContext,
  ): Promise<void> {
    const { healthy, voters, quorum } = quorumView(tenant, observation, now);
    const others = healthy.filter((voter) => voter.name !== name);
    const works = others.length < healthy.length;
    if (ip === undefined || !works || others.length < Math.max(quorum, voters.length - 1)) return;
    try {
      await nannies.drain({ tenant, ip }, fencingTokenOf(tenant), { seconds: awayForRemovalSeconds });
    } catch (error) {
      if (error instanceof LeaseLostError) throw error;
    }
  }

  /**
   * Removes the member from etcd's list, if it is in it.
   * @returns why that is not possible yet, or undefined on success
   */
  async function takeOut(member: Member, context: StepContext): Promise<Outcome | undefined> {
    const { tenant, observation, now } = context;
    const recorded = 'etcdId' in member ? member.etcdId : undefined;
    const etcdId = recorded ?? listedId(tenant, observation, now, member.name);
    if (etcdId === undefined) return undefined;
    const voters = votersToAsk(context, member.name);
    if (voters.length === 0) return notYet(noVoter);
    return attempt(async () => {
      await sendClientsAway(member, context);
      try {
        await throughAny(voters, (voter) => nannies.removeMember(voter, fencingTokenOf(tenant), etcdId));
      } catch (error) {
        if (!(error instanceof ControlPlaneError) || error.code !== 'member-not-found') throw error;
      }
      return undefined;
    });
  }
}

const describeChange = (change: Partial<Made>, made: Made): string =>
  'quotaMiB' in change ? `with a quota of ${made.quotaMiB} MiB` : `etcd ${made.version}`;

/** The settings of a member once its etcd has restarted with the change. */
function madeAfterRestart(
  deps: MemberDeps,
  tenant: TenantRecord,
  member: Member,
  running: string | undefined,
  change: Pick<Made, 'version'> | Pick<Made, 'quotaMiB'>,
): Made {
  const made = member.made ?? madeFor(tenant, deps.cell.taskDefinitions);
  return {
    ...made,
    // The record lacks a swap whose result was not saved, and a new quota must not undo that swap.
    ...(running !== undefined && !isPatchOf(running, made.version) && { version: running }),
    ...change,
    swappedAt: deps.clock.now().toISOString(),
  };
}

/** Only etcd of the newer minor version can do the downgrade. */
function newestVoter({ tenant, observation, now }: StepContext): NannyTarget | undefined {
  const version = (name: string): string => statusOf(name, tenant, observation)?.self?.version ?? '0.0.0';
  const { healthy, leader } = quorumView(tenant, observation, now);
  const [voter] = [...healthy].sort(
    (a, b) =>
      compareVersions(version(b.name), version(a.name)) || Number(b === leader) - Number(a === leader),
  );
  return voter && { tenant, ip: voter.ip };
}

const listedId = (tenant: TenantRecord, observation: Observation, now: Date, name: string) =>
  entryOf(tenant, quorumView(tenant, observation, now).listed, name)?.etcdId;

function withLeaving(
  stored: TenantRecord,
  name: string,
  reason: string,
  now: Date,
): TenantRecord | undefined {
  const member = stored.members[name];
  if (member === undefined) return undefined;
  // With an ID, a leaving member would count as one that etcd still has to remove.
  const { etcdId: _etcdId, ...left } = leaving(member, reason, now.toISOString());
  const next = withoutReplaceRequests(withMember(stored, left), (each) => each === name);
  if (member.state === 'voting') return afterVoterRemoval(next, now);
  // After a new member has failed, the next one is requested with an increasing back-off.
  const failedNewMember = ['launching', 'joined', 'learner'].includes(member.state);
  return failedNewMember ? withBackoff(next, reason, now) : next;
}

const withMember = (tenant: TenantRecord, member: Member): TenantRecord => withMembers(tenant, [member]);

const noVoter = 'no healthy voter can be reached';
/** The record has moved on since the step was decided. */
const nothingToDo = (why: string): Outcome => notYet(why);
