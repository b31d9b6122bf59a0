import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import type { EtcdStatus, MemberSeen } from '../../../../contracts/wire/admin.ts';
import { createPki } from '../../../../lambdas/adapters/pki/x509-pki.ts';
import { membersAtPeerPort } from '../../../../node-image/src/etcd/peer-port.ts';
import { goAlone } from '../../../../node-image/src/member/alone.ts';
import type { Observation } from '../../../../node-image/src/observe/observer.ts';
import { createLeafKeys } from '../../../../node-image/src/pki/csr.ts';
import type { EtcdCommand } from '../../../../node-image/src/process/command.ts';

const ownUrl = 'https://10.0.0.1:2379';
const entry = (etcdId: string, clientUrls: string[] = []): MemberSeen => ({
  etcdId,
  name: '',
  peerUrls: [],
  clientUrls,
  isLearner: false,
  reachable: false,
});
const self = entry('a1', [ownUrl]);
const silent = (...members: MemberSeen[]): Observation => ({
  alarms: [],
  view: { clusterId: 'c1', linearizable: false, members },
});

async function told(forget: string[], seen: Observation): Promise<EtcdCommand[]> {
  const started: EtcdCommand[] = [];
  const supervisor = {
    command: { program: 'etcd', arguments: ['--name=m1'] },
    swap: async (command: EtcdCommand) => void started.push(command),
  };
  const log = { info() {}, warn() {}, error() {} };
  await goAlone({ forget }, { observe: async () => seen, ownUrl, supervisor, graceMs: 1, log });
  return started;
}

test('etcd gets --force-new-cluster for its next start only', async () => {
  expect(await told(['f1', 'f2'], silent(self, entry('f2'), entry('f1')))).toEqual([
    { program: 'etcd', arguments: ['--name=m1'], once: ['--force-new-cluster'] },
  ]);
});

test('a repeated order does nothing when the member is alone already', async () => {
  expect(await told(['f1'], silent(self))).toEqual([]);
});

test.each([
  ['etcd lists other members than the caller knows', silent(self, entry('f1'), entry('b1')), 'other-members'],
  [
    'the cluster has a leader',
    { ...silent(self, entry('f1')), self: { leader: 'a1' } as EtcdStatus },
    'has-leader',
  ],
  ['etcd does not answer with its member list', { alarms: [] }, 'etcd-down'],
])('etcd forgets no member when %s', async (_name, seen, code) => {
  await expect(told(['f1'], seen)).rejects.toMatchObject({ code });
});

test('ids of 64 bits stay exact in the member list of the peer port', async () => {
  const pki = createPki({ clock: { now: () => new Date() } });
  const ca = await pki.createAuthority('acme');
  const { keys, csrs } = createLeafKeys('maaaaaaa1');
  const identity = { tenantId: 'acme', memberName: 'maaaaaaa1', ip: '127.0.0.1', dnsName: 'acme.internal' };
  const issued = await pki.signMemberLeaves(ca, identity, csrs, ca.certificate);
  const tls = { ca: ca.certificate, cert: issued.peer, key: keys.peer };
  const server = createServer(
    { ...tls, requestCert: true, rejectUnauthorized: true },
    (_request, response) => {
      response.setHeader('X-Etcd-Cluster-ID', 'cdf818194e3a8c32');
      response.end(
        '[{"id":10276657743932975437,"peerURLs":["https://10.0.0.1:2380"],"name":"m\\"id\\":1","clientURLs":["https://10.0.0.1:2379"]},' +
          '{"id":1,"peerURLs":["https://10.9.9.9:2380"],"isLearner":true}]',
      );
    },
  );
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  try {
    const { port } = server.address() as AddressInfo;
    expect(await membersAtPeerPort(`https://127.0.0.1:${port}`, tls, 2_000)).toEqual({
      clusterId: 'cdf818194e3a8c32',
      members: [
        {
          id: '8e9e05c52164694d',
          name: 'm"id":1',
          peerUrls: ['https://10.0.0.1:2380'],
          clientUrls: ['https://10.0.0.1:2379'],
          isLearner: false,
        },
        { id: '1', name: '', peerUrls: ['https://10.9.9.9:2380'], clientUrls: [], isLearner: true },
      ],
    });
  } finally {
    server.close();
  }
});
