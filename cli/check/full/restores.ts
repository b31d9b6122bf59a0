import { type Body, requestFor } from '../../../client/api/request.ts';
import { plural } from '../../output/format.ts';
import { CliError } from '../../system/errors.ts';
import type { Position } from './data/ledger.ts';
import { operate } from './operate.ts';
import { type CheckStep, type Run, until } from './run.ts';

export const restoreIntoAnother: CheckStep = {
  id: 'restore',
  title: 'Restore into another tenant',
  async run(run) {
    const { first: tenantId, restored: into } = run.tenants;
    // This write is newer than the full snapshot, so the restore needs deltas.
    const before = run.workload.position(tenantId);
    await until(run, 'the latest write to be backed up', 15, async () => {
      const { restorable } = await run.api.call('listBackups', { tenantId });
      return (restorable?.revision ?? 0) >= (before?.revision ?? 0);
    });
    return restore(run, { to: 'newest', into, dryRun: false }, before);
  },
};

const name = 'nanny-check';

export const restoreKept: CheckStep = {
  id: 'kept',
  title: 'Keep a snapshot; restore it in place',
  async run(run) {
    const { first: tenantId } = run.tenants;
    const before = run.workload.position(tenantId);
    await operate(run, requestFor('takeBackup', { tenantId, body: { keep: { name, seconds: 86_400 } } }));
    const result = await restore(run, { to: { backup: name }, dryRun: false }, before);
    await run.api.call('releaseBackup', { tenantId, backup: name });
    return result;
  },
};

/** @param before a write that the restored data must have */
async function restore(
  run: Run,
  body: Body<'RestoreRequest'>,
  before: Position | undefined,
): Promise<string> {
  const { first: from } = run.tenants;
  const { report } = await operate(run, requestFor('restoreTenant', { tenantId: from, body }));
  if (!report) throw new CliError('The restore has ended without a report.');
  const { revision, keys } = report;
  await run.workload.expectRestored(run.world, { from, into: body.into ?? from, revision, before });
  return `revision ${revision}, ${plural(keys, 'key')}`;
}
