import { ControlPlaneError, TransientError } from '../../../contracts/lib/errors.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { Clock } from '../ports/clock.ts';
import type { Observation, Source } from './observation.ts';

/**
 * After a failure a source is not asked for a second, plus five times as long as the call took. Calls that time out
 * would otherwise slow down every observation.
 */
const restMs = (tookMs: number): number => 1_000 + 5 * tookMs;
/** After a failed change, steps that do not need the source get this long. */
const restAfterChangeMs = 10_000;
/** A reconcile has 60 s and needs time left to observe again and perform a step. */
const slowLimitMs = 46_000;
/** After a read that took longer than this, the members are observed again. */
const quickMs = 5_000;

export interface Sources {
  /** @returns undefined after a transient error. Other errors, such as a missing permission, are thrown */
  read<T>(source: Source, call: () => Promise<T>): Promise<T | undefined>;
  failed(source: Source, problem: string): void;
  /** The source is not needed any more. */
  ignore(source: Source): void;
  /** The sources whose last call failed. */
  unread(): Observation['unread'];
}

export function createSources(clock: Pick<Clock, 'now'>): Sources {
  const failures = new Map<Source, { problem: string; until: number }>();
  const now = (): number => clock.now().getTime();
  return {
    async read(source, call) {
      const began = now();
      if (began < (failures.get(source)?.until ?? 0)) return undefined;
      try {
        const result = await call();
        failures.delete(source);
        return result;
      } catch (error) {
        if (!(error instanceof ControlPlaneError && error.retryable)) throw error;
        failures.set(source, { problem: error.message, until: now() + restMs(now() - began) });
        return undefined;
      }
    },
    failed: (source, problem) => void failures.set(source, { problem, until: now() + restAfterChangeMs }),
    ignore: (source) => void failures.delete(source),
    unread: () =>
      failures.size === 0
        ? undefined
        : Object.fromEntries([...failures].map(([source, { problem }]) => [source, problem])),
  };
}

type SlowSource = 'catalogue' | 'disks';
type SlowReads = { readonly [S in SlowSource]?: () => Promise<NonNullable<Observation[S]>> };

/**
 * Adds listings to an observation. They can be slow, and a step must follow its observation within 30 s (S11), so the
 * members are observed again after a slow one.
 *
 * @param wanted the listings that the next decision needs
 */
export function withListings(
  clock: Clock,
  observe: (tenant: TenantRecord) => Promise<Observation>,
  wanted: (tenant: TenantRecord, observation: Observation) => SlowReads | undefined,
): (tenant: TenantRecord) => Promise<Observation> {
  const sources = createSources(clock);
  const inTime = <T>(source: SlowSource, call: (() => Promise<T>) | undefined) =>
    call && sources.read(source, () => Promise.race([call(), timeOut(clock)]));
  return async (tenant) => {
    const first = await observe(tenant);
    const reads = wanted(tenant, first);
    if (reads === undefined) return first;
    const began = clock.now().getTime();
    const [catalogue, disks] = await Promise.all([
      inTime('catalogue', reads.catalogue),
      inTime('disks', reads.disks),
    ]);
    const seen = clock.now().getTime() - began > quickMs ? await observe(tenant) : first;
    const unread = { ...seen.unread, ...sources.unread() };
    return { ...seen, ...(catalogue && { catalogue }), ...(disks && { disks }), unread };
  };
}

async function timeOut(clock: Clock): Promise<never> {
  await clock.sleep(slowLimitMs);
  throw new TransientError(`The listing took longer than ${slowLimitMs / 1_000} s.`);
}
