import { leavesDisk } from '../../model/left-disks.ts';
import { nextMembers } from '../../model/members.ts';
import { snapshotPrefix } from '../../model/prefixes.ts';
import type { Pin } from '../../model/restore.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { confirmMs, describeLoss, type QuorumLoss, quorumLoss } from '../../observe/health-problem.ts';
import type { Observation } from '../../observe/observation.ts';
import { backoffWait } from '../backoff.ts';
import type { Leavers } from '../membership/choose.ts';
import {
  describeVoters,
  type QuorumView,
  replaceIncarnation,
  waitLong,
  waitSoon,
} from '../membership/index.ts';
import { pinSource } from '../restore/pin.ts';
import { prepare } from '../restore/prepare.ts';
import { type Decision, step } from '../step.ts';
import { goAlone } from './client-changes.ts';
import { isFromStore } from './from-store.ts';
import {
  describeFindings,
  diskIsBest,
  inspectDisks,
  leftDisks,
  lossWithDisks,
  waitForDisks,
} from './kept-disks.ts';
import { launchNext } from './launch-next.ts';
import { furtherThan, isBetterSource, lossOf, type Survivor, survivorsOf } from './survivor.ts';

/**
 * Quorum lost → a new incarnation from the best survivor (S5, S6): confirm, decide and say what may be lost, wait for
 * approval if asked to, save the survivor without restarting it, fence every old task, begin anew.
 *
 * @returns undefined while there is no loss of quorum to speak of
 */
export function planRecovery(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: Leavers,
): Decision | undefined {
  const remediation = tenant.remediation!;
  const decided = recoveryOf(tenant);
  if (view.holds) {
    const isForeseen = nextMembers(tenant).length > 0;
    if (decided === undefined && remediation.quorumLostSince === undefined && !isForeseen) return undefined;
    return endsSoon(tenant, view) ?? callOff(decided !== undefined, 'quorum is back');
  }
  const loss = quorumLoss(tenant, observation, now);
  if (decided?.source !== undefined) {
    const { work } = tenant;
    if (work !== undefined) {
      return step({ kind: 'end-work', name: work.name, reason: 'its result is in the bucket' });
    }
    const further = loss && furtherThan(tenant, observation, now, decided.source);
    return further
      ? begin(tenant, further, loss)
      : replaceIncarnation(tenant, observation, now, decided.source);
  }
  if (loss === undefined) {
    // A member that answers again is not lost: a later loss has to last anew, and needs a new approval.
    if (decided !== undefined || remediation.quorumLostSince !== undefined)
      return callOff(decided !== undefined, 'members that were taken for lost answer again');
    // etcd has just read its list with a quorum. Ours only seem too few because a voter that a client has added counts
    // too.
    if (view.listed !== undefined && view.strangers.length > 0) return undefined;
    const unwell = describeVoters(view, [...view.unhealthy, ...view.unsure, ...view.coming]);
    return waitSoon(
      'wait-for-quorum',
      `no quorum is seen, but no majority is known to be lost: ${unwell}`,
      5,
    );
  }
  const confirming = confirm(tenant, now, loss);
  if (confirming?.kind !== 'wait') return confirming ?? decide(tenant, observation, now, loss, context);
  // Start the next incarnation's tasks before the loss is confirmed: that saves time, and waiting tasks do no harm.
  const foreseen =
    loss.certain && tenant.spec.recovery === 'auto' && survivorsOf(tenant, observation).length > 0;
  return (foreseen ? launchNext(tenant, context) : undefined) ?? confirming;
}

const callOff = (isDecided: boolean, why: string): Decision =>
  isDecided
    ? step({ kind: 'begin-remediation', what: 'remediate', reason: `${why}; the recovery is off` })
    : step({ kind: 'note-quorum', lost: false });

/**
 * Members have a quorum again after the recovery has told their tasks to stop. They end soon, so nothing is repaired
 * and no client is sent to them. What they write until then is on their disks. Where all of these are kept, the
 * recovery begins anew from them, because the saved state is older.
 */
function endsSoon(tenant: TenantRecord, { endsWith }: QuorumView): Decision | undefined {
  if (endsWith.length === 0) return undefined;
  const told = `${endsWith.map(({ name }) => name).join(', ')} were told to stop before quorum came back`;
  if (endsWith.every((voter) => leavesDisk(tenant, voter)) && recoveryOf(tenant)?.source !== undefined) {
    const reason = `${told}: the recovery begins anew with what is on their disks then`;
    return step({ kind: 'begin-remediation', what: 'remediate', reason });
  }
  return waitSoon('fence', `${told}; the recovery goes on when they have stopped`);
}

/** The recovery that was decided for the present incarnation. */
const recoveryOf = ({ remediation, incarnation }: TenantRecord) =>
  remediation?.recovery?.incarnation === incarnation.number ? remediation.recovery : undefined;

function confirm(tenant: TenantRecord, now: Date, loss: QuorumLoss): Decision | undefined {
  const since = tenant.remediation?.quorumLostSince;
  if (since === undefined) return step({ kind: 'note-quorum', lost: true });
  const left = Math.ceil((Date.parse(since) + confirmMs(tenant, loss.certain) - now.getTime()) / 1000);
  if (left <= 0) return undefined;
  return waitSoon(
    'confirm-quorum-loss',
    `quorum is lost since ${since} (${describeLoss(loss)}); it has to stay so`,
    Math.min(left, 5),
  );
}

function decide(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  loss: QuorumLoss,
  context: Leavers,
): Decision {
  const [best, ...others] = survivorsOf(tenant, observation);
  const decided = recoveryOf(tenant);
  if (best === undefined) {
    return goAlone(tenant, observation) ?? decideFromStore(tenant, observation, now, loss, context);
  }
  const chosen = [best, ...others].find(({ member }) => member.name === decided?.survivor);
  if (decided === undefined || chosen === undefined || isBetterSource(best, chosen))
    return begin(tenant, best, loss);
  return (
    awaitApproval(tenant, decided) ??
    launchNext(tenant, context) ??
    backoffWait(tenant, now) ??
    step({ kind: 'save-survivor', member: best.member.name, key: decided.key! })
  );
}

type Recovery = NonNullable<ReturnType<typeof recoveryOf>>;

const awaitApproval = (tenant: TenantRecord, decided: Recovery): Decision | undefined =>
  (tenant.spec.recovery === 'approve' || decided.mustBeApproved) && !tenant.remediation?.approved
    ? waitLong(
        'wait-for-approval',
        `a person has to agree to the recovery (nanny approve ${tenant.tenantId}): ${tenant.remediation?.reason}`,
        60,
      )
    : undefined;

/**
 * No member is left to give a snapshot. A worker looks at each disk that the lost members have left. If none reaches as
 * far as the newest backup with its segments, a worker prepares that backup (S6).
 */
function decideFromStore(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  loss: QuorumLoss,
  context: Leavers,
): Decision {
  const decided = recoveryOf(tenant);
  const { operationId } = tenant.remediation!;
  if (!isFromStore(decided)) return chooseFromStore(tenant, observation, now, loss);
  const waiting =
    awaitApproval(tenant, decided) ??
    // With disks alone, it is not known yet whether they can be used.
    (decided.pin && launchNext(tenant, context)) ??
    backoffWait(tenant, now);
  if (waiting) return waiting;
  const looking = inspectDisks(tenant, observation, now, decided);
  if (looking) return looking;
  const disk = diskIsBest(decided);
  if (disk !== undefined) return step({ kind: 'choose-disk', member: disk });
  const { pin } = decided;
  if (pin === undefined) {
    const reason = `${describeNoneLeft(loss)}, none of their disks can be used (${describeFindings(decided)}), and there was no backup`;
    return { kind: 'blocked', reason, recheckSeconds: 300 };
  }
  // The backup loses more than a person was told and agreed to: tell it anew, and wait for another approval if one is
  // needed.
  if (decided.disks !== undefined) {
    const instead = `No disk reaches as far (${describeFindings(decided)}). ${lossWithBackup(tenant, pin)}`;
    return beginFromStore(tenant, loss, instead, { pin });
  }
  const zone = tenant.work?.zone ?? loss.lost[0]?.zone ?? context.zones[0]!;
  const preparation = prepare(tenant, observation, now, { operationId, pin, zone, untiring: true });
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

/** Chooses disks or a backup when no member is left, and tells what is lost with them. */
function chooseFromStore(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  loss: QuorumLoss,
): Decision {
  const { catalogue } = observation;
  const noneLeft = describeNoneLeft(loss);
  if (catalogue === undefined || observation.disks === undefined) {
    return waitSoon('read-catalogue', `${noneLeft}; disks and backups are being looked for`);
  }
  const left = leftDisks(tenant, observation, now);
  if (left.kind === 'coming') {
    const reason = `${noneLeft}; ${left.reason}`;
    return left.disagree ? { kind: 'blocked', reason, recheckSeconds: 30 } : waitForDisks(reason);
  }
  const restorable = pinSource({ kind: 'newest' }, catalogue, tenant.cell);
  const pin = restorable.kind === 'pinned' ? restorable.pin : undefined;
  if (left.disks.length === 0 && pin === undefined) {
    const problem = restorable.kind === 'impossible' ? restorable.problem : '';
    return { kind: 'blocked', reason: `${noneLeft}, and ${problem}`, recheckSeconds: 60 };
  }
  const what = left.disks.length > 0 ? lossWithDisks(tenant, left) : lossWithBackup(tenant, pin!);
  return beginFromStore(tenant, loss, what, {
    ...(left.disks.length > 0 && { disks: [...left.disks] }),
    ...(pin && { pin }),
  });
}

const beginFromStore = (
  { incarnation }: TenantRecord,
  loss: QuorumLoss,
  what: string,
  source: Pick<Recovery, 'disks' | 'pin'>,
): Decision =>
  step({
    kind: 'begin-remediation',
    what: 'recover',
    reason: `Quorum is lost: ${describeLoss(loss)}, and no member is left. ${what}${doubtOf(loss)}`,
    recovery: { incarnation: incarnation.number, ...source, mustBeApproved: !loss.certain },
  });

function lossWithBackup({ highestRevision: known, incarnation }: TenantRecord, pin: Pin): string {
  const missing = known > pin.expectedRevision ? ` (${known} was seen before)` : '';
  return `Best source is backup ${pin.backupId} with ${pin.segments} segments behind it, up to revision ${pin.expectedRevision}${missing}${whatItIs(pin, incarnation.number)}. Everything written after ${pin.contentAt} is lost.`;
}

/** Names the origin of a backup that is not of the present incarnation, so that people do not take it for one. */
function whatItIs({ incarnation, bumpRevision, until }: Pin, present: number): string {
  if (incarnation === present)
    return bumpRevision === undefined
      ? ''
      : `: what incarnation ${present} began from, which has no backup of its own yet`;
  return until?.revision === undefined
    ? `: of incarnation ${incarnation}, before the one that is lost`
    : `: of incarnation ${incarnation}, from which the lost one began; no backup of the lost one can be used`;
}

const describeNoneLeft = (loss: QuorumLoss): string =>
  `quorum is lost (${describeLoss(loss)}) and no member is left that could give a snapshot`;

const doubtOf = ({ certain }: QuorumLoss): string =>
  certain
    ? ''
    : ' ECS says that lost members still run: they may serve clients unseen by the control plane, so a person has to agree.';

function begin(tenant: TenantRecord, best: Survivor, loss: QuorumLoss): Decision {
  const { incarnation, remediation } = tenant;
  const lost = loss.lost.map(({ name }) => name);
  // A survivor that is saved again, because it has more by then, needs another key: nothing is overwritten.
  const name = `${remediation!.operationId}-${best.self.revision}-${best.member.name}.snap`;
  const key = `${snapshotPrefix(tenant)}${name}`;
  return step({
    kind: 'begin-remediation',
    what: 'recover',
    reason: `Quorum is lost: ${describeLoss(loss)}. ${lossOf(tenant, best, lost)}${doubtOf(loss)}`,
    recovery: {
      incarnation: incarnation.number,
      survivor: best.member.name,
      key,
      mustBeApproved: !loss.certain,
    },
  });
}
