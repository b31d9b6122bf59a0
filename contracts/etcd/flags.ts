import { defaultEtcdSettings, type EtcdSettings, memberFields } from '../spec/member-settings.ts';
import { clientUrl, peerUrl, ports } from './addresses.ts';
import { raftLogLimits } from './memory.ts';

export interface EtcdFlagsInput {
  /** Exact version of the binary: flags are rendered for its minor. */
  readonly version: string;
  readonly memberName: string;
  readonly ip: string;
  readonly token: string;
  /** Member name → peer URL. */
  readonly initialCluster: Readonly<Record<string, string>>;
  /**
   * `new` only for the coordinated first boot. etcd ignores it when the disk holds data; `existing` makes sure that
   * an empty disk cannot found a cluster.
   */
  readonly initialClusterState: 'new' | 'existing';
  /** An omitted field has its default. */
  readonly spec: Partial<EtcdSettings>;
}

/** TLS 1.2 suites with forward secrecy and AEAD only; TLS 1.3 has no others. Names as Go knows them. */
const cipherSuites = [
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256',
];

/**
 * Half of etcd's default election timeout, because followers notice a lost leader after one to two of them (reasons and
 * trade-offs: decisions/0131).
 */
export const electionFlags = ['--heartbeat-interval=100', '--election-timeout=500'];

/**
 * Progress notifications let watch caches (Kubernetes) tell an idle watch from a stuck one. etcd's default is 10 min.
 */
const watchProgressInterval = '5s';

/**
 * A token expires after this long without use, by default after five minutes, and the Go client's new watches then
 * keep failing (etcd#12385). It is not longer, because members hold every token for this time (decisions/0180).
 */
const tokenTtlSeconds = 25 * 3600;

/**
 * The whole command line of etcd, without the program. `{{data}}` and `{{pki}}` are filled in by the nanny.
 * A flag that a minor does not know makes etcd exit at once, so nothing is rendered "just in case".
 */
export function renderEtcdArguments(input: EtcdFlagsInput): string[] {
  const { ip, version } = input;
  const spec = { ...defaultEtcdSettings, ...input.spec };
  const initialCluster = initialClusterFlag(input.initialCluster);
  return [
    `--name=${input.memberName}`,
    '--data-dir={{data}}',
    `--listen-peer-urls=${peerUrl(ip)}`,
    `--initial-advertise-peer-urls=${peerUrl(ip)}`,
    `--listen-client-urls=${clientUrl(ip)}`,
    `--advertise-client-urls=${clientUrl(ip)}`,
    // With HTTP on the same TLS port, gRPC goes through Go's HTTP server instead of its own (embed/serve.go).
    ...(spec.grpc === 'native' ? [`--listen-client-http-urls=https://${ip}:${ports.http}`] : []),
    // A member that was restarted without a quorum does not open its client port, so its nanny uses this port.
    `--listen-metrics-urls=https://${ip}:${ports.metrics}`,
    // Adds the latency histogram of requests, grpc_server_handling_seconds (etcdmain/help.go).
    '--metrics=extensive',
    `--initial-cluster=${initialCluster}`,
    `--initial-cluster-state=${input.initialClusterState}`,
    `--initial-cluster-token=${input.token}`,
    '--client-cert-auth',
    '--trusted-ca-file={{pki}}/ca.pem',
    '--cert-file={{pki}}/server.pem',
    '--key-file={{pki}}/server-key.pem',
    '--peer-client-cert-auth',
    '--peer-trusted-ca-file={{pki}}/ca.pem',
    '--peer-cert-file={{pki}}/peer.pem',
    '--peer-key-file={{pki}}/peer-key.pem',
    '--peer-cert-allowed-cn=etcd-peer',
    '--tls-min-version=TLS1.2',
    `--cipher-suites=${cipherSuites.join(',')}`,
    ...flagsOfFields(spec, version),
    ...electionFlags,
    '--pre-vote=true',
    '--strict-reconfig-check=true',
    '--enable-grpc-gateway=true',
    `--auth-token-ttl=${tokenTtlSeconds}`,
    '--logger=zap',
    '--log-outputs=stderr',
    '--log-level=info',
    ...flagsOfMinor(spec, version),
  ];
}

/** Members are sorted, so that the same cluster always gives the same text. */
export const initialClusterFlag = (initialCluster: Readonly<Record<string, string>>): string =>
  Object.entries(initialCluster)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, url]) => `${name}=${url}`)
    .join(',');

function minorOf(version: string): number {
  const [major, minor] = version.split('.').map(Number) as [number, number];
  if (major !== 3 || minor < 5) throw new RangeError(`etcd ${version} is not supported: 3.5 is the oldest`);
  return minor;
}

/** The flags that the fields of the spec declare. */
const flagsOfFields = (spec: EtcdSettings, version: string): string[] =>
  memberFields.flatMap(
    ([name, { etcdFlags }]) =>
      etcdFlags?.(spec[name as keyof EtcdSettings] as never, { minor: minorOf(version) }) ?? [],
  );

/**
 * 3.5 knows only the experimental names, 3.6 both, 3.7 only the new ones. With lease checkpoints, the leader replicates
 * the remaining TTL every five minutes, so a new leader does not start the TTL again. From 3.6 on, checkpoints are
 * always written to disk (`shouldPersistCheckpoints` in server/lease/lessor.go). During a defragmentation, etcd's
 * gRPC health service answers NOT_SERVING, so clients that check it use other members (api/v3rpc/health.go).
 */
function flagsOfMinor(spec: EtcdSettings, version: string): string[] {
  const { snapshotCount, catchUpEntries } = raftLogLimits(spec, version);
  return minorOf(version) === 5
    ? [
        `--snapshot-count=${snapshotCount}`,
        `--experimental-snapshot-catchup-entries=${catchUpEntries}`,
        '--experimental-stop-grpc-service-on-defrag=true',
        '--experimental-initial-corrupt-check=true',
        '--experimental-enable-lease-checkpoint=true',
        '--experimental-enable-lease-checkpoint-persist=true',
        `--experimental-watch-progress-notify-interval=${watchProgressInterval}`,
      ]
    : [
        `--snapshot-count=${snapshotCount}`,
        `--snapshot-catchup-entries=${catchUpEntries}`,
        '--feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true,StopGRPCServiceOnDefrag=true',
        `--watch-progress-notify-interval=${watchProgressInterval}`,
      ];
}
