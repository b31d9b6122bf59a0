import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import { restoreToleranceMs } from '../../contracts/backup/time-marks.ts';
import { controllerOf } from '../../lambdas/engine/activity-of.ts';
import { trustMember } from '../../lambdas/features/1-cluster/consistency/routes.ts';
import { valuesOf } from '../../lambdas/features/1-cluster/operations/deferred.ts';
import { pauseTenant, resumeTenant } from '../../lambdas/features/1-cluster/operations/routes/pause.ts';
import { versionGate } from '../../lambdas/features/1-cluster/versions/gate.ts';
import { versionChange, versionOf } from '../../lambdas/features/1-cluster/versions/version-rules.ts';
import { evacuateZone, resumeZone } from '../../lambdas/features/1-cluster/zones/routes.ts';
import { readCatalogue } from '../../lambdas/features/2-records/backup/steps/catalogue.ts';
import { pinSource } from '../../lambdas/features/2-records/restore-source/plan/pin.ts';
import { deleteTenant } from '../../lambdas/features/4-lifecycle/deletion/routes/delete.ts';
import { questionOf } from '../../lambdas/features/4-lifecycle/handover/approval.ts';
import { approveRecovery } from '../../lambdas/features/4-lifecycle/handover/routes/approve-recovery.ts';
import { hibernateTenant, wakeTenant } from '../../lambdas/features/4-lifecycle/handover/routes/hibernate.ts';
import { restoreTenant } from '../../lambdas/features/4-lifecycle/restore/routes/restore.ts';
import { cancelOperation } from '../../lambdas/features/5-oversight/cancellation/routes.ts';
import { membersIn } from '../../lambdas/model/members.ts';
import { disputeOf } from '../../lambdas/model/record/consistency.ts';
import { dueNow } from '../../lambdas/model/record/engine.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { simCell } from '../fakes/sim/cell.ts';
import type { Random } from '../fakes/sim/random.ts';
import type { Orders } from './orders.ts';
import { type ApiWorld, ownerApi } from './owner-api.ts';
import type { Timed, Wish } from './script.ts';

export interface PeopleWorld extends ApiWorld {
  readonly record: () => TenantRecord | undefined;
  readonly random: Random;
  readonly orders: Orders;
  /** See `Script.brisk`. */
  readonly brisk: boolean;
  /** Called after a rebuild has reported the tenant's items as repaired or consistent. */
  readonly rebuilt: () => void;
  /** Compares the members' data by hand. @returns an intact member, or else any that can be used */
  readonly chooseCopy: () => string | undefined;
  /** Called after the approval of a question which says that the source may be the damaged copy. */
  readonly warned: () => void;
  readonly acknowledgedRevision: () => number;
  /** Blocks clients from the members that ECS cannot stop. */
  readonly shutOut: () => void;
}

/** The owner tries this often, 5 s apart, to start a restore after a cancel. */
const restoreTries = 5;
const rebuildTries = 5;

/** The owner of the tenant, who changes it now and then and answers its questions. */
export function people(world: PeopleWorld) {
  const { tenantId, clock, store, control, bucket, record, random, orders, brisk } = world;
  const call = ownerApi(world);
  const now = (): number => clock.now().getTime();

  let pausedUntil = 0;

  /** Reads the open question and approves it later. By then another question may be open. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  const answer = async (): Promise<void> => {
    const tenant = record();
    const question = tenant && questionOf(tenant);
    if (question !== undefined) {
      await clock.sleep(brisk ? 10_000 : random.int(5_000, 240_000));
      const isTie = question.risks.includes('dispute');
      const hasChosen = isTie && random.chance(0.7) && (await trust());
      const approval = hasChosen
        ? undefined
        : await call(approveRecovery, { body: { question: question.id } });
      if (approval?.status === 202) {
        if (isTie || question.risks.includes('disputed backup')) world.warned();
        orders.approve(question.revision, question.risks.includes('former'));
        // This question tells the operator to make sure that no client can reach the old cluster.
        if (question.risks.includes('unconfirmed')) world.shutOut();
      }
    }
    if (tenant?.remediation && disputeOf(tenant)) await breakTie(tenant.remediation.operationId);
    clock.at(brisk ? 10_000 : random.int(30_000, 150_000), () => void answer());
  };
  clock.at(30_000, () => void answer());

  /** From now on, wakes the tenant whenever it is hibernated. */
  const wake = async (): Promise<void> => {
    const tenant = record();
    if (tenant?.status.phase === 'hibernated' && tenant.operation === undefined) {
      const { operationId } = (await call(wakeTenant))?.operation ?? {};
      if (operationId !== undefined) orders.give({ kind: 'wake', operationId }, now());
    }
    clock.at(orders.open ? 5_000 : 60_000, () => void wake());
  };

  /** Resumes the tenant once it has a record. While its item is lost, the API does not know the tenant. */
  const resume = async (): Promise<void> => {
    if (record() !== undefined) await call(resumeTenant);
    else if (!orders.deleted) clock.at(30_000, () => void resume());
  };

  const cancel = async (): Promise<void> => {
    const { operationId } = record()?.operation ?? record()?.remediation ?? {};
    if (operationId === undefined) return;
    if (await call(cancelOperation, { params: { operationId } })) orders.cancel(operationId);
  };

  const remove = async (finalBackup: boolean): Promise<void> => {
    if (record() === undefined) return;
    orders.delete(finalBackup);
    await call(deleteTenant, { query: { finalBackup: String(finalBackup) } });
  };

  /** @returns whether the API has accepted it */
  const restore = async (back: number): Promise<boolean> => {
    const catalogue = await readCatalogue({ store, objects: bucket }, simCell.id, tenantId);
    const found = pinSource({ kind: 'newest' }, catalogue, simCell.id);
    if (found.kind === 'impossible') return false;
    const { revision, expectedRevision, key } = found.pin;
    const to = expectedRevision - Math.floor((expectedRevision - revision) * back);
    const { operationId } =
      (await call(restoreTenant, { body: { to, acceptSuspect: true } }))?.operation ?? {};
    if (operationId !== undefined) orders.give({ kind: 'restore', operationId, revision: to, key }, now());
    return operationId !== undefined;
  };

  /** The owner expects every write so far, unless the answer says that the cluster is silent and where its backups end. */
  const restoreToPresent = async (form: 'newest' | 'time'): Promise<void> => {
    const acknowledged = world.acknowledgedRevision();
    if (form === 'time') await clock.sleep(restoreToleranceMs + 1);
    const to = form === 'time' ? clock.now().toISOString() : form;
    const { operation, estimate } = (await call(restoreTenant, { body: { to, acceptSuspect: true } })) ?? {};
    if (operation === undefined || estimate === undefined) return;
    const endsWithBackups = form === 'newest' && !estimate.waitsForBackups && !estimate.behind?.answered;
    const revision = endsWithBackups ? estimate.revision : acknowledged;
    const { key = '' } = (await store.getBackup(tenantId, estimate.backupId)) ?? {};
    orders.give(
      { kind: 'restore', operationId: operation.operationId, revision, key, mayGoFurther: true },
      now(),
    );
  };

  /** Corruption on which no majority agrees needs an operator (guarantee 5), who follows the repair's advice. */
  const breakTie = async (operationId: string): Promise<void> => {
    const repair = await store.getOperation(tenantId, operationId);
    if (/no majority agrees|cannot be used\. Choose another/.test(repair?.message ?? '')) await trust();
  };

  /** @returns whether the API has accepted the choice */
  const trust = async (): Promise<boolean> => {
    const member = world.chooseCopy();
    return member !== undefined && (await call(trustMember, { params: { member } }))?.status === 202;
  };

  /** Follows the rebuild's instructions: to run it again, and to restore a tenant that it has paused. */
  const rebuild = async (tries = 1): Promise<void> => {
    const { state, actions } = await control.rebuild(tenantId);
    if (state !== 'conflict' && (record() !== undefined || orders.deleted)) world.rebuilt();
    // The record may have a pause that the owner has ended.
    if (record()?.paused?.by === 'owner' && now() >= pausedUntil) await call(resumeTenant);
    if (actions.some((action) => action.includes('Run the rebuild again')) && tries < rebuildTries) {
      await clock.sleep(60_000);
      return rebuild(tries + 1);
    }
    if (record()?.paused?.by !== 'nanny rebuild') return;
    await restore(0);
    await call(resumeTenant);
  };

  /** Writes an operation as the API does, if the cluster has formed and no other operation is running. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  const change = async (wish: Timed<Wish>): Promise<void> => {
    const tenant = record();
    if (tenant?.incarnation.state !== 'formed' || tenant.status.phase === 'deleting') return;
    const { spec } = tenant;
    const begin = async (
      kind: OperationKind,
      more: Partial<TenantRecord>,
      before?: object,
    ): Promise<void> => {
      // The API sends a message of its own, so the delayed one on record does not count.
      const rest = dueNow(tenant, clock.now());
      const operation = { operationId: control.ids.ulid(), kind, ...(before && { before }) };
      const next = { ...rest, ...more, operation, recordVersion: tenant.recordVersion + 1 };
      await store.save(next, tenant.recordVersion);
      await control.dispatcher.enqueue(tenantId, controllerOf(next));
    };
    if (tenant.status.phase === 'hibernated' || tenant.operation !== undefined) return;
    const generation = tenant.generation + 1;
    const respec = (kind: OperationKind, wanted: Partial<TenantRecord['spec']>): Promise<void> =>
      begin(kind, { generation, spec: { ...spec, ...wanted } }, valuesOf(spec, wanted));
    switch (wish.kind) {
      case 'scale':
        return wish.members === spec.members ? undefined : respec('scale', { members: wish.members });
      case 'resize':
        return wish.size === spec.size ? undefined : respec('resize', { size: wish.size });
      case 'patch': {
        if (wish.version === spec.version) return;
        const running = membersIn(tenant, 'voting').flatMap((member) => versionOf(member) ?? []);
        const { kind } = versionChange(running, wish.version, versionGate);
        // The API accepts an upgrade to another minor only while the tenant is healthy.
        if (kind === 'refused' || (kind.startsWith('minor') && tenant.remediation)) return;
        return respec('patch', { version: wish.version });
      }
      case 'replace': {
        const voting = membersIn(tenant, 'voting');
        const member = voting[wish.victim % Math.max(1, voting.length)];
        if (member === undefined) return;
        return begin('replace', {
          generation,
          membership: { ...tenant.membership, replaceRequests: { [member.name]: 'somebody asked' } },
        });
      }
    }
  };

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  const grant = async (wish: Timed<Wish>): Promise<void> => {
    const later = (what: () => Promise<unknown>): void => clock.at(wish.forS * 1_000, () => void what());
    switch (wish.kind) {
      case 'pause':
        pausedUntil = now() + wish.forS * 1_000;
        if ((await call(pauseTenant))?.status === 202) later(resume);
        return;
      case 'evacuate': {
        const params = { zone: wish.zone };
        if ((await call(evacuateZone, { params }))?.status === 202) later(() => call(resumeZone, { params }));
        return;
      }
      case 'hibernate': {
        const { operationId } = (await call(hibernateTenant))?.operation ?? {};
        if (operationId === undefined) return;
        orders.give({ kind: 'hibernate', operationId }, now());
        return later(wake);
      }
      case 'delete':
        return remove(!wish.skipsFinalBackup);
      case 'cancel':
        return cancel();
      case 'restore':
        return wish.to === undefined ? void (await restore(wish.back)) : restoreToPresent(wish.to);
      case 'restore-instead':
        await cancel();
        for (let tries = 1; !(await restore(wish.back)) && tries < restoreTries; tries++)
          await clock.sleep(5_000);
        return;
      case 'rebuild':
        return rebuild();
      default:
        // Another writer may be first. The owner then gives up.
        return change(wish).catch(() => undefined);
    }
  };
  return { grant };
}
