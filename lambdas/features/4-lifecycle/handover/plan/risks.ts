// Lists the risks of continuing a handover that only an operator may accept: stopping members that may still serve, giving
// up data that may hold newer writes, or starting from data that may be wrong. Without any risk, the handover needs no
// approval. consent.ts asks the operator.

import { disksOf } from '../../../../../contracts/api/amounts.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import { taskState } from '../../../../engine/observe/observation.ts';
import { isUnreadable, type KeptDisk } from '../../../../model/disk.ts';
import { namesOf } from '../../../../model/members.ts';
import { disputeOf, isDisputed, isOverruled } from '../../../../model/record/consistency.ts';
import { requiredRevisionOf } from '../../../../model/record/handover.ts';
import { hasLostData } from '../../../1-cluster/consistency/observe.ts';
import { leavesDisk } from '../../../1-cluster/disks/ownership.ts';
import { quorumLoss } from '../../../1-cluster/quorum/health-problem.ts';
import { examinationDueAt } from '../disk-loading.ts';
import { type DataMember, dataMembers, isOfNonVoter, witnessesOf } from '../witnesses.ts';
import { type Candidate, isFormerDisk, liveMemberOf, originNameOf } from './candidate.ts';
import type { Assessment } from './candidates.ts';
import { mayStillAcceptWrites, membersToStop, unsealedOf } from './seal.ts';
import type { Situation } from './situation.ts';

export interface Risk {
  /** The record stores these keys to identify the risk in a question or an approval. */
  readonly keys: readonly string[];
  readonly text: string;
  /** Accepting it gives up data that may exist. */
  readonly losesData?: true;
  /** The operator is asked, but the handover keeps working, and may get by without the approval. */
  readonly mayGoAway?: true;
}

/** An assessment that has found a source. */
type WithSource = Assessment & { readonly best: Candidate };

/** With `skipsDisks`, the disks that have yet to be examined are given up. By default they are once they are overdue. */
export function risksOf(
  situation: Situation,
  assessment: Assessment,
  { skipsDisks } = { skipsDisks: areDisksOverdue(situation, assessment) },
): Risk[] {
  const { best } = assessment;
  const ofReplacing = risksOfReplacing(situation);
  // Without a source there is nothing to continue from, and so no loss to accept.
  if (best === undefined) return ofReplacing;
  return [...ofReplacing, ...risksOfSource(situation, { ...assessment, best }, skipsDisks)];
}

/** The reasons to ask before the cluster is replaced at all, whatever the source is. */
function risksOfReplacing({ tenant, observation, now, handover }: Situation): Risk[] {
  const isRecovery = handover.cause === 'recover';
  const risks: Risk[] = [];
  if (isRecovery && tenant.spec.recovery === 'approve')
    risks.push({ keys: ['policy'], text: 'The recovery policy requires an approval.' });
  const mayServe =
    isRecovery && handover.stage.name === 'prepare' && quorumLoss(tenant, observation, now)?.mayServe;
  if (mayServe) {
    const text =
      'ECS does not report the lost members as stopped. They may be serving clients unseen by the control plane, and will be stopped.';
    risks.push({ keys: ['serving'], text });
  }
  // A storm (many tenants failing at once) holds a recovery until any approval is given. It is the same risk as `serving`,
  // so it is not added to a question that states that one.
  if (handover.isHeldInStorm && !mayServe && handover.accepted === undefined) {
    const text = 'No member is left while many tenants fail at once, so the members may still be running.';
    risks.push({ keys: ['storm'], text, mayGoAway: true });
  }
  return risks;
}

function risksOfSource(situation: Situation, assessment: WithSource, skipsDisks: boolean): Risk[] {
  const givenUp = dataGivenUp(situation, assessment, skipsDisks);
  // A question names the source and the loss, which a pending disk can still change. So the following risks wait for the
  // disks, unless the operator has to be asked anyway.
  const isTimeToAsk = assessment.pendingDisks.length === 0 || givenUp.length > 0;
  return [
    ...givenUp,
    ...risksOfDispute(situation, assessment, isTimeToAsk),
    ...(isTimeToAsk ? [...suspectSource(situation, assessment), ...unconfirmedStops(situation)] : []),
  ];
}

/** A dispute is a finding that the members' data differs. Its verdict (`trusted`) names the members with the right data. */
function risksOfDispute(
  situation: Situation,
  { best, isComplete }: WithSource,
  isTimeToAsk: boolean,
): Risk[] {
  const { tenant, handover } = situation;
  const dispute = disputeOf(tenant);
  if (handover.cause !== 'recover' || dispute === undefined) return [];
  // With a verdict, a pending disk may still provide the trusted data. Without one, the operator is asked at once.
  if (dispute.trusted && !isTimeToAsk) return [];
  const risks: Risk[] = [];
  if (isDisputed(tenant, originNameOf(best))) {
    const text = `The best source may be a damaged copy. To choose the source, run "nanny trust ${tenant.tenantId} MEMBER" instead of approving. After an approval, the new cluster refuses writes until you trust one of its members.`;
    risks.push({ keys: [dispute.trusted ? 'disputed backup' : 'dispute'], text });
  }
  const overruled = membersWithReadableData(situation).filter((name) => isOverruled(tenant, name));
  if (!isComplete && overruled.length > 0 && handover.stage.name === 'verify') {
    const text = `The data of ${overruled.join(', ')} is not used, and may hold newer writes.`;
    risks.push({ keys: ['overruled'], text, losesData: true });
  }
  return risks;
}

function membersWithReadableData({ tenant, observation, handover }: Situation): string[] {
  const answering = witnessesOf(tenant, observation).map(({ member }) => member.name);
  const saved = (handover.saved ?? [])
    .filter(({ source }) => source.kind !== 'backup')
    .map(({ from }) => from);
  return [...new Set([...answering, ...saved])];
}

/** A backup stays suspect after the end of the dispute in which its member turned out to have wrong data. */
function suspectSource({ tenant, handover }: Situation, { best, listing }: WithSource): Risk[] {
  const pin = listing?.backups?.pin;
  if (handover.cause !== 'recover' || disputeOf(tenant) !== undefined) return [];
  if (pin?.doubt === undefined || originNameOf(best) !== pin.backupId) return [];
  const text = `Backup ${pin.backupId} is suspect, so the new cluster may serve wrong values. To use an earlier backup, restore it instead of approving.`;
  return [{ keys: ['suspect source'], text }];
}

function unconfirmedStops(situation: Situation): Risk[] {
  if (!mayStillAcceptWrites(situation)) return [];
  const who = unsealedOf(situation).map(({ name, zone }) => `${name} in ${zone}`);
  const text = `ECS does not confirm that ${who.join(', ')} stopped, and that is enough for a quorum of the old cluster. Writes that clients still send there would be lost. Make sure that no client can reach the old cluster, for example with a network ACL that denies port 2379 in its subnets.`;
  return [{ keys: ['unconfirmed'], text, losesData: true }];
}

/** The places that may hold writes which the best source lacks, and that will not be read. */
function dataGivenUp(situation: Situation, assessment: WithSource, skipsDisks: boolean): Risk[] {
  const { isComplete, pendingDisks, listing } = assessment;
  const risks = [
    ...ephemeralData(situation, assessment),
    ...failedListings(situation, assessment),
    ...(skipsDisks ? [skippedDisks(assessment)] : []),
  ];
  // The other losses are stated once nothing is left to read, or earlier if the operator is asked anyway.
  const staysIncomplete = !isComplete && pendingDisks.length === 0 && listing !== undefined;
  if (staysIncomplete || risks.length > 0)
    risks.push(...unreadableDisks(situation, assessment), ...lastResort(situation, assessment));
  if (staysIncomplete) risks.push(...unusableNewerData(situation, assessment));
  return risks.map((risk) => ({ ...risk, losesData: true }));
}

/** Whether the member's task still runs, and its data exists only inside that task. */
export const dataEndsWithTask = ({ tenant, observation, now }: Situation, member: DataMember): boolean =>
  !leavesDisk(tenant, member) &&
  !['stopping', 'stopped'].includes(taskState(member, observation, now)) &&
  !hasLostData(statusOf(member.name, tenant, observation));

/** Members whose data would be destroyed unread when their tasks stop. */
function ephemeralData(situation: Situation, { best, unreadMembers }: WithSource): Risk[] {
  const { tenant, observation, handover } = situation;
  // A nanny that cannot report its log is judged by the revision that its etcd has applied.
  const isBehindByRevision = ({ name }: DataMember): boolean => {
    const applied = statusOf(name, tenant, observation)?.self?.revision;
    return observation.logs?.[name] === undefined && applied !== undefined && applied <= best.revision;
  };
  const mayBeAhead = unreadMembers.filter((member) => !isBehindByRevision(member));
  // A member that cannot be sealed may accept writes until it stops. A restore discards those on purpose.
  const mayGetAhead = handover.cause === 'restore' ? [] : membersToStop(situation, liveMemberOf(best));
  const members = [...new Set([...mayBeAhead, ...mayGetAhead])].filter((member) =>
    dataEndsWithTask(situation, member),
  );
  if (members.length === 0) return [];
  const text = `${namesOf(members)} may hold newer writes on an ephemeral disk, which cannot be read and ends with the task.`;
  return [{ keys: members.map(({ name }) => `member ${name}`), text }];
}

function failedListings({ observation }: Situation, { isComplete, listing }: Assessment): Risk[] {
  const missing = [
    ...(!listing?.backups && observation.unread?.catalogue ? ['backups'] : []),
    ...(!listing?.disks && observation.unread?.disks ? ['disks'] : []),
  ];
  if (isComplete || missing.length === 0) return [];
  const text = `The ${missing.join(' and ')} cannot be listed. They may hold acknowledged writes that exist nowhere else.`;
  return [{ keys: missing, text, mayGoAway: true }];
}

export const isFailedListing = ({ keys }: Risk): boolean =>
  keys.includes('backups') || keys.includes('disks');

/** The key of the risk of continuing without this disk. */
const skipKey = ({ member }: KeptDisk): string => `disk ${member}`;

/** Whether an operator has agreed to continue without this disk. */
export const isSkipped = ({ handover }: Situation, disk: KeptDisk): boolean =>
  handover.accepted?.risks.includes(skipKey(disk)) === true;

/** If the disks are not examined this long after they should have been, an operator is asked whether to skip them. */
const askAfterMs = 4 * 60_000;

/** Once an operator has been asked about the disks or has given them up, they stay overdue. */
function areDisksOverdue(
  { tenant, now, handover }: Situation,
  { pendingDisks, listing }: Assessment,
): boolean {
  if (pendingDisks.length === 0 || listing === undefined || handover.stage.name !== 'verify') return false;
  const stated = [handover.question, handover.accepted].flatMap((terms) => terms?.risks ?? []);
  const wasAsked = pendingDisks.some((disk) => stated.includes(skipKey(disk)));
  return wasAsked || now.getTime() >= examinationDueAt(tenant, listing, pendingDisks) + askAfterMs;
}

function skippedDisks({ pendingDisks }: Assessment): Risk {
  const disks = disksOf(pendingDisks.map(({ member, zone }) => `${member} in ${zone}`));
  const text =
    pendingDisks.length === 1
      ? `The ${disks} has not been examined yet. Continuing without it loses the writes that only it holds.`
      : `The ${disks} have not been examined yet. Continuing without them loses the writes that only they hold.`;
  return { keys: pendingDisks.map(skipKey), text, mayGoAway: true };
}

/** Disks that exist and may hold newer writes, but that a worker could read only in part or not at all. */
function unreadableDisks(situation: Situation, { isComplete, unreadMembers, listing }: Assessment): Risk[] {
  // After a source has failed, `unusableNewerData` states the loss.
  if (isComplete || requiredRevisionOf(situation.handover) !== undefined) return [];
  const notAhead = dataMembers(situation.tenant)
    .filter((member) => !unreadMembers.includes(member))
    .map(({ name }) => name);
  const disks = (listing?.disks ?? []).filter(
    (disk) => isUnreadable(disk) && !notAhead.includes(disk.member),
  );
  return disks.map((disk) => {
    const { member, found } = disk;
    const text =
      found?.kind === 'usable'
        ? `Only the database on the disk of ${member} can be read, and its log may hold newer writes.`
        : `The disk of ${member} cannot be used, and may hold newer writes.`;
    // An operator who has given up this disk is not asked about it again.
    return { keys: [isSkipped(situation, disk) ? skipKey(disk) : `unreadable ${member}`], text };
  });
}

/** Sources that may be far behind, and are used only if nothing else is left. */
function lastResort({ tenant }: Situation, { best }: WithSource): Risk[] {
  if (isFormerDisk(best)) {
    const text =
      'Only the disk of a former member is left. It lacks the writes since that member left. It may hold writes that a restore has rolled back, or lack writes that a restore has brought back.';
    return [{ keys: ['former'], text }];
  }
  const text = 'Only a member that was joining or leaving is left. It may not have received all data.';
  return best.kind === 'saved' && isOfNonVoter(tenant, best.saved) ? [{ keys: ['partial'], text }] : [];
}

/** Data that is known to reach further than the best source: a source that has failed, or a suspect backup. */
function unusableNewerData({ handover }: Situation, { best, furthest = best, listing }: WithSource): Risk[] {
  const required = requiredRevisionOf(handover);
  if (required !== undefined) {
    const text = `No usable source reaches revision ${required}. The last one that failed: ${handover.setAside?.at(-1)?.problem}`;
    return [{ keys: ['bound'], text }];
  }
  const pin = listing?.backups?.pin;
  if (pin?.doubt === undefined || pin.expectedRevision <= furthest.revision) return [];
  const text = `Backup ${pin.backupId} reaches revision ${pin.expectedRevision}, but it is suspect. To use it anyway, restore it instead of approving.`;
  return [{ keys: ['suspect'], text }];
}
