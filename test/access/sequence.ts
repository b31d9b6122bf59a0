// Runs one sequence on a site, and checks each step against the model: docs/development/testing.md#the-model-of-access.

import { begin, make, type Result } from './clients.ts';
import { etcdctl } from './etcdctl.ts';
import { broken, judgeAccess, judgeList, judgeWatches, openWatches, probe, type Watcher } from './judge.ts';
import { after, firstState, isSwept, type State, swept } from './model.ts';
import { awaitSnapshot, needsSnapshot, operate } from './operations.ts';
import { type Site, until } from './site.ts';
import type { Request, Sequence, Step, Turn } from './steps.ts';
import type { Tally } from './tally.ts';

const isRequest = (step: Step): step is Request => step.by !== 'root' && step.by !== 'operator';

/** These take nothing away, so they must interrupt nobody. */
const onlyAdds = (state: State, step: Step): boolean =>
  step.kind === 'certificate' ||
  step.kind === 'also-read' ||
  (step.kind === 'password' && state.users[step.user]?.password === undefined);

class Run {
  readonly log: string[] = [];
  readonly #site: Site;
  readonly #names: readonly string[];
  readonly #tally: Tally;
  readonly #passwords: Map<string, string[]>;
  /** Those that explain all observations so far. */
  #states: State[] = [firstState];
  /** etcd's last answers. */
  #access: string[] = [];
  #hasUnsavedEdit = false;

  constructor(site: Site, { names }: Sequence, tally: Tally) {
    this.#site = site;
    this.#names = names;
    this.#tally = tally;
    this.#passwords = new Map(names.map((name) => [name, []]));
  }

  async take({ pending, step }: Turn): Promise<void> {
    const before = this.#states[0]!;
    const watchers = isRequest(step) ? await openWatches(this.#site.etcd, before, this.#names) : [];
    const results = await this.#perform(step, pending);
    await this.#checkAccess();
    if (isRequest(step)) await this.#checkWatches(watchers, results, before, pending ? undefined : step);
    this.#site.etcd.closeWatches();
    if (step.by !== 'root' || step.swept) await this.settle();
  }

  /** Has the control plane notice root's changes, and checks the list of users. */
  async settle(): Promise<void> {
    const needsSweep = !this.#states.every(isSwept);
    if (needsSweep) await this.#site.sweep();
    let verdict: State[] | Error = [];
    const isRight = async () => {
      verdict = await judgeList(this.#site, this.#states, this.#names);
      return Array.isArray(verdict);
    };
    await until(this.#site, 'the list', isRight, 30).catch((error) => {
      if (needsSweep) this.log.push('(a sweep)');
      return this.#checkAccess().then(() => Promise.reject(verdict instanceof Error ? verdict : error));
    });
    this.#states = verdict.map(swept);
    await this.#checkAccess();
  }

  async #perform(step: Step, pending: Request | undefined): Promise<Result[]> {
    const site = this.#site;
    const steps = pending ? [pending, step] : [step];
    this.log.push(
      ...steps.map((each) => `${each === pending ? 'without waiting: ' : ''}${JSON.stringify(each)}`),
    );
    const isLost = steps.some((each) => isRequest(each) && each.loses === 'nanny');
    const heal = isLost ? site.loseNannyAnswer() : undefined;
    let awaitPending: (() => Promise<Result>) | undefined;
    const sendPending = async () => {
      if (pending === undefined) return;
      awaitPending = await begin(site, pending);
      // Long enough for a nanny to get the order, and too short for a repetition.
      await site.world.sleep(300);
    };
    try {
      const last = await this.#act(step, sendPending);
      const results = awaitPending ? [await awaitPending(), last] : [last];
      for (const [index, each] of steps.entries()) this.#note(each, results[index]!);
      return results;
    } finally {
      heal?.();
    }
  }

  async #act(step: Step, sendPending: () => Promise<void>): Promise<Result> {
    const site = this.#site;
    if (step.by === 'root') {
      this.#hasUnsavedEdit = true;
      return { refusal: await etcdctl(site.etcd, step), warns: false };
    }
    if (step.by !== 'operator') return sendPending().then(() => make(site, step));
    if (needsSnapshot(step) && this.#hasUnsavedEdit) await awaitSnapshot(site);
    if (step.kind !== 'sweep') this.#hasUnsavedEdit = false;
    await operate(site, step, sendPending);
    return { warns: false };
  }

  #note(step: Step, { refusal, isLate }: Result): void {
    if ('password' in step && step.password) this.#passwords.get(step.user)!.push(step.password);
    this.#tally.count(step, refusal === undefined);
    const accepted = this.#states.flatMap((state) => after(state, step));
    if (refusal !== undefined) {
      this.log.push(`  ${step.kind} was refused: ${refusal}`);
      // The next step may have overtaken a request that etcd already had.
      if (isLate) this.#states.push(...accepted);
      return;
    }
    if (accepted.length === 0) throw broken(2, `${step.kind} had to be refused`);
    this.#states = [...new Map(accepted.map((state) => [JSON.stringify(state), state])).values()];
  }

  async #checkAccess(): Promise<void> {
    const found = await probe(this.#site.etcd, this.#passwords);
    this.#states = judgeAccess(this.#states, this.#names, this.#access, found);
    this.#access = found;
  }

  /** @param alone the request, unless another one was pending */
  async #checkWatches(watchers: Watcher[], results: Result[], before: State, alone: Step | undefined) {
    this.#tally.endedWatches += await judgeWatches(watchers, this.#access, this.#states[0]!.auth);
    // A plan cannot know what root has just changed.
    if (!isSwept(before) || (await watchers[0]!.watch.isOpen())) return;
    if (alone && onlyAdds(before, alone)) throw broken(3, `${alone.kind} has interrupted other clients`);
    if (!results.some(({ warns }) => warns))
      throw broken(4, 'other clients were interrupted, and no plan said so');
  }
}

/** @throws Error with the seed and the steps so far */
export async function runSequence(site: Site, sequence: Sequence, tally: Tally): Promise<void> {
  const run = new Run(site, sequence, tally);
  try {
    for (const turn of sequence.turns) await run.take(turn);
    await run.settle();
  } catch (cause) {
    const { message, stack } = cause as Error;
    const lines = [
      message.startsWith('Promise') ? message : stack,
      `Replay it with NANNY_SEED=${sequence.seed} NANNY_SEQUENCES=1.`,
    ];
    throw new Error([...lines, ...run.log].join('\n'));
  } finally {
    site.etcd.closeWatches();
  }
}
