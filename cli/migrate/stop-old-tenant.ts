import { messageOf } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { CliError } from '../system/errors.ts';
import {
  type Ending,
  type Finishing,
  type FinishOptions,
  notFinished,
  observe,
  pacer,
  type Watching,
  watchMs,
} from './finishing.ts';
import { switchOf } from './prepare.ts';
import { takeRisk } from './risks.ts';
import type { Migrating, Run } from './run.ts';
import { onTenant } from './tenant-client.ts';
import { SourceWatch } from './watch.ts';

/** Undefined if the user has confirmed the stop of an old tenant that cannot be read. */
async function readOldTenant(run: Run, tenant: Migrating, { sourceStopped }: FinishOptions) {
  try {
    return await run.oldTenant(tenant);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const problem = `The old tenant cannot be read, so its members cannot be stopped: ${withoutFullStop(error.message)}.`;
    if (!sourceStopped)
      throw new CliError(`${problem} If it has been deleted, add --source-stopped.`, {
        code: error.code,
        cause: error,
      });
    if (error.code !== 'not-found')
      takeRisk(run, 'unreached-members', problem, 'Check --from-url and --from-profile.');
    return undefined;
  }
}

/** For a move: has the old tenant's control plane stop the members, and waits until it confirms that. */
export async function stopOldTenant(finishing: Finishing): Promise<Ending> {
  const { run, tenant, options } = finishing;
  const old = await readOldTenant(run, tenant, options);
  const stateNow = async () => (await old?.read())?.departure?.state;
  const state = await stateNow();
  if (old === undefined || state === 'stopped') return { isStopped: true, isChecked: false };
  const oldName = old.document.tenantId;
  return SourceWatch.with(run, tenant, async (watch) => {
    const watching = { ...finishing, watch };
    if (state !== 'stopping') await confirmWhileChecking(watching, oldName);
    const pause = pacer(run);
    return onTenant(run, options, async (client) => {
      const isChecked = await checkForWrites(watching, client);
      await run.recordDeparture(tenant, 'stopping');
      run.context.progress(`Stopping the members of "${oldName}".`);
      while ((await stateNow()) !== 'stopped') {
        await pause(`The members of "${oldName}" have not stopped`);
        await checkForWrites(watching, client);
      }
      return { isStopped: true, isChecked: isChecked && !watch.isUnfenced };
    });
  });
}

/** @returns whether an old member could be checked @throws CliError if it has taken a write */
const checkForWrites = async (watching: Watching, tenant: EtcdClient): Promise<boolean> =>
  !watching.run.options.acceptRisk?.includes('missing-writes') &&
  (await observe(watching, tenant)).answers.length > 0;

/** The user switches the clients before answering, and their leases have to be followed meanwhile. */
async function confirmWhileChecking(watching: Watching, oldName: string): Promise<void> {
  const { run, tenant, options } = watching;
  const effect = `This stops the members of "${oldName}" for good, so that its remaining clients reconnect. They must find the new tenant then: ${switchOf(tenant)}.`;
  let isAsking = !run.options.yes;
  const checking = onTenant(run, options, async (client) => {
    while (isAsking) {
      await checkForWrites(watching, client);
      await run.context.world.sleep(watchMs);
    }
  }).catch((error: unknown) => run.context.progress(`Warning: ${messageOf(error)}`));
  try {
    await run.confirm([effect], 'Stop them now?', notFinished(run));
  } finally {
    isAsking = false;
    await checking;
  }
}
