import { afterAll, beforeAll, expect, test } from 'vitest';
import { trialAnswerSchema } from '../../contracts/wire/admin.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { admin } from '../node-image/src/support/admin-client.ts';
import { NannyCluster } from '../node-image/src/support/nanny-cluster.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { Writer } from '../node-image/src/support/writer.ts';

const pki = createPki({ clock: { now: () => new Date() } });
const [version] = await etcdVersionsAtHand();

let cluster: NannyCluster;
let ips: string[];

beforeAll(async () => {
  cluster = await NannyCluster.start(version!);
  cluster.controlPlane.next = await pki.createAuthority('acme');
  ips = Object.values(cluster.members);
  await Promise.all(Object.keys(cluster.members).map((name) => cluster.ready(name)));
});
afterAll(() => cluster.stop());

/** Lets a follower try whether its clients trust the next CA, while a client writes that trusts `caBundle`. */
async function trial(caBundle: string): Promise<{ refused: string[]; writer: Writer }> {
  const client = await cluster.controlPlane.tenantClient('alice');
  const writer = new Writer({ ...client, ca: caBundle }, ips);
  const leader = await cluster.leader();
  const [name, ip] = Object.entries(cluster.members).find(([other]) => other !== leader)!;
  const before = await cluster.ready(name);
  const body = { issuer: pki.fingerprint(cluster.controlPlane.next!.certificate), seconds: 6 };
  const answer = await admin(cluster.tls, ip, '/v1/try-authority', { fence: 1, body });
  expect(answer).toMatchObject({ status: 200 });
  const after = await cluster.ready(name);
  // Only the etcd process has changed.
  expect([after.certificates, after.etcd.restarts]).toEqual([before.certificates, before.etcd.restarts]);
  expect(after.etcd.pid).not.toBe(before.etcd.pid);
  await writer.stop();
  return { refused: trialAnswerSchema.parse(answer.body).refused, writer };
}

test('a client that trusts the next CA is not reported', async () => {
  const { ca, next } = cluster.controlPlane;
  const { refused, writer } = await trial(ca.certificate + next!.certificate);
  expect([refused, writer.errors]).toEqual([[], []]);
});

test('a client that trusts only the old CA is reported, and keeps writing', async () => {
  const { refused, writer } = await trial(cluster.controlPlane.ca.certificate);
  expect([refused, writer.errors]).toEqual([['127.0.0.1'], []]);
  // One of the three members refuses the client for six seconds, and the client waits a second before it tries another.
  expect(writer.written).toBeGreaterThan(10);
});
