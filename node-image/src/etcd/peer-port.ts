import { once } from 'node:events';
import { Agent } from 'node:https';
import { connect } from 'node:net';
import * as z from 'zod';
import { httpCall } from '../lib/http.ts';
import type { MemberList } from './client.ts';
import type { ClientTls } from './grpc.ts';

const pathOfMembers = '/members';
const clusterHeader = 'x-etcd-cluster-id';

const membersSchema = z.array(
  z.object({
    id: z.string(),
    peerURLs: z.array(z.string()),
    name: z.string().default(''),
    clientURLs: z.array(z.string()).default([]),
    isLearner: z.boolean().default(false),
  }),
);

/**
 * The member list as this member knows it, from its peer port. An etcd that was started without a quorum does not open
 * its client port, but still answers here (`peerMembersHandler` in etcd's server/etcdserver/api/etcdhttp/peer.go, the
 * same in 3.5, 3.6 and 3.7). The port speaks HTTP/1.1 and accepts only peer certificates.
 */
export async function membersAtPeerPort(
  peerUrl: string,
  tls: ClientTls,
  timeoutMs: number,
): Promise<MemberList> {
  const agent = new Agent(tls);
  try {
    const url = new URL(pathOfMembers, peerUrl);
    const { status, headers, body } = await httpCall(url, { method: 'GET', timeoutMs, agent });
    if (status !== 200) throw new Error(`${url} answered ${status}`);
    // Ids have 64 bits, so they would lose precision as JSON numbers.
    const text = body.replace(/"id":(\d+)/g, '"id":"$1"');
    const members = membersSchema.parse(JSON.parse(text)).map(({ id, peerURLs, clientURLs, ...rest }) => ({
      ...rest,
      id: BigInt(id).toString(16),
      peerUrls: peerURLs,
      clientUrls: clientURLs,
    }));
    return { clusterId: String(headers[clusterHeader] ?? '0'), members };
  } finally {
    agent.destroy();
  }
}

/**
 * Whether the port accepts a connection. The kernel does that, so the answer does not depend on how busy etcd is.
 * @returns undefined if the host refuses the connection: the link works, but etcd does not listen yet (connect(2))
 */
export async function isPeerPortOpen(peerUrl: string, timeoutMs: number): Promise<boolean | undefined> {
  const { hostname, port } = new URL(peerUrl);
  const socket = connect(Number(port), hostname);
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(timeoutMs) });
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED' ? undefined : false;
  } finally {
    socket.destroy();
  }
}
