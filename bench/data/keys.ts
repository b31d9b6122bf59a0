import { issueCredentials } from '../../test/e2e/support/cloud/clients.ts';
import { testCloud } from '../../test/e2e/support/cloud/cloud.ts';
import { backingUp } from '../../test/e2e/support/scenarios/backing-up.ts';
import { backedUp } from '../../test/e2e/support/scenarios/total-loss.ts';
import type { DiffDocument, HistoryDocument, TopDocument, UndoResult } from '../../text/data/documents.ts';
import { toClear } from '../clear.ts';
import type { AloneContext } from '../context.ts';
import { quotaOf, type Size } from '../size.ts';
import { requireSpace } from '../space.ts';
import { Commands } from './command.ts';
import { filler } from './fill.ts';

const tenantId = 'acme';
const deletedKeys = 10_000;
/** The member's database and log, two full snapshots, the deltas, and the CLI's temporary files. */
const copiesOnDisk = 7;

/** Runs top, history, diff and undo on a tenant with real etcd, from which 10,000 keys have been deleted. */
export async function benchData(context: AloneContext, size: Size): Promise<string> {
  const { version, say } = context;
  await requireSpace(size, copiesOnDisk);
  const cloud = await testCloud();
  toClear(() => cloud.dispose());
  const { endpoints } = await cloud.create(tenantId, {
    version,
    members: 1,
    size: 'large',
    quotaMiB: 2 * quotaOf(size),
  });
  await backedUp(cloud, tenantId);
  const etcd = filler(await issueCredentials(cloud, tenantId), endpoints[0]!);
  toClear(async () => etcd.close());
  const backups = backingUp(() => cloud, tenantId);
  const keys = await etcd.fill(size, say);
  await backups.full();
  const before = await etcd.revision();
  const deleted = Math.min(deletedKeys, keys);
  const mistake = async () => {
    await etcd.thin(deleted);
    await backups.shipped(await etcd.revision());
  };
  await mistake();

  const commands = new Commands(context, {});
  const tenant = [tenantId, '--state', cloud.stateDir];
  await commands.measure<TopDocument>({
    name: 'top',
    // The default period would reach back to before the tenant was filled, and read deltas instead of the snapshot.
    args: ['top', ...tenant, '--period', '1s'],
    isRight: ({ total }) => total.keys === keys - deleted,
    targetSeconds: 3,
  });
  await commands.measure<HistoryDocument>({
    name: 'history',
    args: ['history', ...tenant, 'fill/000000000'],
    isRight: ({ versions }) => versions.map(({ kind }) => kind).join() === 'delete,put',
  });
  await commands.measure<DiffDocument>({
    name: 'diff of all keys',
    args: ['diff', ...tenant, '--from', `${before}`],
    isRight: ({ counts }) => counts.deleted === deleted,
  });
  await commands.measure<UndoResult>({
    name: `undo of ${deleted.toLocaleString('en')} keys`,
    args: ['undo', ...tenant, '--prefix', 'fill/', '--to', `${before}`, '--yes'],
    isRight: ({ done }) => done === deleted,
    prepare: mistake,
  });
  const { bytes } = (await backups.list()).backups[0]!;
  return `${size.name}, a full snapshot of ${Math.round(bytes / 1e6)} MB, ${context.runs} runs each:\n${commands.report()}`;
}
