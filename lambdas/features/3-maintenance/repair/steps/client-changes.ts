import { describeBytes } from '../../../../../contracts/api/amounts.ts';
import { peerUrl } from '../../../../../contracts/etcd/addresses.ts';
import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import { attempt, fencingTokenOf, targetOf } from '../../../../engine/nanny-calls.ts';
import { askNannies, silent } from '../../../../engine/observe/ask-nannies.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { NannyClient, NannyTarget } from '../../../../engine/ports/nanny.ts';
import type { Step } from '../../../../engine/step.ts';
import { type Handlers, notYet, type Outcome, type StepContext } from '../../../../engine/step-handler.ts';
import { zonesOf } from '../../../../model/cell.ts';
import { snapshotPrefix } from '../../../../model/prefixes.ts';
import { checkStep } from '../../../../safety/check-step.ts';
import { quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { type MemberDeps, memberHandlers } from '../../membership/steps/members.ts';
import { withQuorumLost } from '../changes.ts';

export type ClientChangeDeps = MemberDeps & {
  readonly nannies: Pick<NannyClient, 'updateMember' | 'goAlone' | 'seal' | 'snapshot'>;
};

/** The steps that follow `etcdctl member add`, `member update` and `member remove`. */
export function clientChangeHandlers(deps: ClientChangeDeps) {
  const { nannies, cell, clock } = deps;
  const zones = zonesOf(cell);

  /**
   * Observes all members and checks the safety rules again (S2).
   * @returns the observation, or the reason not to act
   */
  const recheck = async (step: Step, context: StepContext): Promise<Observation | string> => {
    const { tenant } = context;
    const seen = await askNannies(nannies, tenant, silent(tenant, context.observation));
    const observation = { ...context.observation, nannies: seen };
    const verdict = checkStep({ step, tenant, observation, now: clock.now(), zones });
    return verdict.allowed ? observation : `${verdict.rule}: ${verdict.reason}`;
  };

  /**
   * After the recheck, the voter whose nanny is to make the change, preferably the leader. Otherwise the reason not to
   * act.
   */
  const voterFor = async (step: Step, context: StepContext): Promise<NannyTarget | string> => {
    const { tenant } = context;
    const observation = await recheck(step, context);
    if (typeof observation === 'string') return observation;
    const { leader, healthy } = quorumView(tenant, observation, clock.now());
    const voter = leader ?? healthy[0];
    return voter === undefined ? 'no healthy voter can be reached' : { tenant, ip: voter.ip };
  };

  return {
    // Removes a member that a client has added.
    async 'remove-stranger'(step, context) {
      const target = await voterFor(step, context);
      if (typeof target === 'string') return notYet(target);
      return attempt(async () => {
        try {
          await nannies.removeMember(target, fencingTokenOf(context.tenant), step.etcdId);
        } catch (error) {
          if (!isRefusal(error, ['member-not-found'])) throw error;
        }
        return { message: `Removed ${step.etcdId} from etcd's member list: ${step.reason}.` };
      });
    },

    // The added members have cost a single member its quorum, so etcd cannot remove them. The member restarts without
    // them.
    async 'go-alone'(step, context) {
      const { tenant } = context;
      const rechecked = await recheck(step, context);
      const member = tenant.members[step.member];
      if (typeof rechecked === 'string') return notYet(rechecked);
      if (member?.state !== 'voting') return notYet(`${step.member} is not a voter`);
      return attempt(async (): Promise<Outcome> => {
        await nannies.goAlone({ tenant, ip: member.ip }, fencingTokenOf(tenant), {
          forget: [...step.forget],
        });
        return {
          message: `etcd of ${member.name} removes ${step.forget.join(' and ')} from the member list on its own disk, which holds every acknowledged write: ${step.reason}.`,
          // The next reconcile shows whether quorum is back. If not, the loss has to be confirmed again.
          mutate: (stored) =>
            stored.remediation?.quorumLostSince === undefined ? undefined : withQuorumLost(stored, undefined),
        };
      });
    },

    // Changes a voter's peer URL back. `taken`: another member has that URL now, so an equivalent one is used meanwhile.
    async 'restore-address'(step, context) {
      const { tenant } = context;
      const target = await voterFor(step, context);
      if (typeof target === 'string') return notYet(target);
      const member = tenant.members[step.member];
      if (member?.state !== 'voting') return notYet(`${step.member} is not a voter`);
      const url = step.taken ? otherPeerUrl(member.ip) : peerUrl(member.ip);
      return attempt(async (): Promise<Outcome> => {
        try {
          await nannies.updateMember(target, fencingTokenOf(tenant), member.etcdId, url);
        } catch (error) {
          // Another member has the address, so this one is replaced.
          if (!isRefusal(error, ['peer-url-exists'])) throw error;
          const reason = `a client has changed its peer URL, and it cannot be changed back (${error.message})`;
          const remove = { kind: 'remove-member', member: member.name, reason } as const;
          return memberHandlers(deps)['remove-member'](remove, context);
        }
        return {
          message: step.taken
            ? `${member.name} temporarily has the peer URL ${url}: a client has given its peer URL to another member.`
            : `${member.name} has its peer URL ${url} again: a client had changed it.`,
        };
      });
    },

    // A failed upload is not repeated, because the cluster has no redundancy until the member is replaced.
    'save-removed': ({ member }, context) =>
      attempt(async () => {
        const { tenant } = context;
        const [target, fence] = [targetOf(tenant, member)!, fencingTokenOf(tenant)];
        const id = tenant.remediation!.operationId;
        // The suffix keeps the snapshot from counting as a backup. It is deleted after a day, as a leftover.
        const key = `${snapshotPrefix(tenant)}${id}-${member}-removed.snap`;
        // A nanny whose etcd does not run offers its data only while it is sealed.
        await nannies.seal(target, fence, { id });
        const progress = await nannies.snapshot(target, fence, { bucket: cell.backupBucket, key });
        if (progress.state === 'running')
          return notYet(`${member} is writing its snapshot to S3 (${describeBytes(progress.bytes)})`);
        const outcome =
          progress.state === 'failed'
            ? `its snapshot has failed: ${progress.problem}`
            : `its data up to revision ${progress.revision} is saved as ${key}`;
        const remove = {
          kind: 'remove-member',
          member,
          reason: `etcd no longer lists it, and ${outcome}`,
        } as const;
        return memberHandlers(deps)['remove-member'](remove, context);
      }),
  } satisfies Handlers;
}

/** The same address in another form: etcd compares the URLs as text, and members can still reach it. */
const otherPeerUrl = (ip: string): string => peerUrl(`[::ffff:${ip}]`);

const isRefusal = (error: unknown, codes: readonly string[]): error is ControlPlaneError =>
  error instanceof ControlPlaneError && codes.includes(error.code);
