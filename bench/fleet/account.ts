import { TransientError } from '../../contracts/lib/errors.ts';
import type { Clock } from '../../lambdas/engine/ports/clock.ts';

interface Limit {
  readonly name: string;
  readonly perSecond: number;
  readonly burst: number;
  readonly actions: readonly string[];
}

const own = (action: string, perSecond: number, burst: number): Limit => ({
  name: action,
  perSecond,
  burst,
  actions: [action],
});

/**
 * AWS's default limits, written down apart from the product's budgets so that a mistake there shows. The sources are
 * in docs/development/fleet.md. The two limits of Cloud Map are assumptions.
 */
export const limits: readonly Limit[] = [
  {
    name: 'ecs:DescribeTasks, ListTasks',
    perSecond: 20,
    burst: 100,
    actions: ['ecs:DescribeTasks', 'ecs:ListTasks'],
  },
  { name: 'ecs:RunTask, StopTask', perSecond: 40, burst: 100, actions: ['ecs:RunTask', 'ecs:StopTask'] },
  own('ecs:RunTask', 20, 20),
  own('ec2:DescribeVolumes', 20, 100),
  own('ec2:DescribeSnapshots', 20, 100),
  own('ec2:DeleteVolume', 5, 50),
  own('ec2:CreateSnapshot', 5, 50),
  {
    name: 'Cloud Map changes',
    perSecond: 10,
    burst: 50,
    actions: ['CreateService', 'DeleteService', 'RegisterInstance', 'DeregisterInstance'].map(
      (name) => `servicediscovery:${name}`,
    ),
  },
  {
    name: 'Cloud Map reads',
    perSecond: 20,
    burst: 100,
    actions: ['servicediscovery:ListInstances', 'servicediscovery:GetOperation'],
  },
  own('kms:Decrypt', 5_500, 5_500),
  own('s3:ListBucket', 5_500, 5_500),
];

/** Counts an amount per virtual second, and remembers the total and the busiest second and minute. */
export class Meter {
  total = 0;
  peakSecond = 0;
  peakMinute = 0;
  #second = -1;
  #inSecond = 0;
  #minute = -1;
  #inMinute = 0;

  add(nowMs: number, amount = 1): void {
    const [second, minute] = [Math.floor(nowMs / 1_000), Math.floor(nowMs / 60_000)];
    this.#inSecond = (second === this.#second ? this.#inSecond : 0) + amount;
    this.#inMinute = (minute === this.#minute ? this.#inMinute : 0) + amount;
    [this.#second, this.#minute] = [second, minute];
    this.total += amount;
    this.peakSecond = Math.max(this.peakSecond, this.#inSecond);
    this.peakMinute = Math.max(this.peakMinute, this.#inMinute);
  }
}

export class Bucket {
  readonly limit: Limit;
  readonly calls = new Meter();
  throttled = 0;
  #tokens: number;
  #at = 0;

  constructor(limit: Limit) {
    this.limit = limit;
    this.#tokens = limit.burst;
  }

  take(nowMs: number): boolean {
    const { burst, perSecond } = this.limit;
    this.#tokens = Math.min(burst, this.#tokens + ((nowMs - this.#at) / 1_000) * perSecond);
    this.#at = nowMs;
    this.calls.add(nowMs);
    const isAllowed = this.#tokens >= 1;
    if (isAllowed) this.#tokens -= 1;
    else this.throttled += 1;
    return isAllowed;
  }
}

/** What an account and Region share between all cells during one situation: request limits, the table and Lambda. */
export class Account {
  readonly buckets = limits.map((limit) => new Bucket(limit));
  /** Read and write units of each partition of the table and its indexes. */
  readonly partitions = new Map<string, { readonly reads: Meter; readonly writes: Meter }>();
  readonly work = { invocations: 0, lambdaMs: 0, readUnits: 0, writeUnits: 0, awsCalls: 0 };
  peakConcurrency = 0;
  /** Invocations that Lambda would have ended. */
  timeouts = 0;
  readonly #clock: Pick<Clock, 'now'>;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** @throws TransientError as `callAws` reports throttling */
  request(action: string): void {
    const now = this.#clock.now().getTime();
    this.work.awsCalls += 1;
    const refused = this.buckets.filter(
      (bucket) => bucket.limit.actions.includes(action) && !bucket.take(now),
    );
    if (refused.length === 0) return;
    const cause = Object.assign(new Error('Rate exceeded'), { name: 'ThrottlingException' });
    throw new TransientError(`${action} failed for now, try again: Rate exceeded`, { cause });
  }

  consume(partition: string, kind: 'reads' | 'writes', units: number): void {
    const meters = this.partitions.get(partition) ?? { reads: new Meter(), writes: new Meter() };
    this.partitions.set(partition, meters);
    meters[kind].add(this.#clock.now().getTime(), units);
    this.work[kind === 'reads' ? 'readUnits' : 'writeUnits'] += units;
  }
}
