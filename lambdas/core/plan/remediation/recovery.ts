import { examinationMs } from '../../model/disk-loading.ts';
import { leavesDisk } from '../../model/left-disks.ts';
import { membersIn, nextMembers } from '../../model/members.ts';
import { type Recovery, recoveryOf } from '../../model/remediation.ts';
import type { Pin } from '../../model/restore.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { confirmMs, describeLoss, type QuorumLoss, quorumLoss } from '../../observe/health-problem.ts';
import { type Observation, taskState } from '../../observe/observation.ts';
import { ask, blockIfOutdated, isApproved, waitForTaskList } from '../ask.ts';
import { backoffWait } from '../backoff.ts';
import type { MembershipContext } from '../membership/choose.ts';
import {
  awaitNext,
  describeVoters,
  dropNext,
  fence,
  grow,
  launchNext,
  type QuorumView,
  replaceIncarnation,
  waitLong,
  waitSoon,
} from '../membership/index.ts';
import { prepare } from '../restore/prepare.ts';
import { type Decision, step } from '../step.ts';
import type { RepairStep } from '../step-sets.ts';
import { bestSourceOf } from './best-source.ts';
import {
  beginRecovery,
  chooseRecovery,
  describeSurvivor,
  isStranded,
  knownLoss,
  lossWithBackup,
  mustChoose,
} from './choose-recovery.ts';
import { goAlone } from './client-changes.ts';
import { isComplete } from './coverage.ts';
import { restartHung } from './hung.ts';
import {
  bestDisk,
  describeFindings,
  diskOfLaterIncarnation,
  examineDisks,
  workerZone,
} from './kept-disks.ts';
import { survivorOf, type Witness } from './survivor.ts';

/**
 * If the disks are not examined this long after they should have been (`examinationMs`), an operator may skip them. The
 * examination continues meanwhile.
 */
const offerAfterMs = 4 * 60_000;

/**
 * Recovers from the loss of quorum (S5, S6): confirm the loss, choose the candidates, wait for an approval if one is
 * needed, prepare the best candidate, fence the old cluster and begin the next incarnation.
 *
 * @returns undefined while quorum is not lost
 */
export function planRecovery(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  const decided = recoveryOf(tenant);
  const isUnderWay = decided !== undefined || tenant.remediation!.quorumLostSince !== undefined;
  if (view.holds) {
    if (!isUnderWay && nextMembers(tenant).length === 0) return undefined;
    return endsSoon(tenant, view) ?? callOff(decided !== undefined, 'quorum is back');
  }
  const loss = quorumLoss(tenant, observation, now);
  if (loss === undefined) {
    // A member that answers again is not lost. A later loss has to be confirmed again and needs a new approval.
    if (isUnderWay)
      return callOff(decided !== undefined, 'members that were considered lost are answering again');
    // etcd has just read its list with a quorum. The recorded voters only seem too few because a voter that a client
    // has added counts too.
    if (view.listed !== undefined && view.unknownMembers.length > 0) return undefined;
    const notHealthy = describeVoters(view, [...view.unhealthy, ...view.unsure, ...view.coming]);
    return waitSoon(
      'wait-for-quorum',
      `no quorum is seen, but no majority is known to be lost: ${notHealthy}`,
      5,
    );
  }
  const first =
    restartHung(tenant, observation, loss) ??
    confirm(tenant, now, loss) ??
    blockIfOutdated(tenant, observation) ??
    goAlone(tenant, observation);
  if (first) return first;
  // A survivor in the recorded incarnation shows that the record is current. Without one, only ECS can.
  if (!observation.allTasks && survivorOf(tenant, observation) === undefined)
    return waitForTaskList(observation);
  if (decided === undefined || mustChoose(tenant, observation, now)) {
    return (
      endWork(tenant, 'the recovery source is being chosen again') ??
      chooseRecovery(tenant, observation, now, loss)
    );
  }
  const situation = { tenant, observation, now, loss, context, decided };
  return awaitApproval(tenant, decided) ?? grow(tenant, observation, now, loss.lost) ?? carryOut(situation);
}

interface Situation {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly loss: QuorumLoss;
  readonly context: MembershipContext;
  readonly decided: Recovery;
}

const isReady = (recovery: Recovery | undefined): boolean =>
  (recovery?.source ?? recovery?.seed) !== undefined;

const callOff = (isDecided: boolean, why: string): Decision<RepairStep> =>
  isDecided
    ? step({ kind: 'begin-remediation', what: 'remediate', reason: `${why}; the recovery is cancelled` })
    : step({ kind: 'note-quorum', lost: false });

/**
 * Handles members that regain a quorum after the recovery has stopped their tasks. They exit soon, so nothing is
 * repaired and no client is sent to them. Their last writes are on their disks. If all of these disks are kept, the
 * recovery restarts from them, because the saved state is older.
 */
function endsSoon(tenant: TenantRecord, { endsWith }: QuorumView): Decision<RepairStep> | undefined {
  if (endsWith.length === 0) return undefined;
  const stopNotice = `${endsWith.map(({ name }) => name).join(', ')} were told to stop before quorum came back`;
  if (endsWith.every((voter) => leavesDisk(tenant, voter)) && isReady(recoveryOf(tenant))) {
    const reason = `${stopNotice}: the recovery will restart from their disks`;
    return step({ kind: 'begin-remediation', what: 'remediate', reason });
  }
  return waitSoon('fence', `${stopNotice}; the recovery continues when they have stopped`);
}

function confirm(tenant: TenantRecord, now: Date, loss: QuorumLoss): Decision<RepairStep> | undefined {
  const since = tenant.remediation?.quorumLostSince;
  if (since === undefined) return step({ kind: 'note-quorum', lost: true });
  const left = Math.ceil((Date.parse(since) + confirmMs(tenant, loss.certain) - now.getTime()) / 1000);
  if (left <= 0) return undefined;
  return waitSoon(
    'confirm-quorum-loss',
    `quorum has been lost since ${since} (${describeLoss(loss)}); waiting to confirm the loss`,
    Math.min(left, 5),
  );
}

const awaitApproval = (tenant: TenantRecord, decided: Recovery): Decision<RepairStep> | undefined =>
  (tenant.spec.recovery === 'approve' || decided.mustBeApproved) && !tenant.remediation?.approved
    ? waitLong(
        'wait-for-approval',
        `an operator has to approve the recovery (nanny approve ${tenant.tenantId}): ${tenant.remediation?.reason}`,
        60,
      )
    : undefined;

const endWork = ({ work }: TenantRecord, reason: string): Decision<RepairStep> | undefined =>
  work && step({ kind: 'end-work', name: work.name, reason });

function carryOut(situation: Situation): Decision<RepairStep> {
  const { tenant, observation, now, loss, context, decided } = situation;
  if (decided.source !== undefined) {
    const isAnyRunning = membersIn(tenant, 'voting', 'learner').some(
      (member) => !['stopping', 'stopped'].includes(taskState(member, observation, now)),
    );
    return (
      endWork(tenant, 'its result is in the bucket') ??
      (isAnyRunning ? awaitNext(tenant, observation, now, context) : undefined) ??
      replaceIncarnation(tenant, observation, now, decided.source)
    );
  }
  const later = diskOfLaterIncarnation(tenant, decided.disks ?? []);
  if (later !== undefined) {
    const reason = `the disk of ${later.member} is of a later incarnation. The record may be older than the cluster, so nothing is replaced. Repair it with "nanny rebuild ${tenant.tenantId}"`;
    return endWork(tenant, 'the record is outdated') ?? { kind: 'blocked', reason, recheckSeconds: 60 };
  }
  const best = bestSourceOf(tenant, observation, decided);
  if (best.kind === 'survivor') {
    return endWork(tenant, 'the survivor is the source') ?? fromSurvivor(situation, best.survivor);
  }
  if (best.kind === 'none') {
    const reason = `quorum is lost (${describeLoss(loss)}), no member is left, none of their disks can be used (${describeFindings(decided)}), and there was no backup`;
    return { kind: 'blocked', reason, recheckSeconds: 60 };
  }
  // New tasks are certainly needed if a snapshot will be the source. With disks alone, none may be usable.
  const needsTasks = best.kind !== 'open' || (decided.survivor === undefined && decided.pin !== undefined);
  const first =
    (best.kind === 'open' ? offerToSkipDisks(situation) : undefined) ??
    (needsTasks ? launchNext(tenant, now, context) : undefined);
  if (first) return first;
  if (best.kind === 'disk') return step({ kind: 'choose-disk', member: best.member });
  return (
    backoffWait(tenant, now) ??
    (best.kind === 'open'
      ? examineDisks(tenant, observation, now, decided.disks!, best.beyond)
      : fromBackup(situation, best.pin))
  );
}

/** The survivor becomes the new cluster in its own task. If it cannot, new tasks restore its snapshot. */
function fromSurvivor(situation: Situation, survivor: Witness): Decision<RepairStep> {
  const { tenant, observation, now, context, decided } = situation;
  const { member, isWhole } = survivor;
  if (decided.seed !== undefined) {
    return (
      dropNext(tenant, 'the survivor becomes the new cluster') ??
      fence(tenant, observation, now, { stay: [member] }) ??
      step({ kind: 'adopt-seed', incarnation: tenant.incarnation.number })
    );
  }
  if (isWhole)
    return step({ kind: needsSpare(situation, survivor) ? 'save-spare' : 'reseed', member: member.name });
  return (
    launchNext(tenant, now, context) ??
    backoffWait(tenant, now) ??
    step({ kind: 'save-survivor', member: member.name, key: decided.key! })
  );
}

/**
 * Fencing destroys the data of running members with ephemeral disks, which leaves the survivor with the only copy. A
 * survivor that may lack writes takes no backup, because a restore to a time would trust it.
 */
function needsSpare(
  { tenant, observation, now, decided }: Situation,
  { member, self, log }: Witness,
): boolean {
  if (self === undefined || (decided.spare && now.getTime() >= Date.parse(decided.spare.until))) return false;
  const others = membersIn(tenant, 'voting').filter(({ name }) => name !== member.name);
  return (
    others.some((other) => isStranded(other, tenant, observation, now)) &&
    isComplete(tenant, observation, log)
  );
}

/** The question for an operator while disks cannot be examined. Undefined if there is no other source. */
export function questionOfDisks(
  tenant: TenantRecord,
  observation: Observation,
  decided: Recovery,
): string | undefined {
  const { disks = [], pin } = decided;
  const [disk, survivor] = [bestDisk(disks), survivorOf(tenant, observation)];
  const instead =
    (disk && `The best source so far is the disk of ${disk.member}, at revision ${disk.found.revision}.`) ??
    (survivor && `The best source so far is ${describeSurvivor(survivor)}. ${knownLoss(tenant, survivor)}`) ??
    (pin && lossWithBackup(tenant, pin));
  const open = disks
    .filter(({ found }) => found === undefined)
    .map(({ member, zone }) => `${member} in ${zone}`);
  return (
    instead &&
    `Quorum is lost, and the disks of ${open.join(', ')} have not been examined yet. A recovery without them loses the writes that only they hold. ${instead}`
  );
}

function offerToSkipDisks({
  tenant,
  observation,
  now,
  decided,
}: Situation): Decision<RepairStep> | undefined {
  const question = questionOfDisks(tenant, observation, decided);
  if (question === undefined) return undefined;
  if (isApproved(tenant, question))
    return endWork(tenant, 'its disk is skipped') ?? step({ kind: 'skip-disks' });
  const waitedMs = now.getTime() - Date.parse(decided.at ?? tenant.remediation!.since);
  // A question that has been asked is kept up to date.
  const expectedMs = tenant.question === undefined ? examinationMs(tenant, decided.disks ?? []) : 0;
  if (waitedMs < offerAfterMs + expectedMs) return undefined;
  const asking = ask(tenant, question);
  return asking?.kind === 'step' ? asking : undefined;
}

function fromBackup(
  { tenant, observation, now, loss, context, decided }: Situation,
  pin: Pin,
): Decision<RepairStep> {
  // The backup loses more than an operator was told and may have approved: state the loss again.
  if (decided.disks !== undefined && decided.survivor === undefined) {
    const instead = `No disk is as recent (${describeFindings(decided)}). ${lossWithBackup(tenant, pin)}`;
    return (
      endWork(tenant, 'no disk is the source') ??
      beginRecovery(tenant, observation, now, loss, instead, { pin })
    );
  }
  const { operationId } = tenant.remediation!;
  const zone =
    tenant.work?.zone ?? workerZone(tenant, observation) ?? loss.lost[0]?.zone ?? context.zones[0]!;
  const preparation = prepare(tenant, observation, now, { operationId, pin, zone, retryForever: true });
  switch (preparation.kind) {
    case 'decision':
      return preparation.decision;
    case 'done':
      return step({ kind: 'keep-prepared', operationId, result: preparation.result });
    case 'failed': {
      const { damagedKey: key, unusable, problem } = preparation;
      if (key !== undefined) return step({ kind: 'condemn-backup', backupId: pin.backupId, key, problem });
      // Suspect backups are chosen last, so if this one is suspect already, there is no better one.
      return unusable && pin.doubt === undefined
        ? step({ kind: 'condemn-backup', backupId: pin.backupId, problem })
        : { kind: 'blocked', reason: problem, recheckSeconds: 300 };
    }
  }
}
