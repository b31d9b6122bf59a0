import { ports } from '../../contracts/etcd/addresses.ts';
import { blockRange } from '../../lib/ipv4.ts';
import type { Direction, Party } from './actions.ts';

export interface Partition {
  /** Address blocks of the tasks that are cut off: `127.20.0.4/32` for a member, subnets for a zone. */
  readonly side: readonly string[];
  readonly from: readonly Party[];
  /** Address blocks that count as peers. */
  readonly peers: readonly string[];
  readonly direction: Direction;
  readonly lossPercent: number;
  /** @default all ports */
  readonly port?: number | undefined;
}

export interface CloudNetwork {
  /** Address blocks of all subnets of the local cloud. */
  readonly subnets: readonly string[];
  /** The port of 127.0.0.1 on which tasks reach the control plane and the AWS APIs. */
  readonly endpointPort: number;
}

const forward = 'ip saddr . tcp sport . ip daddr . tcp dport';
const backward = 'ip daddr . tcp dport . ip saddr . tcp sport';

/**
 * The nftables table of one partition (nft(8)).
 *
 * The output chain recognizes a connection by the group id of the socket that opened it (task-gid.ts) and by its
 * destination, which is always an address of the local cloud. It records the connection in a set. The input chain drops
 * the packets of recorded connections in both directions. The group id alone would not be enough: replies come from
 * another socket, and a closed socket that still retransmits has no owner. Connection tracking is avoided because it
 * would apply to all traffic of the machine. Dropping on input keeps the loss invisible to the sender's TCP.
 */
export function partitionTable(name: string, partition: Partition, network: CloudNetwork): string {
  const { lossPercent, port } = partition;
  const only = port === undefined ? '' : ` tcp dport ${port}`;
  // `nft list ruleset` shows how many packets were matched and dropped.
  const drop =
    lossPercent < 100 ? `counter numgen random mod 100 < ${lossPercent} counter drop` : 'counter drop';
  return [
    `table ip ${name} {`,
    '  set connections {',
    '    type ipv4_addr . inet_service . ipv4_addr . inet_service',
    '    flags dynamic, timeout; timeout 10m; size 65535',
    '  }',
    '  chain select {',
    '    type filter hook output priority filter; policy accept',
    // Another program may reuse the source port of a recorded connection.
    `    oif lo tcp flags & (syn | ack) == syn delete @connections { ${forward} }`,
    ...selectors(partition, network).map(
      (each) => `    oif lo ${each}${only} update @connections { ${forward} }`,
    ),
    '  }',
    '  chain lose {',
    '    type filter hook input priority filter; policy accept',
    ...[forward, backward].map((connection) => `    iif lo ${connection} @connections ${drop}`),
    '  }',
    '}',
    '',
  ].join('\n');
}

function selectors({ side, from, peers, direction }: Partition, network: CloudNetwork): string[] {
  const anyPort = `tcp dport ${setOf(Object.values(ports))}`;
  const notByTask = `meta skgid != ${gids(network.subnets)}`;
  const byParty: Record<Party, { readonly in: string; readonly out?: string }> = {
    peers: {
      in: `meta skgid ${gids(peers)} meta skgid != ${gids(side)} ip daddr ${setOf(side)} ${anyPort}`,
      out: `meta skgid ${gids(side)} ip daddr ${setOf(peers)} ip daddr != ${setOf(side)} ${anyPort}`,
    },
    // Functions call only the nanny's admin API. Clients use only the client and metrics ports.
    'control-plane': {
      in: `${notByTask} ip daddr ${setOf(side)} tcp dport ${ports.admin}`,
      out: `meta skgid ${gids(side)} ip daddr 127.0.0.1 tcp dport ${network.endpointPort}`,
    },
    clients: {
      in: `${notByTask} ip daddr ${setOf(side)} tcp dport ${setOf([ports.http, ports.client, ports.metrics])}`,
    },
  };
  const directions = direction === 'both' ? (['in', 'out'] as const) : [direction];
  return from.flatMap((party) => directions.flatMap((each) => byParty[party][each] ?? []));
}

const setOf = (elements: readonly (string | number)[]): string => `{ ${elements.join(', ')} }`;

/** A task's group id is its address as a number, so an address block is a range of group ids. */
const gids = (blocks: readonly string[]): string =>
  setOf(blocks.map(blockRange).map(({ first, last }) => (first === last ? first : `${first}-${last}`)));
