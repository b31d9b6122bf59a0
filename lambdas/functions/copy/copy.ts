import type { Catalogue } from '../../../contracts/api/backups/catalogue.ts';
import {
  type CopyDrill,
  type CopyDrills,
  copyDrillsSchema,
  drillsKey,
  heartbeatKey,
  heartbeatSchema,
  isUnverified,
} from '../../../contracts/api/backups/copy.ts';
import { isKeptAt } from '../../../contracts/api/backups/kept-at.ts';
import type { Pin } from '../../../contracts/api/restore/pin.ts';
import { withAuthors } from '../../../contracts/backup/keys.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { dayMs } from '../../../contracts/lib/time-units.ts';
import { hasActivity } from '../../engine/activity-of.ts';
import { awaitsFirstCluster } from '../../engine/phase.ts';
import type { BackupObjects, Descriptors, Documents } from '../../engine/ports/buckets.ts';
import type { Clock } from '../../engine/ports/clock.ts';
import type { MetricSink } from '../../engine/ports/metrics.ts';
import {
  caKeyKey,
  caKeysPrefix,
  type Descriptor,
  isDeleted,
} from '../../features/2-records/backup/descriptor.ts';
import { authoritiesOf } from '../../features/2-records/certificates/ca.ts';
import { pinSource } from '../../features/2-records/restore-source/plan/pin.ts';
import { readSourceCatalogue } from '../../features/2-records/restore-source/steps/source.ts';
import { claimsPrefix } from '../../features/4-lifecycle/handover/claim.ts';
import { expiredKeys, incompleteness, isDrillDue } from './plan.ts';

export interface CopyDeps {
  readonly objects: BackupObjects;
  readonly descriptors: Pick<Descriptors, 'get' | 'list' | 'remove'>;
  readonly documents: Documents;
  /** @returns a description of the verification @throws Error that describes the failure */
  readonly verify: (pin: Pin, timeoutMs: number) => Promise<string>;
  readonly retentionDays: number;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly metrics: Pick<MetricSink, 'fleet'>;
}

/** Without a heartbeat there is no value, and the alarm counts that as a fault. */
export async function measureLag({ documents, clock, metrics }: CopyDeps): Promise<void> {
  const found = await documents.read(heartbeatKey);
  if (found === undefined) return;
  const { at } = heartbeatSchema.parse(JSON.parse(found.text));
  metrics.fleet({ CopyLagSeconds: Math.max(0, Math.round((clock.now().getTime() - Date.parse(at)) / 1000)) });
}

/** A drill begins only with this much time left, which is enough for the largest database. */
const drillMs = 9 * 60_000;
/** A drill of a larger backup could crash the function, so it is recorded as failed until it has succeeded. */
const riskyBytes = 256 * 2 ** 20;

/**
 * Visits the tenants that are due, the longest waiting first: restores each from the copy, and removes its expired objects.
 * @param all visits every tenant, whether or not it is due
 */
export async function drillCopy(deps: CopyDeps, deadline: Date, all = false): Promise<CopyDrills> {
  const { documents, descriptors, clock, metrics } = deps;
  const stored = await documents.read(drillsKey);
  const before = new Map(Object.entries(stored ? copyDrillsSchema.parse(JSON.parse(stored.text)) : {}));
  const names = await descriptors.list({});
  const drills = new Map(
    names.flatMap((name) => (before.has(name) ? [[name, before.get(name)!] as const] : [])),
  );
  const save = () => documents.write(drillsKey, JSON.stringify(Object.fromEntries(drills)));
  const leftMs = () => deadline.getTime() - clock.now().getTime();
  const due = names
    .filter((name) => all || isDrillDue(drills.get(name), clock.now()))
    .sort((a, b) => (drills.get(a)?.at ?? '').localeCompare(drills.get(b)?.at ?? ''));
  for (const tenantId of due) {
    if (leftMs() < drillMs) break;
    const at = clock.now().toISOString();
    const verify = async (pin: Pin): Promise<string> => {
      if (pin.bytes + pin.segmentBytes > riskyBytes) {
        drills.set(tenantId, { at, state: 'failed', message: 'The drill has not finished.' });
        await save();
      }
      return deps.verify(pin, leftMs() - 10_000);
    };
    const result = await visit(deps, tenantId, drills.get(tenantId), verify).catch((error: Error) => ({
      state: 'failed' as const,
      message: error.message.slice(0, 500),
    }));
    drills.set(tenantId, { at, ...result });
    deps.log[result.state === 'failed' ? 'error' : 'info'](`Drill: ${result.message}`, { tenantId });
  }
  if (due.length > 0 || drills.size !== before.size) await save();
  metrics.fleet({
    CopyUnverifiedTenants: [...drills.values()].filter((drill) => isUnverified(drill, clock.now())).length,
  });
  return Object.fromEntries(drills);
}

async function visit(
  deps: CopyDeps,
  tenantId: string,
  last: CopyDrill | undefined,
  verify: (pin: Pin) => Promise<string>,
): Promise<Omit<CopyDrill, 'at'>> {
  const { descriptor, problem = 'The descriptor is gone.' } = (await deps.descriptors.get(tenantId)) ?? {};
  if (descriptor === undefined) throw new Error(problem);
  const { tenant, tombstones } = descriptor;
  const catalogue = await prune(deps, descriptor);
  if (isDeleted(tenant, tombstones)) return { state: 'verified', message: 'The tenant was deleted.' };

  if ((awaitsFirstCluster(tenant) || hasActivity(tenant, 'failed')) && catalogue.backups.length === 0) {
    return {
      state: 'waiting',
      message: `The tenant has no backup, because its phase is ${tenant.status.phase}.`,
    };
  }

  const pinned = pinSource({ kind: 'newest' }, catalogue, tenant.cell);
  const incomplete = incompleteness(descriptor, pinned, last);
  if (incomplete !== undefined || pinned.kind !== 'pinned') return incomplete!;
  for (const { certificate } of authoritiesOf(tenant)) {
    if (await deps.objects.exists(caKeyKey(tenantId, certificate))) continue;
    return {
      state: last === undefined || last.state === 'verified' ? 'waiting' : 'failed',
      message: 'The copy lacks the CA key.',
    };
  }
  return { state: 'verified', message: await verify(pinned.pin) };
}

/** Each round sees the oldest 1,000 deltas of each incarnation. A day has up to 17,280. */
const pruneRounds = 40;

/** @returns the catalogue of what is left */
async function prune(deps: CopyDeps, descriptor: Descriptor): Promise<Catalogue> {
  const { objects, retentionDays, clock } = deps;
  const { tenant, tombstones, writtenAt } = descriptor;
  for (let round = 1; ; round += 1) {
    const catalogue = await readSourceCatalogue(objects, descriptor, { kind: 'newest' });
    const keys = expiredKeys(descriptor, catalogue, retentionDays, clock.now());
    if (keys.length > 0 && round < pruneRounds) {
      await objects.remove(withAuthors(keys));
      continue;
    }
    const isExpired = clock.now().getTime() - Date.parse(writtenAt) > retentionDays * dayMs;
    const hasKept = descriptor.backups.some((backup) => isKeptAt(backup, clock.now()));
    if (isDeleted(tenant, tombstones) && isExpired && !hasKept && keys.length === 0) {
      for (const prefix of [caKeysPrefix, claimsPrefix])
        await objects.remove((await objects.list(`${prefix}${tenant.tenantId}/`)).map(({ key }) => key));
      await deps.descriptors.remove(tenant.tenantId);
    }
    return catalogue;
  }
}
