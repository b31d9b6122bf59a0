import { setTimeout as sleep } from 'node:timers/promises';
import { readDeltaName } from '../../contracts/backup/keys.ts';
import { fragmentedBytes } from '../../lambdas/features/repair/plan/space.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import { issueCredentials } from '../../test/e2e/support/cloud/clients.ts';
import { type TestCloud, testCloud } from '../../test/e2e/support/cloud/cloud.ts';
import { look } from '../../test/e2e/support/cloud/look.ts';
import { betweenBackups, proving } from '../../test/e2e/support/cloud/proving.ts';
import { timelineOf } from '../../test/e2e/support/cloud/timeline.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { type Load, startLoad } from '../../test/e2e/support/load/load.ts';
import type { AloneContext } from '../context.ts';
import { filler } from './fill.ts';
import { createMeasuring } from './measuring.ts';
import type { watchPeaks } from './peaks.ts';
import type { Row } from './rows.ts';
import { inScene } from './scene.ts';
import { isWorthDefragmenting, quotaOf, type Size } from './size.ts';
import { requireSpace } from './space.ts';

/** Polls only every 2 s: the cloud, S3 and the clients run in this process, so each request slows what is measured. */
const patience = { deadlineMs: 2 * 60 * 60_000, everyMs: 2_000 };
const calmSeconds = 10;
/** More than is needed to call a database fragmented (features/repair/plan/space.ts). */
const deletedShare = 0.6;

/**
 * Takes a tenant with a large database through its lifecycle, under 200 writes a second. Measures how long each step
 * takes, how it affects the writers, and how much memory nannies, etcds and workers need.
 */
export async function benchLarge({ version, say }: AloneContext, size: Size): Promise<string> {
  await requireSpace(size);
  const cloud = await testCloud();
  return inScene(
    cloud.stateDir,
    () => cloud.dispose(),
    (peaks) => live(cloud, peaks, version, size, say),
  );
}

async function live(
  cloud: TestCloud,
  peaks: ReturnType<typeof watchPeaks>,
  version: string,
  size: Size,
  say: (line: string) => void,
): Promise<Row[]> {
  const tenantId = betweenBackups('large', 50);
  const quotaMiB = quotaOf(size);
  await cloud.create(tenantId, {
    version,
    quotaMiB,
    storageGiB: Math.max(10, Math.ceil((2.2 * quotaMiB) / 1024 + 0.5)),
    // Keeps a week of history, so that only this benchmark compacts.
    autoCompaction: { mode: 'periodic', retentionMinutes: 10_080 },
    maintenanceWindow: inThreeDays(),
  });
  const backups = proving(() => cloud, tenantId);
  const credentials = await issueCredentials(cloud, tenantId);
  const { members } = await cloud.tenant(tenantId);
  const at = (isLeader: boolean) =>
    filler(credentials, members.find((member) => member.isLeader === isLeader)!.clientUrl!);
  const [leader, follower] = [at(true), at(false)];
  const { rows, measure, trackWriters } = createMeasuring(peaks, say);
  let load: Load | undefined;
  const succeeds = async (what: 'backups' | 'drill'): Promise<void> => {
    const { state, message } = await backups.now(what, patience);
    if (state !== 'succeeded') throw new Error(message);
  };
  try {
    // The first drill begins by itself ten minutes after the first backup. Done here, it does not disturb the
    // measurements.
    await succeeds('backups');
    await succeeds('drill');
    const keys = await measure(`${size.name} written`, () => leader.fill(size, say));
    const written = await leader.revision();
    await measure('the last change in S3', () =>
      until(
        `revision ${written} to be in S3`,
        async () => (await backups.keys()).some((key) => (readDeltaName(key, 0)?.last ?? 0) >= written),
        patience,
      ),
    );
    say(`${keys.toLocaleString('en')} keys, a database of ${Math.round((await leader.size()) / 1e6)} MB`);

    load = await startLoad(cloud, tenantId, { hotKeys: 0 });
    trackWriters(load);
    await load.goesOn();
    await measure('the writers alone', () => sleep(calmSeconds * 1_000));
    await measure('full backup', () => succeeds('backups'));
    await measure('HashKV of a follower', async () => follower.hash(await leader.revision()));
    await measure('defragmentation of a follower', () => follower.defragment());
    await measure('drill', () => succeeds('drill'));
    await measure('restore into a new tenant', () => clone(cloud, tenantId, say));
    await cloud.cli('delete', `${tenantId}-then`, '--yes', '--no-final-backup', '--wait');

    const share = `${Math.round(deletedShare * 100)} %`;
    await measure(`${share} of the keys deleted`, () => leader.thin(Math.floor(keys * deletedShare)));
    await measure('compaction', async () => leader.compact(await leader.revision()));
    if (isWorthDefragmenting(size, deletedShare))
      await measure('the rest defragmented in the maintenance window, member by member', () =>
        defragmented(cloud, tenantId),
      );
    else
      say(
        `Not measured: defragmentation in the maintenance window. It applies to databases with over ${fragmentedBytes / 1024 ** 2} MiB to reclaim, and this one is too small: --gib 0.25 is enough.`,
      );
    const { failed, lost } = await load.stop();
    say(`${failed.length} writes failed, ${lost.length} were lost.`);
    return rows;
  } catch (error) {
    for (const { at: when, message } of await timelineOf(cloud, tenantId)) say(`${when} ${message}`);
    throw error;
  } finally {
    await load?.stop().catch(() => undefined);
    leader.close();
    follower.close();
  }
}

async function clone(cloud: TestCloud, tenantId: string, say: (line: string) => void): Promise<void> {
  const { operation } = await cloud.api.call<{ operation: Operation }>({
    method: 'POST',
    path: `/v1/tenants/${tenantId}/restore`,
    body: { to: 'newest', into: `${tenantId}-then` },
  });
  const { message } = await cloud.ended(operation, patience);
  say(`  ${message}`);
}

async function defragmented(cloud: TestCloud, tenantId: string): Promise<void> {
  const body = { spec: { maintenanceWindow: null } };
  await cloud.api.call({ method: 'PATCH', path: `/v1/tenants/${tenantId}`, body });
  await look(cloud, tenantId);
  await until(
    'each member to be defragmented',
    async () => {
      const lines = (await timelineOf(cloud, tenantId)).map(({ message }) => message);
      return lines.filter((line) => /^Database of \w+ defragmented/.test(line)).length === 3;
    },
    patience,
  );
}

/** A window that is closed today. */
export function inThreeDays() {
  const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
  return { days: [days[(new Date().getUTCDay() + 3) % 7]!], start: '12:00', minutes: 30 };
}
