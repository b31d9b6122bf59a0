import type { Operation } from '../../client/api/documents.ts';
import { differenceOf } from '../../contracts/api/migration/fingerprint.ts';
import { summarizeLeases } from '../../node-image/src/etcd/lease-summary.ts';
import { waitFor } from '../deployment/wait.ts';
import { CliError } from '../system/errors.ts';
import { takeRisk } from './risks.ts';
import { rollBack } from './roll-back.ts';
import type { Migrating, Run } from './run.ts';
import { changeOfUsers } from './source.ts';
import { onTenant, type TenantOptions } from './tenant-client.ts';

const reason = 'the migration was aborted';

/** Gives the source back to its clients and deletes the tenant, unless the tenant has taken a write. */
export async function abort(run: Run, tenant: Migrating, options: TenantOptions): Promise<Operation> {
  const { api, tenantId } = run;
  const { stage, attempt } = tenant.migration;
  if (stage === 'finished') throw tooLate(run, 'the migration is finished');
  if (attempt !== null && tenant.phase !== 'deleting') {
    if (stage === 'committed' && attempt.fence !== null) await requireSource(run, tenant);
    const again = `nanny migrate abort ${tenantId}`;
    if (!(await rollBack(run, tenant, reason, { again }))) {
      await stopUnwritten(run, options);
      if (!(await rollBack(run, await run.read(), reason, { again })))
        throw tooLate(run, 'the tenant has been woken meanwhile');
    }
  }
  if (tenant.phase !== 'deleting' && tenant.migration.keepsCa) await returnCertificates(run, tenant);
  const { operation } = await api.call('deleteTenant', { tenantId, query: { finalBackup: 'false' } });
  return operation;
}

/** The old tenant is gone, or has another CA or successor. */
const lastingRefusals = ['not-found', 'wrong-use', 'deleting', 'conflict', 'moved'];

/** If both tenants of a move have the same CA, the old one has to know what the new one has issued and revoked. */
async function returnCertificates(run: Run, tenant: Migrating): Promise<void> {
  const { api, context, tenantId } = run;
  try {
    const old = await run.oldTenant(tenant);
    await old?.takeBackCertificates(await api.call('exportCa', { tenantId }));
  } catch (error) {
    if (!(error instanceof CliError) || !lastingRefusals.includes(error.code)) throw error;
    context.progress(
      `Warning: the old tenant does not know what "${tenantId}" has issued or revoked. ${error.message} Repeat any revocation or rotation of the CA there.`,
    );
  }
}

/** The tenant is not given up for a source that cannot take over. */
async function requireSource(run: Run, tenant: Migrating): Promise<void> {
  const state = (await run.oldTenant(tenant))?.document.departure?.state;
  if (state === 'stopping' || state === 'stopped')
    throw tooLate(run, "the old tenant's members have been told to stop");
  const source = await run.source(tenant);
  await source.alarms();
  const expected = tenant.migration.attempt!.expected!;
  const { revision } = await source.main.status();
  if (revision < expected.revision)
    takeRisk(
      run,
      'other-data',
      `The source is at revision ${revision}, but it was copied at ${expected.revision}.`,
      'The tenant may have the only copy of the data.',
    );
  const { leases } = await source.main.call('leaseList', {});
  if (summarizeLeases(leases.map(({ id }) => id)).digest !== expected.leases.digest)
    takeRisk(
      run,
      'expired-leases',
      'The source has lost its fence, and may have revoked leases that are still held on the tenant.',
      "Stop the tenant's clients first.",
    );
  const change = await changeOfUsers(source.main, source.version, expected);
  if (change) run.context.progress(`Warning: the source ${change}. Review them before its clients return.`);
}

/** Lets an old tenant serve again whose successor was deleted during the move. @returns false if there is no such move */
export async function releaseOldTenant(run: Run): Promise<boolean> {
  const old = await run.oldTenant(undefined);
  const departure = old?.document.departure;
  if (!old || departure?.to.tenantId !== run.tenantId || departure.to.url !== run.api.target.url)
    return false;
  const effect = `There is no tenant "${run.tenantId}", so it is unknown whether it has taken writes, which "${old.document.tenantId}" would lack. If only its record is lost, both would accept writes.`;
  await run.confirm([effect], 'Was it deleted, and should the old tenant serve again?');
  await old.record({ ...departure, state: 'released' });
  return true;
}

/** A hibernation shows the tenant's last revision after its members have stopped, so no write can slip in. */
async function stopUnwritten(run: Run, options: TenantOptions): Promise<void> {
  const { context, api, tenantId } = run;
  const follow = ({ operation }: { operation: Operation }) =>
    waitFor(context.world, api, operation, { timeoutSeconds: run.options.timeout, onLine: context.progress });
  const isBusy = ({ operation }: Migrating) =>
    operation?.kind === 'create' || operation?.kind === 'hibernate';
  const { hibernated, migration } = await run.until('the tenant', (tenant) => !isBusy(tenant));
  const expected = migration.attempt!.expected!;
  if (hibernated?.revision === expected.revision) return;
  if (hibernated !== null)
    throw tooLate(run, `the tenant has taken writes, and is hibernated at revision ${hibernated.revision}`);
  // A deployment of release 0.8 does not have the field.
  const { authRevisionToAbort = expected.authRevision } = migration.attempt!;
  const change = await onTenant(run, options, async (client) => {
    const { header, authRevision } = await client.call('authStatus', {});
    const found = { revision: Number(header?.revision), authRevision: Number(authRevision) };
    const wanted = { ...expected, authRevision: authRevisionToAbort ?? found.authRevision };
    return differenceOf({ ...expected, ...found }, wanted);
  });
  if (change !== undefined) throw tooLate(run, `the tenant has taken writes: it ${change}`);
  context.progress(`"${tenantId}" has taken no write. Stopping it.`);
  await follow(await api.call('hibernateTenant', { tenantId }));
  if ((await run.read()).hibernated?.revision === expected.revision) return;
  context.progress(`"${tenantId}" took a write while it was being stopped. Waking it again.`);
  await follow(await api.call('wakeTenant', { tenantId }));
  throw tooLate(run, 'the tenant has taken writes');
}

const tooLate = ({ tenantId }: Run, why: string): CliError =>
  new CliError(
    `The migration cannot be aborted, because ${why}. Do not let the source take writes. To go back, stop the clients, export the tenant with "nanny backup create ${tenantId} --wait" and "nanny backup download ${tenantId} --out ${tenantId}.db", and restore the source from that file. See "Export a snapshot" in docs/guides/moving.md.`,
    { code: 'not-cancellable' },
  );
