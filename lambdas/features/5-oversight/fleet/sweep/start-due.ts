import { minorOf, newestOfMinor } from '../../../../../contracts/etcd/versions.ts';
import { ConflictError, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import type { ApiCell } from '../../../../model/cell.ts';
import { type CellRegistry, cellsOf } from '../../../../model/cell-registration.ts';
import {
  type DuePatches,
  deployedVersions,
  mustWait,
  noticeMs,
  whyUnsafe,
  withNewMarks,
} from '../due-patches.ts';
import { defaultBakeMinutes, firstRollout, type Rollout, taskDefinitionsOf } from '../rollout.ts';
import { idsOf, readTenants } from './read-tenants.ts';
import type { FleetDeps } from './turns.ts';

/** Bounds the records in memory. */
const heldAtOnce = 256;

export type DuePatchDeps = Pick<FleetDeps, 'store' | 'clock' | 'ids' | 'log'> & {
  readonly registry: Pick<CellRegistry, 'list'>;
  /** The list in contracts/release.ts. */
  readonly unsafeReleases: readonly string[];
};

/** Starts the next fleet patch that a deploy has made due. Every cell's sweep tries that, and one of them succeeds. */
export async function startDuePatch(deps: DuePatchDeps): Promise<void> {
  try {
    const cells = cellsOf(await deps.registry.list());
    const offered = deployedVersions(cells);
    if (offered === undefined) return;
    const due = await readDue(deps, offered);
    if (due !== undefined && due.minors.length > 0) await startNext(deps, due, cells, offered);
  } catch (error) {
    // The store reports an unreadable item itself.
    if (!(error instanceof ConflictError || error instanceof UnreadableRecordError)) throw error;
  }
}

async function readDue({ store, clock, unsafeReleases }: DuePatchDeps, offered: readonly string[]) {
  const stored = await store.getDuePatches();
  const marked = withNewMarks(stored, offered, unsafeReleases, clock.now());
  if (marked === undefined) return stored;
  const version = stored?.recordVersion ?? 0;
  const due = { ...marked, recordVersion: version + 1 };
  await store.saveDuePatches(due, version);
  return due;
}

async function startNext(
  deps: DuePatchDeps,
  due: DuePatches,
  cells: readonly ApiCell[],
  offered: readonly string[],
) {
  const { store } = deps;
  const newest = await store.getRollout();
  if (mustWait(due, newest)) return;
  const reasons = await unsafeMinors(deps, offered);
  const [minor, ...minors] = due.minors.filter((each) => reasons.has(each) && newestOfMinor(each, offered));
  if (minor !== undefined) {
    const rollout = rolloutFor(deps, due, cells, newestOfMinor(minor, offered)!, reasons.get(minor)!);
    const version = newest?.recordVersion ?? 0;
    // Saved first: after a crash, a repeated rollout is better than none.
    await store.saveRollout({ ...rollout, recordVersion: version + 1 }, version);
    deps.log.info(rollout.events[0]!.message, { rolloutId: rollout.rolloutId });
  }
  await store.saveDuePatches({ ...due, minors, recordVersion: due.recordVersion + 1 }, due.recordVersion);
}

/** By minor version, what is unsafe about one of its tenants. */
async function unsafeMinors(
  { store, unsafeReleases }: DuePatchDeps,
  offered: readonly string[],
): Promise<Map<string, string>> {
  const reasons = new Map<string, string>();
  const ids = await idsOf(store);
  for (let from = 0; from < ids.length; from += heldAtOnce) {
    const { tenants } = await readTenants(store, ids.slice(from, from + heldAtOnce));
    for (const tenant of tenants.values()) {
      const reason = tenant && whyUnsafe(tenant, offered, unsafeReleases);
      if (reason !== undefined) reasons.set(minorOf(tenant!.spec.version), reason);
    }
  }
  return reasons;
}

function rolloutFor(
  { clock, ids }: DuePatchDeps,
  { since }: DuePatches,
  cells: readonly ApiCell[],
  version: string,
  reason: string,
): Rollout {
  const now = clock.now();
  const createdAt = now.toISOString();
  const beginsAt = new Date(Math.max(now.getTime(), Date.parse(since) + noticeMs)).toISOString();
  const message = `Fleet patch to ${version} started after a deploy, because ${reason}. Its first wave begins at ${beginsAt}.`;
  return firstRollout({
    rolloutId: ids.ulid(),
    version,
    taskDefinitions: taskDefinitionsOf(cells),
    requestedBy: 'etcd-nanny',
    createdAt,
    canary: [],
    bakeMinutes: defaultBakeMinutes,
    automatic: { beginsAt },
    events: [{ at: createdAt, message }],
  });
}
