// A handover replaces a tenant's cluster, for a recovery, a restore in place, a hibernation or a wake. ../plan/plan.ts
// decides its steps and describes its stages, and this file carries them out. A handler gets the record on which the
// step was planned, and its `mutate` is applied to the stored record, which may be newer.

import { bumpFor } from '../../../../../contracts/etcd/revisions.ts';
import { fnv1a } from '../../../../../contracts/lib/fnv1a.ts';
import { detailsOf } from '../../../../engine/activity-of.ts';
import { attempt, fencingTokenOf } from '../../../../engine/nanny-calls.ts';
import {
  awaitsNextCluster,
  hasChangeBegun,
  withPhaseOf,
  withPhaseOfHealth,
} from '../../../../engine/phase.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import type { AdvanceHandover } from '../../../../engine/steps/handover.ts';
import type { Cell } from '../../../../model/cell.ts';
import { type Handover, handoverOf, type Stage } from '../../../../model/record/handover.ts';
import type { Remediation } from '../../../../model/record/repair.ts';
import type { RestoreSource } from '../../../../model/record/restore-source.ts';
import type { Mutation, TenantRecord } from '../../../../model/record/tenant.ts';
import { withBadZone } from '../../../../model/record/zones.ts';
import { withSourceOfRecovery } from '../../../1-cluster/consistency/changes.ts';
import { hasOtherVerdict } from '../../../1-cluster/consistency/verdict.ts';
import { fewestVoters } from '../../../1-cluster/quorum/smallest-quorum.ts';
import {
  withRestoreBegun,
  withRestoreFenced,
  withRestoreSource,
} from '../../../2-records/restore-source/changes.ts';
import { withRepairShownAs } from '../../../3-maintenance/repair/changes.ts';
import { verdictKeysOf } from '../approval.ts';
import { withTestedSettings } from '../plan/settings.ts';
import { isDurablySealed } from '../seals.ts';
import { silentZone, witnessesOf } from '../witnesses.ts';
import { type ClaimDeps, requireCurrentRecord } from './claim-incarnation.ts';

export interface HandoverDeps extends ClaimDeps {
  readonly cell: Cell;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly nannies: Pick<NannyClient, 'seal' | 'unseal'>;
}

/** Turns a change of the handover into a change of the tenant's record. It does nothing if the handover has ended. */
export const changingHandover =
  (change: (handover: Handover) => Handover | undefined): Mutation =>
  (tenant) => {
    const before = handoverOf(tenant);
    const handover = before && change(before);
    return handover && { ...tenant, handover };
  };

/** The steps that move a handover through its stages, seal the old cluster and ask an operator. */
export function handoverHandlers({ cell, ids, nannies, descriptors }: HandoverDeps) {
  return {
    async 'begin-handover'({ cause, reason }, { observation, now }) {
      const [id, since] = [ids.ulid(), now.toISOString()];
      return {
        event: 'decided',
        message: reason,
        mutate: (tenant) => {
          const { remediation, operation, incarnation } = tenant;
          const { operationId } = (cause === 'recover' ? remediation : operation)!;
          const begun: Handover = {
            ...{ id, cause, operationId, reason, incarnation: incarnation.number },
            stage: { name: 'prepare', since },
            ...(cause === 'recover' && remediation?.wasAsked && { wasAsked: true }),
            ...inheritedFrom(handoverOf(tenant)),
          };
          const hibernation = detailsOf(tenant, 'hibernated');
          // A wake has no old cluster to shut down, so it begins at the last stage, with the snapshot of the
          // hibernation.
          if (cause === 'wake' && hibernation !== undefined) {
            const stage = { name: 'start' as const, since, source: hibernation.source };
            return { ...tenant, handover: { ...begun, stage, isIrreversible: true } };
          }
          if (cause === 'hibernate')
            return withPhaseOf({ ...tenant, handover: begun }, 'preparing', { since });
          if (cause !== 'recover') return { ...tenant, handover: begun };
          // The next cluster of a recovery starts with settings that are known to work, and avoids a zone that may be
          // out.
          const withSettings = withTestedSettings(tenant, cell.taskDefinitions);
          const withZone = withBadZone(withSettings, silentZone(tenant, observation, now), now);
          const shown = withRepairShownAs(withZone, { kind: 'recover', reason });
          return withPhaseOf({ ...shown, handover: begun }, 'recovering', {
            since,
            reason,
          });
        },
      };
    },

    async 'advance-handover'(step, { tenant: planned, observation, now }) {
      if (step.isIrreversible) await requireCurrentRecord({ descriptors }, planned);
      // The members' revisions and the number of voters are saved, because a stopped etcd no longer reports them.
      const revisionsSeen = witnessesOf(planned, observation).flatMap(({ member, status }) => {
        const revision = (status.self ?? status.sealed)?.revision;
        return revision === undefined
          ? []
          : [[member.name, Math.max(revision, planned.handover!.applied?.[member.name] ?? 0)] as const];
      });
      const voters = fewestVoters(planned, observation);
      const durablySealed = Object.keys(planned.members).filter((name) =>
        isDurablySealed(planned, observation, name),
      );
      return {
        event: 'decided',
        message: step.message,
        mutate: (stored) => {
          const startsRecovery = step.to === 'start' && planned.handover!.cause === 'recover';
          // If the members' data differs, an operator may have chosen another copy since this step was planned.
          if (startsRecovery && hasOtherVerdict(stored, planned)) return undefined;
          const tenant = startsRecovery
            ? withSourceOfRecovery(stored, step.saved?.from ?? planned.handover!.seed!.member)
            : stored;
          const applied = { ...tenant.handover!.applied, ...Object.fromEntries(revisionsSeen) };
          const highestRevision = Math.max(tenant.highestRevision, ...Object.values(applied));
          return withNextStage(
            { ...tenant, highestRevision, handover: { ...tenant.handover!, applied, voters, durablySealed } },
            step,
            now.toISOString(),
          );
        },
      };
    },

    async seal({ members }, { tenant }) {
      const { id } = handoverOf(tenant)!;
      return attempt(async () => {
        const sealed = await callEach(tenant, members, (target) =>
          nannies.seal(target, fencingTokenOf(tenant), { id }),
        );
        return {
          message: `Sealed: ${sealed.join(', ')}.`,
          mutate: changingHandover((handover) => ({ ...handover, sealed: union(handover.sealed, sealed) })),
        };
      });
    },

    async unseal({ seals }, { tenant }) {
      const idOf = (name: string): string => seals.find(({ member }) => member === name)!.id;
      return attempt(async () => {
        const unsealed = await callEach(
          tenant,
          seals.map(({ member }) => member),
          (target, name) => nannies.unseal(target, fencingTokenOf(tenant), { id: idOf(name) }),
        );
        return { message: `Unsealed: ${unsealed.join(', ')}. Their etcd starts again.` };
      });
    },

    async ask({ question }, { tenant: planned }) {
      if (question === undefined) {
        const mutate = changingHandover(({ question: _withdrawn, ...handover }) => handover);
        return { event: 'decided', message: 'No approval is needed any more.', mutate };
      }
      const { id: handoverId, wasAsked } = handoverOf(planned)!;
      const id = questionId([handoverId, question.risks, question.revision, question.text].join());
      return {
        event: 'decided',
        message: `An operator has to decide (question ${id}): ${question.text}`,
        mutate: (tenant) => {
          const handover = {
            ...handoverOf(tenant)!,
            question: {
              ...question,
              risks: [...question.risks, ...verdictKeysOf(planned)],
              id,
              isFirst: !wasAsked,
            },
            wasAsked: true as const,
          };
          return withRepair({ ...tenant, handover }, { reason: question.text, wasAsked: true });
        },
      };
    },
  } satisfies Handlers;
}

/** Short enough to type. It only has to differ from the tenant's other questions. */
const questionId = (content: string): string => `q${fnv1a(content).toString(36).padStart(7, '0')}`;

const union = (a: readonly string[] = [], b: readonly string[] = []): string[] => [...new Set([...a, ...b])];

/** A restore may take the place of a running recovery. It then continues with the seals that the recovery has made. */
function inheritedFrom(before: Handover | undefined): Partial<Handover> {
  if (before === undefined || before.stage.name === 'undo') return {};
  const { id, sealed, isIrreversible } = before;
  return {
    id,
    ...(sealed && { sealed }),
    ...(isIrreversible && { isIrreversible }),
  };
}

/**
 * Calls the nannies of all these members at once.
 * @returns the members whose call has succeeded
 * @throws the first error, if no call succeeds
 */
async function callEach(
  tenant: TenantRecord,
  names: readonly string[],
  call: (target: { tenant: TenantRecord; ip: string }, name: string) => Promise<void>,
): Promise<string[]> {
  const ipOf = (name: string): string => (tenant.members[name] as { ip: string }).ip;
  const results = await Promise.allSettled(names.map((name) => call({ tenant, ip: ipOf(name) }, name)));
  const failed = results.filter((result) => result.status === 'rejected');
  if (failed.length === results.length) throw failed[0]!.reason;
  return names.filter((_, index) => results[index]!.status === 'fulfilled');
}

/** The API shows a recovery's question and source as the reason of its repair. */
const withRepair = (tenant: TenantRecord, shown: Pick<Remediation, 'reason' | 'wasAsked'>): TenantRecord =>
  tenant.handover?.cause === 'recover' ? withRepairShownAs(tenant, shown) : tenant;

function stageAfter({ to: name, message }: AdvanceHandover, since: string, source?: RestoreSource): Stage {
  if (name === 'undo') return { name, since, reason: message };
  return name === 'start' ? { name, since, ...(source && { source }) } : { name, since };
}

function withNextStage(tenant: TenantRecord, step: AdvanceHandover, since: string): TenantRecord {
  const { to, message, saved, isIrreversible } = step;
  const { listing, question, saving, ...before } = handoverOf(tenant)!;
  const source = saved && { ...saved.source, bumpRevision: bumpFor(tenant, saved.source.revision) };
  const stage = stageAfter(step, since, source);
  const handover: Handover = {
    ...before,
    stage,
    // A listing of backups and disks from before the seal may lack the last writes, so `verify` makes a new one.
    ...(listing && (listing.isFinal || to !== 'verify') && { listing }),
    // An upload during `prepare` is a spare snapshot, which the seal aborts.
    ...(saving && before.stage.name !== 'prepare' && { saving }),
    ...(question && to !== 'start' && to !== 'undo' && { question }),
    ...(step.discarded && { discarded: step.discarded }),
    ...(step.sealed && { sealed: [...step.sealed] }),
    ...(isIrreversible && { isIrreversible }),
  };
  const { incarnation } = tenant;
  const next: TenantRecord = {
    ...tenant,
    handover,
    // If etcd has failed to start from an earlier source, the next incarnation is on record already and gets the new
    // source.
    ...(source && incarnation.state === 'gathering' && { incarnation: { ...incarnation, restore: source } }),
  };
  if (to === 'undo') return withUndoneStatus(next, handover.cause, since);
  if (handover.cause === 'restore') return withRestoreProgress(next, stage);
  return to === 'start' ? withRepair(next, { reason: `${handover.reason} ${message}` }) : next;
}

/** A tenant whose handover is undone is degraded, unless the handover had not changed its phase. */
function withUndoneStatus(tenant: TenantRecord, cause: Handover['cause'], since: string): TenantRecord {
  const { incarnation } = tenant;
  const reason = `the ${cause === 'recover' ? 'recovery' : cause} has been stopped`;
  const isChanged = hasChangeBegun(tenant) || (awaitsNextCluster(tenant) && incarnation.state === 'formed');
  return isChanged ? withPhaseOfHealth(tenant, since, reason) : tenant;
}

/** Mirrors the handover's stage in the restore's own state and in the tenant's phase. */
function withRestoreProgress(tenant: TenantRecord, stage: Stage): TenantRecord {
  const { prepared, fencedAt } = tenant.restore!;
  const { since } = stage;
  const reason = `it is being restored to revision ${prepared!.source.revision}`;
  const stopped = fencedAt === undefined ? withPhaseOf(tenant, 'replacing', { since, reason }) : tenant;
  const fenced = withRestoreFenced(stopped, since);
  if (stage.name !== 'start' || stage.source === undefined) return fenced;
  const sourced = withRestoreSource(fenced, stage.source, tenant.handover!.discarded);
  return tenant.incarnation.state === 'formed' ? sourced : withRestoreBegun(sourced, since);
}
