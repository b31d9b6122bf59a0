import { ports } from '../../../contracts/etcd/addresses.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import type { EtcdStatus, MemberSeen, NannyStatus } from '../../../contracts/wire/admin.ts';
import { alarmsOf } from '../etcd/alarms.ts';
import { EtcdClient, type MemberList } from '../etcd/client.ts';
import type { EtcdMember } from '../etcd/messages.ts';
import { isPeerPortOpen, membersAtPeerPort } from '../etcd/peer-port.ts';
import { type Identity, tlsOf } from '../pki/store.ts';

export type ClusterView = NonNullable<NannyStatus['view']>;

export interface Observation {
  readonly self?: EtcdStatus;
  readonly downgrade?: NonNullable<NannyStatus['downgrade']>;
  readonly alarms: NannyStatus['alarms'];
  readonly view?: ClusterView;
}

const statusTimeoutMs = 1_000;
const listTimeoutMs = 1_000;
const noLeader = '0';
/** An etcd that starts normally answers clients sooner than this. */
const silentMs = 3_000;
const memberPeerUrl = new RegExp(`^https://[\\d.]+:${ports.peer}$`);

/** Observes the local member and, through their client URLs, all other members. */
export class Observer {
  readonly #ownUrl: string;
  readonly #localUrl: () => string;
  readonly #peerUrl: string;
  readonly #identity: () => Identity;
  readonly #clients = new Map<string, EtcdClient>();
  /** The certificates with which `#clients` were created. */
  #clientsOf: Identity | undefined;
  /** The last view of the cluster, and when it was observed. */
  #view: { view: ClusterView; at: number } | undefined;
  /** Since when this member's etcd has not answered clients. */
  #silentSince: number | undefined;

  /** @param localUrl where this member's etcd listens now, which is not `ownUrl` while it is out of service */
  constructor(ownUrl: string, peerUrl: string, identity: () => Identity, localUrl: () => string) {
    this.#localUrl = localUrl;
    this.#ownUrl = ownUrl;
    this.#peerUrl = peerUrl;
    this.#identity = identity;
  }

  /** The client for a member. It is recreated after the certificates are renewed. */
  client(url: string = this.#localUrl()): EtcdClient {
    const identity = this.#identity();
    if (this.#clientsOf !== identity) {
      this.close();
      this.#clientsOf = identity;
    }
    const client = this.#clients.get(url) ?? new EtcdClient(url, tlsOf(identity, 'client'));
    this.#clients.set(url, client);
    return client;
  }

  /** @param viewMaxAgeMs the maximum age of the view of the other members; the local status is always read again */
  async observe(nowMs: () => number, viewMaxAgeMs: number): Promise<Observation> {
    // A silent etcd is also asked on its peer port, concurrently: one timeout after the other would exceed the 2 s that
    // the control plane waits for a status, and a hung etcd would look like an unreachable nanny.
    const isSilent = this.#silentSince !== undefined && nowMs() - this.#silentSince >= silentMs;
    const peerPortView = isSilent ? this.#viewFromPeerPort().catch(() => undefined) : undefined;
    let answer: Awaited<ReturnType<EtcdClient['statusAndDowngrade']>>;
    try {
      answer = await this.client().statusAndDowngrade(statusTimeoutMs);
    } catch {
      this.#view = undefined;
      this.#silentSince ??= nowMs();
      const view = await peerPortView;
      return { alarms: [], ...(view && { view }) };
    }
    this.#silentSince = undefined;
    const { status: self, downgrade } = answer;
    const own = { self, alarms: alarmsOf(self.errors), ...(downgrade && { downgrade }) };
    const cached = this.#view;
    if (cached && nowMs() - cached.at < viewMaxAgeMs) return { ...own, view: withSelf(cached.view, self) };
    const at = nowMs();
    const view = await this.#observeCluster(self).catch(() => undefined);
    this.#view = view && { view, at };
    return { ...own, ...(view && { view }) };
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  /**
   * The view of an etcd that was started without a quorum and accepts no clients until it has one. Its member list may
   * show the cause, for example members that a client has added and that never start.
   */
  async #viewFromPeerPort(): Promise<ClusterView> {
    const tls = tlsOf(this.#identity(), 'peer');
    const { clusterId, members } = await membersAtPeerPort(this.#peerUrl, tls, listTimeoutMs);
    const seen = members.map((member) =>
      member.clientUrls.includes(this.#ownUrl)
        ? { ...notProbed(member), reachable: true }
        : this.#observeMember(member),
    );
    return { clusterId, linearizable: false, members: await Promise.all(seen) };
  }

  async #observeCluster(self: EtcdStatus): Promise<ClusterView> {
    const { list, linearizable } = await this.#list(self);
    const members = await Promise.all(list.members.map((member) => this.#observeMember(member, self)));
    this.#closeClientsExcept(list.members.flatMap((member) => member.clientUrls));
    return { clusterId: list.clusterId, linearizable, members };
  }

  async #list(self: EtcdStatus): Promise<{ list: MemberList; linearizable: boolean }> {
    const client = this.client();
    // A learner refuses linearizable lists, and without a leader the answer would only be a time-out.
    if (self.leader !== noLeader && !self.isLearner) {
      try {
        return { list: await client.members(true, listTimeoutMs), linearizable: true };
      } catch {
        // Fall back to the member's local list, which is marked as not linearizable.
      }
    }
    return { list: await client.members(false, listTimeoutMs), linearizable: false };
  }

  async #observeMember(member: EtcdMember, self?: EtcdStatus): Promise<MemberSeen> {
    const [seen, peerPort] = await Promise.all([this.#askForStatus(member, self), probeLearner(member)]);
    return { ...seen, ...peerPort };
  }

  async #askForStatus(member: EtcdMember, self?: EtcdStatus): Promise<MemberSeen> {
    const seen = notProbed(member);
    if (self !== undefined && member.id === self.etcdId) return { ...seen, reachable: true, status: self };
    const url = member.clientUrls[0];
    if (url === undefined) return { ...seen, problem: 'has not started yet' };
    const startedAt = performance.now();
    try {
      const status = await this.client(url).status(statusTimeoutMs);
      return { ...seen, reachable: true, roundTripMs: Math.round(performance.now() - startedAt), status };
    } catch (error) {
      return { ...seen, problem: messageOf(error) };
    }
  }

  #closeClientsExcept(urls: readonly string[]): void {
    for (const [url, client] of this.#clients) {
      if (url === this.#localUrl() || urls.includes(url)) continue;
      client.close();
      this.#clients.delete(url);
    }
  }
}

/**
 * Checks whether a learner's peer port is open. A client can add a learner with any URL, so only a URL that has the form
 * of our members' is probed.
 */
async function probeLearner({
  isLearner,
  peerUrls,
}: EtcdMember): Promise<Pick<MemberSeen, 'isPeerPortOpen'>> {
  const url = peerUrls.find((each) => memberPeerUrl.test(each));
  if (!isLearner || url === undefined) return {};
  const isOpen = await isPeerPortOpen(url, statusTimeoutMs);
  return isOpen === undefined ? {} : { isPeerPortOpen: isOpen };
}

export function notProbed(member: EtcdMember): MemberSeen {
  return {
    etcdId: member.id,
    name: member.name,
    peerUrls: member.peerUrls,
    clientUrls: member.clientUrls,
    isLearner: member.isLearner,
    reachable: false,
  };
}

function withSelf(view: ClusterView, self: EtcdStatus): ClusterView {
  const members = view.members.map((member) =>
    member.etcdId === self.etcdId ? { ...member, reachable: true, status: self } : member,
  );
  return { ...view, members };
}
