import type { UndoResult } from '../../../lambdas/text/data/documents.ts';
import { inParallel } from '../../batches.ts';
import { plural } from '../../format.ts';
import { type DataContext, throttled } from '../backups.ts';
import { crdResource } from '../kubernetes/keys.ts';
import type { Cluster } from './cluster.ts';
import { follow } from './follow.ts';
import type { Objects } from './objects.ts';
import { discoveryMs, type Family, nextWave } from './order.ts';
import { skipsAmong } from './rules.ts';
import type { Skip, Write } from './stored.ts';
import { type Target, Targets } from './targets.ts';

export interface ObjectPlan {
  readonly objects: Objects;
  readonly writes: readonly Write[];
  /** The revision of `objects.now`. */
  readonly revision: number;
  /** The keys that `objects` has. */
  readonly isFollowed: (key: Buffer) => boolean;
}

export interface ObjectOutcome extends Pick<UndoResult, 'done' | 'missing' | 'problem' | 'verification'> {
  /** By key. */
  readonly conflicts: ReadonlyMap<string, Skip>;
}

type ObjectCluster = Pick<Cluster, 'write' | 'changesAfter' | 'list'>;

const concurrency = 16;
const pollMs = 250;
/** The time that controllers get to see a wave of writes. */
const pauseMs = (writes: number): number => Math.min(10_000, 1_000 + 2 * writes);
/**
 * The time for which no object may be lost. The garbage collector makes 40 requests a second by default (twice
 * `--kube-api-qps`, cmd/kube-controller-manager/app/core.go), and may have one to make for each owner.
 */
const watchMs = (owners: number): number => Math.min(30_000, 5_000 + 25 * owners);
/** The objects count as settled when none has changed for this long. Some never stop changing, so the wait is limited. */
const calmMs = 2_000;
const maxUnrestMs = 15_000;

/**
 * Writes the objects of an undo, and watches them until the controllers have settled. Each wave of writes is decided from
 * the cluster as it is then, so an object that Kubernetes deletes by mistake is written again in the same way.
 */
export const putBack = (
  context: DataContext,
  cluster: ObjectCluster,
  plan: ObjectPlan,
): Promise<ObjectOutcome> => new Run(context, cluster, plan).toEnd();

class Run {
  readonly #context: DataContext;
  readonly #cluster: ObjectCluster;
  readonly #objects: Objects;
  readonly #targets: Targets;
  readonly #follow: ReturnType<typeof follow>;
  readonly #report: ReturnType<typeof throttled>;
  readonly #watchMs: number;
  /** etcd has acknowledged these writes, but they are not in `objects` yet. */
  readonly #unobserved = new Set<string>();
  readonly #last = { writeMs: 0, lossMs: 0, changeMs: 0, waveSize: 0 };

  constructor(context: DataContext, cluster: ObjectCluster, plan: ObjectPlan) {
    const { objects, writes } = plan;
    this.#context = context;
    this.#cluster = cluster;
    this.#objects = objects;
    this.#targets = new Targets(objects, writes);
    this.#follow = follow(objects, cluster, plan);
    this.#report = throttled(context);
    this.#watchMs = watchMs(
      new Set(writes.flatMap(({ wanted }) => (wanted ? objects.ownerKeys(wanted) : []))).size,
    );
  }

  async toEnd(): Promise<ObjectOutcome> {
    try {
      while (!(await this.#step())) if (this.#context.signal?.aborted) return this.#outcome('Interrupted.');
      return this.#outcome(null);
    } catch (error) {
      return this.#outcome((error as Error).message);
    }
  }

  /** @returns whether the undo has ended */
  async #step(): Promise<boolean> {
    const last = this.#last;
    await this.#follow((key) => {
      if (this.#targets.noteChange(key)) last.lossMs = this.#nowMs();
      if (this.#targets.all.has(key)) last.changeMs = this.#nowMs();
    });
    this.#unobserved.clear();
    const [open, nowMs] = [this.#targets.open(), this.#nowMs()];
    const skips = skipsAmong(this.#objects, open, nowMs);
    const pending = open.filter(({ key }) => !skips.has(key));
    if (pending.length === 0 && this.#hasSettled(nowMs)) return true;
    // While objects are being deleted, their dependents will follow.
    const isCalm = nowMs - last.lossMs >= pauseMs(0);
    const progress = { written: this.#targets.written, seenUpToMs: nowMs - pauseMs(last.waveSize), nowMs };
    const wave = isCalm ? nextWave(this.#objects, pending, progress) : [];
    if (wave.length > 0) await this.#write(wave);
    else await this.#context.world.sleep(pollMs);
    this.#report(() =>
      pending.length === 0
        ? `Watching the objects until the controllers have settled (${Math.round((nowMs - last.writeMs) / 1_000)} s)`
        : `${this.#progress()}${wave.length === 0 ? ', waiting for the controllers to see them' : ''}`,
    );
    return false;
  }

  async #write(wave: readonly Family[]): Promise<void> {
    let failure: unknown;
    await inParallel(wave, concurrency, async (family) => {
      for (const write of family) {
        if (failure !== undefined || this.#context.signal?.aborted) return;
        const isWritten = await this.#writeOne(write).catch((error) => {
          failure = error;
        });
        // The next wave decides about the rest of the family.
        if (!isWritten) return;
      }
    });
    Object.assign(this.#last, { writeMs: this.#nowMs(), waveSize: wave.flat().length });
    if (failure !== undefined) throw failure;
  }

  /** Each object gets its own revision, because a watch resumes after a resourceVersion and would miss the others. */
  async #writeOne(write: Write): Promise<boolean> {
    const { key, wanted } = write;
    const guard = this.#objects.now.get(key)?.revision ?? 0;
    const put = wanted && { value: wanted.value(), lease: wanted.lease };
    const [outcome] = await this.#cluster.write([{ key: Buffer.from(key, 'latin1'), guard, put }]);
    if (outcome === 'done') {
      this.#targets.noteWrite(write, this.#nowMs());
      this.#unobserved.add(key);
    } else if (outcome !== 'changed-since-preview')
      this.#targets.all.get(key)!.refusal = { reason: outcome! };
    this.#report(() => this.#progress());
    return outcome === 'done';
  }

  #hasSettled(nowMs: number): boolean {
    const { writeMs, lossMs, changeMs } = this.#last;
    const { written } = this.#targets;
    if (written.size === 0) return true;
    // The garbage collector examines the owners of a custom resource only once it has discovered the kind.
    const discoveredMs = [...written.keys()].reduce((latest, key) => {
      const { wanted } = this.#targets.all.get(key)!;
      const crd = wanted && written.get(this.#objects.find(crdResource, '', wanted.place.resource) ?? '');
      return crd?.hasRevived && wanted!.facts?.owners.length !== 0
        ? Math.max(latest, crd.atMs + discoveryMs)
        : latest;
    }, 0);
    const watchedMs = nowMs - Math.max(writeMs, lossMs, discoveredMs) - this.#watchMs;
    return watchedMs >= 0 && (nowMs - changeMs >= calmMs || watchedMs >= maxUnrestMs);
  }

  #outcome(problem: string | null): ObjectOutcome {
    const [targets, nowMs] = [this.#targets, this.#nowMs()];
    const all = [...targets.all.values()];
    const isObserved = ({ key }: Target) => !this.#unobserved.has(key);
    const unverified = new Set(all.filter((target) => isObserved(target) && targets.isUnverified(target)));
    const back = new Set(
      all.filter((target) => !isObserved(target) || (targets.isBack(target) && !unverified.has(target))),
    );
    const skips = skipsAmong(this.#objects, targets.open(), nowMs);
    for (const { key } of unverified) skips.set(key, { reason: 'unverified' });
    const conflicts = new Map([...skips].filter(([key]) => !back.has(targets.all.get(key)!)));
    const superseded = [...conflicts.values()].filter(({ reason }) => reason === 'superseded');
    const isVerified = problem === null && targets.written.size > 0;
    return {
      problem,
      conflicts,
      done: [...back].filter(({ isPlanned }) => isPlanned).length,
      missing: all.length - back.size - superseded.length - unverified.size,
      verification: isVerified
        ? {
            seconds: Math.round((nowMs - this.#last.writeMs) / 1_000),
            rewritten: all.filter(({ attempts, isPlanned }) => attempts > Number(isPlanned)).length,
          }
        : null,
    };
  }

  #progress(): string {
    return `Wrote ${this.#targets.written.size} of ${plural(this.#targets.all.size, 'object')}`;
  }

  #nowMs(): number {
    return this.#context.world.now().getTime();
  }
}
