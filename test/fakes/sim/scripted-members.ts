import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type {
  DrainOrder,
  EtcdState,
  HashKvAnswer,
  NannyStatus,
  RevokeOrder,
  SwapRequest,
  TrialOrder,
} from '../../../contracts/wire/admin.ts';
import type { RenewOrder } from '../../../contracts/wire/certificates.ts';
import type { MemberLog } from '../../../contracts/wire/recovery.ts';
import type { NannyTarget } from '../../../lambdas/engine/ports/nanny.ts';
import { LongCalls } from './long-calls.ts';
import type { Raft } from './raft.ts';
import { isAlive } from './sim-ecs.ts';
import type { SimMember } from './sim-member.ts';
import { SimMembers } from './sim-members.ts';

/** Members that fail only when a test makes them fail. Records the control plane's requests. */
export class ScriptedMembers extends SimMembers {
  /** Overrides for the nannies' reports: alarms, sizes and false states. */
  alter: (status: NannyStatus) => NannyStatus = (status) => status;
  /** HashKV of a member; that of its data by default. */
  hashOf: ((memberName: string) => number) | undefined;
  hashAt: ((revision: number) => number) | undefined;
  /** Maintenance calls in their order: `compact 5 of <member>`. */
  readonly maintenance: string[] = [];
  readonly long = new LongCalls();
  /** Members whose etcd has drained its clients, in order. */
  readonly drained: string[] = [];
  /**
   * Trials of the next CA: `refusing` gives the addresses of clients that trust only the old one, `made` lists the
   * members that held a trial.
   */
  readonly trials = {
    refusing: (_memberName: string): string[] => [],
    made: [] as string[],
  };
  /** The members' Raft logs cannot be read, so none can build a seed. */
  lackLogs = false;
  /** Called after each change of membership or leadership that was asked for. */
  onChange: (change: string, cluster: Raft) => void = () => undefined;

  /**
   * Sets the state of a member's etcd, as its nanny reports it.
   * @param restarted its etcd restarts and serves no clients until it has a quorum
   */
  setState(memberName: string, state: EtcdState, restarted = false): void {
    const member = this.#named(memberName);
    const { raft, disk } = member;
    const runs = state === 'ready' || state === 'starting';
    if (member.sealed && state !== 'data-lost') return;
    member.state = state;
    member.held = state !== 'ready';
    if (member.told === '') this.changed(member);
    if (!raft || !disk) return;
    if (disk.up && (!runs || restarted)) raft.stop(disk);
    if (!disk.up && runs) raft.start(disk);
    raft.settle();
  }

  /** Its etcd is killed; what follows is up to setState. */
  fall(memberName: string): void {
    const at = this.o.clock.now().toISOString();
    const exit = { at, code: null, signal: 'SIGKILL', reason: 'etcd was ended by SIGKILL' };
    Object.assign(this.#named(memberName), { exit, restarts: 1 });
  }

  /** The member's nanny reports its status at once. */
  async report(memberName: string): Promise<unknown> {
    const member = this.#named(memberName);
    return this.post(member.task, 'report', { status: this.statusOf(member) });
  }

  /** Clients write until every cluster is at this revision. */
  reach(revision: number): void {
    for (const raft of this.rafts) {
      const { leader, baseRevision } = raft;
      const more = revision - baseRevision - (leader?.writes ?? 0);
      if (leader && more > 0) raft.write(leader, 0, more);
    }
  }

  /** Only this member has applied the writes up to the revision. */
  holds(memberName: string, revision: number): void {
    const { raft, disk } = this.#named(memberName);
    disk!.writes = revision - raft!.baseRevision;
  }

  #named(memberName: string): SimMember {
    const member = this.members.get(memberName);
    if (member === undefined) throw new Error(`no member ${memberName}`);
    return member;
  }

  protected override statusOf(member: SimMember): NannyStatus {
    return this.alter(super.statusOf(member));
  }

  override async addLearner(
    target: NannyTarget,
    fence: number,
    peerUrl: string,
  ): Promise<{ etcdId: string }> {
    const { raft } = this.serving(target, fence);
    if (raft.downgradeTo !== undefined) this.#complain('a learner was added during a downgrade');
    const added = await super.addLearner(target, fence, peerUrl);
    this.onChange(`add ${added.etcdId}`, raft);
    return added;
  }

  override async promote(target: NannyTarget, fence: number, etcdId: string): Promise<void> {
    await super.promote(target, fence, etcdId);
    this.onChange(`promote ${etcdId}`, this.at(target).raft!);
  }

  override async removeMember(target: NannyTarget, fence: number, etcdId: string): Promise<void> {
    const { raft } = this.serving(target, fence);
    await super.removeMember(target, fence, etcdId);
    if (raft.leader === undefined) this.#complain(`S1: removing ${etcdId} cost the quorum`);
    this.onChange(`remove ${etcdId}`, raft);
  }

  override async moveLeadership(target: NannyTarget, fence: number, toEtcdId: string): Promise<void> {
    await super.moveLeadership(target, fence, toEtcdId);
    this.onChange(`lead ${toEtcdId}`, this.at(target).raft!);
  }

  override async log(target: NannyTarget): Promise<MemberLog> {
    if (this.lackLogs) throw new ControlPlaneError('no-log', 'the disk has no readable log');
    return super.log(target);
  }

  override async swap(target: NannyTarget, fence: number, request: SwapRequest): Promise<void> {
    await super.swap(target, fence, request).catch((error: unknown) => {
      // etcd's own refusals are fine. Any other error means that the control plane must not give this order.
      if (!(error instanceof ControlPlaneError)) this.#complain(String(error));
      throw error;
    });
  }

  override async renew(target: NannyTarget, fence: number, order: RenewOrder): Promise<void> {
    await this.#restarting(target, fence, () => super.renew(target, fence, order));
  }

  override async revoke(target: NannyTarget, fence: number, order: RevokeOrder): Promise<void> {
    await this.#restarting(target, fence, () => super.revoke(target, fence, order));
  }

  override async drain(target: NannyTarget, fence: number, order: DrainOrder): Promise<void> {
    if (this.at(target).failure === 'hung') await super.drain(target, fence, order);
    else await this.#restarting(target, fence, () => super.drain(target, fence, order));
    this.drained.push(this.at(target).task.memberName);
  }

  override async tryAuthority(target: NannyTarget, fence: number, order: TrialOrder) {
    const { memberName } = this.at(target).task;
    this.trials.made.push(memberName);
    await this.#restarting(target, fence, () => super.tryAuthority(target, fence, order));
    return { refused: this.trials.refusing(memberName) };
  }

  /** Records a violation if the call stops the leader or costs the quorum. */
  async #restarting(target: NannyTarget, fence: number, call: () => Promise<unknown>): Promise<void> {
    const { member, raft, disk } = this.serving(target, fence);
    const { memberName } = member.task;
    const others = raft.leader !== undefined && raft.leader.config.size > 1;
    const leads = others && raft.leader === disk;
    const done = call();
    // Some calls stop etcd at once and return only after it runs again, so this is checked before and after.
    let stopped = !disk.up;
    let lost = stopped && raft.leader === undefined;
    await done;
    stopped ||= !disk.up;
    lost ||= stopped && raft.leader === undefined;
    if (stopped && leads) this.#complain(`${memberName} leads and is stopped`);
    if (lost && others) this.#complain(`S1: stopping ${memberName} cost the quorum`);
    this.#checkTrust(raft);
  }

  protected override restart(member: SimMember, awayMs: number, started = () => {}): void {
    super.restart(member, awayMs, () => {
      started();
      this.#checkTrust(member.raft!);
    });
  }

  #checkTrust(raft: Raft): void {
    const voters = this.all().filter(
      (each) => each.raft === raft && isAlive(each.task) && !each.disk?.isLearner,
    );
    for (const one of voters) {
      for (const other of voters)
        if (!one.certificates!.accepts(other.certificates!))
          this.#complain(`S10: ${one.task.memberName} does not trust ${other.task.memberName}`);
    }
  }

  #complain(what: string): void {
    this.o.events.complain(what);
  }

  override async compact(target: NannyTarget, fence: number, revision: number): Promise<void> {
    await super.compact(target, fence, revision);
    this.maintenance.push(`compact ${revision} of ${this.at(target).task.memberName}`);
    // etcd reports the new compacted revision at once, and then removes the history.
    this.long.ask(`compaction to revision ${revision}`);
  }

  override async defragment(target: NannyTarget, fence: number): Promise<void> {
    const { member, raft, disk } = this.serving(target, fence);
    const { memberName } = member.task;
    this.long.ask(`defragmentation of ${memberName}`);
    await super.defragment(target, fence);
    this.maintenance.push(`defragment of ${memberName}${raft.leader === disk ? ' (leader)' : ''}`);
  }

  override async disarm(target: NannyTarget, fence: number): Promise<{ disarmed: number }> {
    await super.disarm(target, fence);
    this.maintenance.push(`disarm of ${this.at(target).task.memberName}`);
    return { disarmed: 1 };
  }

  override async hashKv(target: NannyTarget, revision: number): Promise<HashKvAnswer> {
    const { memberName } = this.at(target).task;
    this.long.ask(`hash of ${memberName} at ${revision}`);
    const answer = await super.hashKv(target, revision);
    return { ...answer, hash: this.hashAt?.(revision) ?? this.hashOf?.(memberName) ?? answer.hash };
  }
}
