import { type AlarmName, alarmActions, alarmNameOf, alarmTypes } from '../../contracts/etcd/alarms.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import type { EtcdStatus } from '../../contracts/wire/admin.ts';
import { differenceOf } from '../../lambdas/features/migration/fingerprint.ts';
import type { Fingerprint } from '../../lambdas/features/migration/state.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import { summarizeLeases } from '../../node-image/src/etcd/lease-summary.ts';
import { CliError } from '../errors.ts';
import { type Access, urlOf } from './access.ts';
import { explained, hashTimeoutMs, SourceMember } from './source-member.ts';

/** An advertised URL may be unreachable from this machine, which is not worth a long wait. */
const advertisedTimeoutMs = 3_000;

export interface Reached {
  readonly member: SourceMember;
  readonly status: EtcdStatus;
}

/** The cluster that is migrated. */
export class Source {
  readonly access: Access;
  /** The voters that answer, each once. The first one is copied. */
  readonly reached: readonly Reached[];
  /** Names of the voters that do not answer. */
  readonly unreached: readonly string[];
  /** No URL is a member's own, so there is a proxy or a load balancer in between. */
  readonly isProxied: boolean;

  private constructor(access: Access, reached: Reached[], unreached: string[], isProxied: boolean) {
    this.access = access;
    this.reached = reached;
    this.unreached = unreached;
    this.isProxied = isProxied;
  }

  /**
   * Connects to the endpoints, and like `etcdctl --cluster` to the URLs that the members advertise. Those are preferred,
   * because a load balancer that checks /readyz drops every member of a fenced cluster.
   * @param clusterId of the source of a migration that has begun
   * @throws CliError
   */
  static async connect(access: Access, clusterId?: string): Promise<Source> {
    const tried = await Promise.allSettled(access.endpoints.map((url) => reach(url, access)));
    const given = tried.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    const first = given.find(({ status }) => !status.isLearner);
    if (first === undefined) {
      const failed = tried.find((each) => each.status === 'rejected');
      throw failed
        ? explained(failed.reason)
        : refusal('The endpoint is a learner. Specify a voting member.');
    }
    const id = clusterId ?? first.status.clusterId;
    const other = given.find(({ status }) => status.clusterId !== id);
    if (other !== undefined) {
      const whose = clusterId === undefined ? `${first.member.url} to` : 'the source of this migration is';
      throw refusal(
        `${other.member.url} belongs to cluster ${other.status.clusterId}, but ${whose} cluster ${id}. Check --endpoints and ETCDCTL_ENDPOINTS.`,
      );
    }
    const voters = (await first.member.call('memberList', {})).members.filter(({ isLearner }) => !isLearner);
    const isSecure = first.member.url.startsWith('https:');
    // Credentials that were given for TLS are never sent in plain text.
    const urls = voters
      .flatMap(({ clientUrls }) => clientUrls.filter((url) => (isSecure ? /^https:/ : /^https?:/).test(url)))
      .map((url) => urlOf(url, isSecure));
    const advertised = await Promise.all(
      urls.map(
        (url) =>
          given.find(({ member }) => member.url === url) ??
          reach(url, access, advertisedTimeoutMs).catch(() => undefined),
      ),
    );
    const own = advertised.filter((each): each is Reached => each?.status.clusterId === id);
    const found = voters.map((voter) => [...own, ...given].find(({ status }) => status.etcdId === voter.id));
    const reached = found.filter((each) => each !== undefined);
    for (const each of [...advertised, ...given]) if (each && !reached.includes(each)) each.member.close();
    const unreached = voters.filter((_, index) => !found[index]).map(({ name, id }) => name || id);
    return new Source(access, reached, unreached, own.length === 0);
  }

  get main(): SourceMember {
    return this.reached[0]!.member;
  }

  get clusterId(): string {
    return this.reached[0]!.status.clusterId;
  }

  /** Of its oldest member. */
  get version(): string {
    return this.reached.map(({ status }) => status.version.replace(/[-+].*/, '')).sort(compareVersions)[0]!;
  }

  /** The one line that makes a fenced source accept writes again. */
  get liftCommand(): string {
    return `${this.access.etcdctl} alarm disarm`;
  }

  /** The request goes through Raft, so the member has applied all earlier writes when it answers. */
  async alarms(member = this.main): Promise<{ memberId: string; alarm: AlarmName }[]> {
    const { alarms } = await member.call('alarm', { action: alarmActions.get });
    return alarms.map(({ memberId, alarm }) => ({ memberId, alarm: alarmNameOf(alarm) }));
  }

  /**
   * Under the alarm CORRUPT etcd refuses puts, deletions, compactions, and grants and revocations of leases, so its
   * revision stands still (`applierV3Corrupt`). Reads, watches and renewals of leases continue.
   */
  async fence(memberId: string): Promise<void> {
    await this.main.call('alarm', { action: alarmActions.activate, memberId, alarm: alarmTypes.CORRUPT });
  }

  /** Lifts the fence through any member, and confirms that it is gone. @throws EtcdError */
  async lift(memberId: string): Promise<void> {
    let problem: unknown;
    for (const { member } of [...this.reached, ...this.reached]) {
      try {
        await member.call('alarm', { action: alarmActions.deactivate, memberId, alarm: alarmTypes.CORRUPT });
        if ((await this.alarms(member)).every((alarm) => alarm.memberId !== memberId)) return;
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        problem = error;
      }
    }
    throw problem ?? new Error('the alarm is still raised');
  }

  /** etcd 3.4 does not report its auth revision. A hash of its whole database also changes with a password. */
  async databaseHash(): Promise<number | undefined> {
    return this.#hasAuthStatus ? undefined : (await this.main.call('hash', {}, hashTimeoutMs)).hash;
  }

  /** How the source differs from its copy, as the end of a sentence. Users can change despite the fence. */
  async changeSince(
    expected: Fingerprint,
    member = this.main,
    timeoutMs?: number,
  ): Promise<string | undefined> {
    const { revision } = await member.status(timeoutMs);
    // A member that is behind has taken no other write.
    if (revision > expected.revision) return differenceOf({ ...expected, revision }, expected);
    if (!this.#hasAuthStatus) return undefined;
    const { authRevision } = await member.call('authStatus', {}, timeoutMs);
    return differenceOf({ ...expected, authRevision: Number(authRevision) }, expected);
  }

  /** Why the copy must not serve; undefined if the source is still fenced and has exactly the state of the copy. */
  async whyNotAsCopied(fence: string, expected: Fingerprint): Promise<string | undefined> {
    if ((await this.alarms()).every(({ memberId }) => memberId !== fence))
      return 'the fence was lifted by something else, such as "etcdctl alarm disarm"';
    const ids = (await this.main.call('leaseList', {})).leases.map(({ id }) => id);
    const change =
      (await this.changeSince(expected)) ??
      differenceOf({ ...expected, leases: summarizeLeases(ids) }, expected);
    return change && `the source ${change}`;
  }

  close(): void {
    for (const { member } of this.reached) member.close();
  }

  get #hasAuthStatus(): boolean {
    return compareVersions(this.version, '3.5.0') >= 0;
  }
}

export const refusal = (message: string): CliError => new CliError(message, { code: 'source-unfit' });

async function reach(url: string, access: Access, timeoutMs?: number): Promise<Reached> {
  const member = new SourceMember(url, access);
  try {
    return { member, status: await member.status(timeoutMs) };
  } catch (error) {
    member.close();
    throw error;
  }
}
