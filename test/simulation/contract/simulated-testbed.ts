import { peerUrl } from '../../../contracts/etcd/addresses.ts';
import { renderEtcdArguments } from '../../../contracts/etcd/flags.ts';
import { defaultVersion } from '../../../contracts/etcd/versions.ts';
import type { JoinAnswer } from '../../../contracts/wire/join.ts';
import type { WorkProgress } from '../../../contracts/wire/work-order.ts';
import type { LaunchRequest } from '../../../lambdas/engine/ports/tasks.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { simCell } from '../../fakes/sim/cell.ts';
import { Network } from '../../fakes/sim/network.ts';
import { calm } from '../../fakes/sim/random.ts';
import { SimEcs } from '../../fakes/sim/sim-ecs.ts';
import type { MemberEvents, SimMember } from '../../fakes/sim/sim-member.ts';
import { SimMembers } from '../../fakes/sim/sim-members.ts';
import { VirtualClock } from '../../fakes/sim/virtual-clock.ts';
import { restoreOrder, tokenOf, workOrder } from './answers.ts';
import { type Boot, type Member, peerUrlsOf, quotaMiB, type Saved, type Testbed } from './testbed.ts';

const tenant = { tenantId: 'acme' } as TenantRecord;
const certificates = {
  ...{ caBundle: '', peer: '', server: '', admin: '', client: '' },
  notAfter: '2027-01-01T00:00:00.000Z',
};
const wait: JoinAnswer = { answer: 'wait', reason: 'the test has given no answer yet', retryAfterMs: 500 };
/** The safety rules are about the control plane, which takes no part here. */
const unjudged = new Proxy({}, { get: () => () => undefined }) as MemberEvents;

/** The nannies and etcd of the simulation, in virtual time. */
export class SimulatedTestbed implements Testbed {
  readonly bucket = 'backups';
  readonly nannies: SimMembers;
  readonly #clock = new VirtualClock();
  readonly #ecs = new SimEcs(this.#clock, { startMs: 0 });
  readonly #answers = new Map<string, JoinAnswer>();
  readonly #reports = new Map<string, WorkProgress>();
  #written = 0;

  constructor() {
    this.nannies = new SimMembers({
      clock: this.#clock,
      ecs: this.#ecs,
      network: new Network(),
      random: calm,
      times: {
        election: () => 900,
        restore: () => 500,
        sync: () => 300,
        snapshot: () => 200,
        workPhase: () => 100,
        defragment: () => 0,
      },
      beginning: { content: [], revision: 1 },
      call: async (route, body, { memberName }) => {
        if (route === 'join') return this.#answers.get(memberName) ?? wait;
        const { progress } = body as { progress: WorkProgress };
        this.#reports.set(memberName, progress);
        return { leave: progress.state !== 'running' };
      },
      events: unjudged,
      tells: () => false,
      onCopy: (name) => this.nannies.contentOf(this.#find({ name }).task),
    });
    this.#ecs.onRunning = (task) => this.nannies.running(task);
    this.#ecs.onEnded = (task) => this.nannies.ended(task);
  }

  now(): number {
    return this.#clock.now().getTime();
  }

  async sleep(ms: number): Promise<void> {
    this.#clock.at(ms, () => undefined);
    await this.#clock.run(this.now() + ms, () => true);
  }

  async launch(work?: LaunchRequest['work']): Promise<Member> {
    const name = `m${String(this.#ecs.tasks.size + 1).padStart(8, '0')}`;
    const { taskArn } = await this.#ecs.launch({
      ...{ cell: simCell, tenantId: tenant.tenantId, memberName: name, zone: 'a', size: 'small' },
      ...{ storageGiB: 21, volume: 'ebs', keepDisk: true, ...(work && { work }) },
    });
    const { ip } = this.#ecs.tasks.get(taskArn)!;
    return { tenant, name, ip, peerUrl: peerUrl(ip) };
  }

  boot(member: Member, boot: Boot): void {
    const restore = restoreOrder(this.bucket, member, boot);
    this.#answers.set(member.name, {
      answer: 'boot',
      mode: boot.mode,
      incarnation: restore ? 2 : 1,
      etcdVersion: defaultVersion,
      etcdArguments: this.argumentsOf(member, boot),
      certificates,
      ...(restore && { restore }),
    });
  }

  argumentsOf(member: Member, { mode, peers }: Boot = { mode: 'existing', peers: [member] }): string[] {
    return renderEtcdArguments({
      version: defaultVersion,
      memberName: member.name,
      ip: member.ip,
      token: tokenOf(peers),
      initialCluster: peerUrlsOf(peers),
      initialClusterState: mode === 'new' ? 'new' : 'existing',
      spec: { quotaMiB },
    });
  }

  async kill(member: Member): Promise<void> {
    this.#ecs.end(this.#find(member).task, 'killed');
    await this.sleep(0);
  }

  restart(member: Member): Promise<void> {
    return this.nannies.restartNanny(this.#find(member));
  }

  async write(member: Member): Promise<boolean> {
    const { raft, disk } = this.#find(member);
    return raft!.write(disk!, ++this.#written);
  }

  async fill(member: Member): Promise<void> {
    const { raft, boot } = this.#find(member);
    raft!.fill(boot!.quotaBytes, true);
  }

  async damage(member: Member): Promise<void> {
    this.nannies.damage(this.#find(member));
  }

  damageLog(member: Member): void {
    this.#find(member).disk!.isLogDamaged = true;
  }

  async isIntact(member: Member): Promise<boolean> {
    return this.#find(member).disk!.damage === 0;
  }

  async work(source: Saved | Member, outputKey?: string): Promise<WorkProgress> {
    const { name } = await this.launch('key' in source ? {} : { snapshotId: source.name });
    const order = workOrder(this.bucket, defaultVersion, source, outputKey);
    this.#answers.set(name, { answer: 'work', order, certificates });
    await this.sleep(5_000);
    return this.#reports.get(name)!;
  }

  async close(): Promise<void> {}

  #find({ name }: Pick<Member, 'name'>): SimMember {
    return this.nannies.members.get(name)!;
  }
}
