import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { EtcdState, NannyStatus } from '../../../contracts/wire/admin.ts';
import type { ReseedProgress } from '../../../contracts/wire/recovery.ts';
import type { Member, Saved, Testbed } from './testbed.ts';

export const fence = 5;
const deadlineMs = 40_000;
/** Enough for the real testbed's etcd to drop the beginning of its log. */
export const firstWrites = 40;

/** How a call ends: `ok`, or the error code of the admin API and whether the control plane may try again. */
export async function outcomeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'ok';
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    // The client turns most retryable refusals into one class of error, and names the code in the message.
    const code = /\(([a-z-]+)\)$/.exec(error.message)?.[1] ?? error.code;
    return `${error.retryable ? 'retry' : 'refused'}: ${code}`;
  }
}

/** Procedures of several calls, which are the same on both testbeds. */
export class Operator {
  readonly #bed: Testbed;
  #snapshots = 0;

  constructor(bed: Testbed) {
    this.#bed = bed;
  }

  /** Waits for a truthy result, in the testbed's time. */
  async until<T>(what: string, check: () => Promise<T | false | undefined>): Promise<T> {
    const deadline = this.#bed.now() + deadlineMs;
    for (let last: unknown; ; await this.#bed.sleep(100)) {
      const value = await check().catch((error) => {
        last = error;
      });
      if (value) return value;
      if (this.#bed.now() > deadline) throw new Error(`Timed out waiting for ${what}.`, { cause: last });
    }
  }

  /** Repeats a call while it ends in a retryable error, as the control plane does. @returns as `outcomeOf` */
  retried(call: () => Promise<unknown>): Promise<string> {
    return this.until('a final answer', async () => {
      const outcome = await outcomeOf(call());
      if (outcome.startsWith('retry')) throw new Error(outcome);
      return outcome;
    });
  }

  /** Waits for a status that fulfills the condition. */
  seen(member: Member, holds: (status: NannyStatus) => unknown): Promise<NannyStatus> {
    return this.until(`${holds} of ${member.name}`, async () => {
      const status = await this.#bed.nannies.status(member);
      if (holds(status)) return status;
      throw new Error(JSON.stringify(status));
    });
  }

  inState(member: Member, state: EtcdState): Promise<NannyStatus> {
    return this.seen(member, ({ etcd }) => etcd.state === state);
  }

  ready(member: Member): Promise<NannyStatus> {
    return this.seen(member, ({ etcd, view }) => etcd.state === 'ready' && view?.linearizable);
  }

  async idOf(member: Member): Promise<string> {
    return (await this.seen(member, ({ self }) => self)).self!.etcdId;
  }

  /** Founds a cluster and writes to it. @returns its members, the leader first */
  async found(count: number): Promise<Member[]> {
    const peers: Member[] = [];
    while (peers.length < count) peers.push(await this.#bed.launch());
    for (const member of peers) this.#bed.boot(member, { mode: 'new', peers });
    for (const member of peers) await this.ready(member);
    await this.write(peers[0]!, firstWrites);
    return this.leaderFirst(peers);
  }

  leaderFirst(members: readonly Member[]): Promise<Member[]> {
    return this.until('a leader', async () => {
      for (const member of members) {
        const { self } = await this.#bed.nannies.status(member);
        if (self && self.leader === self.etcdId) return [member, ...members.filter((m) => m !== member)];
      }
      return undefined;
    });
  }

  async write(member: Member, times = 1): Promise<void> {
    for (let done = 0; done < times; done++) await this.until('a write', () => this.#bed.write(member));
  }

  /** The member's revision. A status may be half a second old (node-image/src/observe/status.ts). */
  async revisionOf(member: Member): Promise<number> {
    const asked = this.#bed.now();
    return (await this.seen(member, ({ at, self }) => self && Date.parse(at) > asked + 100)).self!.revision;
  }

  hashOf(member: Member, revision: number) {
    return this.until(`a hash of ${member.name}`, () => this.#bed.nannies.hashKv(member, revision));
  }

  /** Adds a learner through the first of `peers`, and waits until it has the data and answers. */
  async addLearner(peers: readonly Member[]): Promise<Member> {
    const learner = await this.#bed.launch();
    await this.until('the addition', () => this.#bed.nannies.addLearner(peers[0]!, fence, learner.peerUrl));
    await this.join(learner, peers);
    return learner;
  }

  async join(learner: Member, peers: readonly Member[]): Promise<void> {
    // etcd exits if the peer that it asks does not list it yet.
    for (const peer of peers)
      await this.seen(peer, ({ view }) => view?.members.some((m) => m.peerUrls[0] === learner.peerUrl));
    this.#bed.boot(learner, { mode: 'existing', peers: [...peers, learner] });
    await this.seen(learner, ({ self }) => self?.isLearner);
  }

  async promote(learner: Member, via: Member): Promise<void> {
    const etcdId = await this.idOf(learner);
    await this.until('the promotion', () => this.#bed.nannies.promote(via, fence, etcdId).then(() => true));
    await this.seen(learner, ({ view }) => view?.linearizable);
  }

  /** Asks for a snapshot until its upload has ended. */
  async snapshot(member: Member) {
    const key = `cell/acme/1/full/${++this.#snapshots}.snap`;
    return this.until('the end of the snapshot', async () => {
      const progress = await this.#bed.nannies.snapshot(member, fence, { bucket: this.#bed.bucket, key });
      return progress.state !== 'running' && { ...progress, key };
    });
  }

  async save(member: Member): Promise<Saved> {
    const end = await this.snapshot(member);
    if (end.state !== 'done') throw new Error(`The snapshot failed: ${end.problem}`);
    return end;
  }

  /** Starts a one-member cluster from the snapshot, and waits until it answers. */
  async restore(snapshot: Saved): Promise<Member> {
    const member = await this.#bed.launch();
    this.#bed.boot(member, { mode: 'restore', peers: [member], snapshot });
    await this.seen(member, ({ view }) => view?.linearizable);
    return member;
  }

  /** Has the member build incarnation 2 from its data. */
  reseed(member: Member): Promise<ReseedProgress> {
    return this.until('the end of the reseed', async () => {
      const progress = await this.#bed.nannies.reseed(member, fence, { incarnation: 2, highestRevision: 0 });
      return progress.state !== 'running' && progress;
    });
  }

  async startSeed(member: Member): Promise<NannyStatus> {
    const order = { incarnation: 2, etcdArguments: this.#bed.argumentsOf(member) };
    await this.#bed.nannies.startSeed(member, fence, order);
    return this.seen(member, ({ incarnation, view }) => incarnation === 2 && view?.linearizable);
  }
}
