import { expect, test } from 'vitest';
import { renderEtcdArguments } from '../../contracts/etcd/flags.ts';
import { goMemoryLimitMiB } from '../../contracts/etcd/memory.ts';
import { settingsOf } from '../../contracts/spec/member-settings.ts';
import { sizeClasses, sizesInOrder } from '../../contracts/spec/spec.ts';
import { defaultSpec } from '../fakes/sim/tenants.ts';

const input = {
  version: '3.6.16',
  memberName: 'maaaaaaaa',
  ip: '10.0.0.1',
  token: 'token',
  initialCluster: { mbbbbbbbb: 'https://10.0.0.2:2380', maaaaaaaa: 'https://10.0.0.1:2380' },
  initialClusterState: 'new',
  spec: {
    size: 'small',
    quotaMiB: 2048,
    autoCompaction: { mode: 'periodic', retentionMinutes: 60 },
    maxRequestKiB: 1536,
    maxTxnOps: 128,
  },
} as const;

test('the command line of etcd changes only on purpose', () => {
  expect(renderEtcdArguments(input)).toMatchInlineSnapshot(`
    [
      "--name=maaaaaaaa",
      "--data-dir={{data}}",
      "--listen-peer-urls=https://10.0.0.1:2380",
      "--initial-advertise-peer-urls=https://10.0.0.1:2380",
      "--listen-client-urls=https://10.0.0.1:2379",
      "--advertise-client-urls=https://10.0.0.1:2379",
      "--listen-metrics-urls=https://10.0.0.1:2381",
      "--metrics=extensive",
      "--initial-cluster=maaaaaaaa=https://10.0.0.1:2380,mbbbbbbbb=https://10.0.0.2:2380",
      "--initial-cluster-state=new",
      "--initial-cluster-token=token",
      "--client-cert-auth",
      "--trusted-ca-file={{pki}}/ca.pem",
      "--cert-file={{pki}}/server.pem",
      "--key-file={{pki}}/server-key.pem",
      "--peer-client-cert-auth",
      "--peer-trusted-ca-file={{pki}}/ca.pem",
      "--peer-cert-file={{pki}}/peer.pem",
      "--peer-key-file={{pki}}/peer-key.pem",
      "--peer-cert-allowed-cn=etcd-peer",
      "--tls-min-version=TLS1.2",
      "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
      "--quota-backend-bytes=2147483648",
      "--auto-compaction-mode=periodic",
      "--auto-compaction-retention=60m",
      "--max-request-bytes=1572864",
      "--max-txn-ops=128",
      "--heartbeat-interval=100",
      "--election-timeout=500",
      "--pre-vote=true",
      "--strict-reconfig-check=true",
      "--enable-grpc-gateway=true",
      "--auth-token-ttl=90000",
      "--logger=zap",
      "--log-outputs=stderr",
      "--log-level=info",
      "--snapshot-count=298",
      "--snapshot-catchup-entries=198",
      "--feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true,StopGRPCServiceOnDefrag=true",
      "--watch-progress-notify-interval=5s",
    ]
  `);
});

test('each minor version of etcd gets only flags that it supports', () => {
  const of = (version: string) => renderEtcdArguments({ ...input, version }).join(' ');
  expect(of('3.5.35')).toContain('--experimental-initial-corrupt-check=true');
  expect(of('3.5.35')).not.toContain('--feature-gates');
  for (const version of ['3.6.16', '3.7.3']) {
    expect(of(version)).toContain('--feature-gates=InitialCorruptCheck=true');
    expect(of(version)).not.toContain('experimental');
  }
  expect(() => of('3.4.45')).toThrow('3.5 is the oldest');
});

test.each(['3.5.35', '3.6.16', '3.7.3'])('on etcd %s, a token outlasts a day without use', (version) => {
  const flag = renderEtcdArguments({ ...input, version }).find((each) =>
    each.startsWith('--auth-token-ttl='),
  );
  expect(Number(flag?.split('=')[1])).toBeGreaterThan(24 * 3600);
});

test.each(sizesInOrder)('a Raft log of the largest requests fits into the memory of the size %s', (size) => {
  expect(goMemoryLimitMiB(size)).toBeLessThan(sizeClasses[size].memory - 128);
  for (const version of ['3.5.35', '3.6.16', '3.7.3']) {
    const flags = renderEtcdArguments({ ...input, version, spec: { ...input.spec, size } }).join(' ');
    const count = (flag: string) => Number(new RegExp(`${flag}=(\\d+)`).exec(flags)![1]);
    const [onDisk, catchUp] = [count('snapshot-count'), count('snapshot-catchup-entries')];
    const held = version.startsWith('3.5') ? onDisk + catchUp : Math.max(onDisk, catchUp + 100);
    expect(held * 1.5).toBeLessThanOrEqual((2 / 3) * goMemoryLimitMiB(size));
  }
});

test('a higher request limit shortens the Raft log, and a member keeps the size that it was launched with', () => {
  const flags = (maxRequestKiB: number) => {
    const spec = { ...defaultSpec, size: 'xlarge' as const, maxRequestKiB };
    const made = { ...spec, size: 'small' as const, taskDefinition: 'arn' };
    return renderEtcdArguments({ ...input, spec: settingsOf(spec, made) });
  };
  expect(flags(1536)).toContain('--snapshot-count=298');
  expect(flags(3072)).toContain('--snapshot-count=149');
  expect(flags(10_240)).toContain('--snapshot-catchup-entries=16');
});

test('all members get the same initial cluster, whatever the order of the record', () => {
  const { maaaaaaaa, mbbbbbbbb } = input.initialCluster;
  const turned = { maaaaaaaa, mbbbbbbbb };
  expect(renderEtcdArguments({ ...input, initialCluster: turned })).toEqual(renderEtcdArguments(input));
});

test.each([
  [{ mode: 'off' }, ['--auto-compaction-retention=0']],
  [
    { mode: 'periodic', retentionMinutes: 5 },
    ['--auto-compaction-mode=periodic', '--auto-compaction-retention=5m'],
  ],
  [
    { mode: 'revision', retentionRevisions: 1000 },
    ['--auto-compaction-mode=revision', '--auto-compaction-retention=1000'],
  ],
] as const)('auto compaction %j', (autoCompaction, wanted) => {
  const rendered = renderEtcdArguments({ ...input, spec: { ...input.spec, autoCompaction } });
  expect(rendered.filter((each) => each.startsWith('--auto-compaction'))).toEqual(wanted);
});

test('members launched before the limits could be raised keep etcd’s defaults until they are replaced', () => {
  const spec = { ...defaultSpec, maxRequestKiB: 4096, maxTxnOps: 512 };
  const made = { ...spec, taskDefinition: 'arn' };
  expect(settingsOf(spec, made)).toMatchObject({ maxRequestKiB: 4096, maxTxnOps: 512 });
  const { maxRequestKiB: _, maxTxnOps: __, ...old } = made;
  expect(settingsOf(spec, old)).toMatchObject({ maxRequestKiB: 1536, maxTxnOps: 128 });
  expect(settingsOf(spec, undefined)).toMatchObject({ maxRequestKiB: 4096, maxTxnOps: 512 });
});
