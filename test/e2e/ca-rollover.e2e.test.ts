import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { certificatesIn } from '../../contracts/api/pki/bundle.ts';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { type Credentials, etcdctl, issueCredentials, type KeyPair } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { changeGrace } from './support/cloud/rotation.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { isHealthy } from './support/scenarios/operating.ts';

const tenantId = 'acme';
let cloud: TestCloud;
let before: TenantDocument;
let old: Credentials;
let load: Load;
beforeAll(async () => {
  cloud = await testCloud();
  before = await cloud.create(tenantId, { grpc: 'shared' });
  old = await issueCredentials(cloud, tenantId, 'old');
  load = await anotherLoad();
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await load?.stop().catch(() => {});
  await cloud?.dispose();
});

const read = () => cloud.tenant(tenantId);
const fingerprint = (pem: string): string => new X509Certificate(pem).fingerprint256;
const isBy = (certificate: string, ca: string): boolean =>
  new X509Certificate(certificate).verify(new X509Certificate(ca).publicKey);

/** The certificate that a member serves. Rejects if it refuses the client, which TLS 1.2 shows in the handshake. */
const dial = (url: string, { caBundle: ca, certificate: cert, privateKey: key }: KeyPair, port?: number) =>
  new Promise<DetailedPeerCertificate>((resolve, reject) => {
    const { hostname, port: own } = new URL(url);
    const socket = connect({
      host: hostname,
      port: port ?? Number(own),
      ca,
      cert,
      key,
      maxVersion: 'TLSv1.2',
    });
    socket.setTimeout(5_000, () => socket.destroy(new Error('no answer')));
    socket.once('error', reject);
    socket.once('secureConnect', () => {
      resolve(socket.getPeerCertificate(true));
      socket.destroy();
    });
  });

/** Checks that every member accepts this client. @returns SHA-256 of the CAs that signed the members' certificates */
const dialAll = async (pair: KeyPair): Promise<string[]> => {
  const served = await Promise.all((await read()).endpoints.map((url) => dial(url, pair)));
  return served.map(({ issuerCertificate }) => issuerCertificate.fingerprint256);
};

/** Members are restarted one after the other, which takes minutes on a busy machine. */
const patience = { deadlineMs: 400_000 };
const calm = async (): Promise<TenantDocument> =>
  until(
    'all is well and nothing is under way',
    async () => {
      const tenant = await read();
      const well = isHealthy(tenant);
      return tenant.phase === 'available' && tenant.operation === null && well && tenant;
    },
    patience,
  );

/** The same members and tasks, no write lost, none that failed twice. */
async function nothingWasLost(): Promise<void> {
  await expectNothingLost(load);
  const { members } = await read();
  expect(members.map(({ taskArn }) => taskArn)).toEqual(before.members.map(({ taskArn }) => taskArn));
}

/** Stops the previous load and deletes its keys before it starts another, because both write the same keys. */
async function anotherLoad(): Promise<Load> {
  await load?.stop();
  const ctl = await etcdctl(cloud, tenantId);
  expect(await ctl.run('del', '--prefix', 'load/')).toMatch(/^\d+$/);
  ctl.dispose();
  // Few writes are enough: the test looks at restarts, not at throughput.
  return await startLoad(cloud, tenantId, { perSecond: 50 });
}

/** The keys and values that the load has written, read with a new certificate. */
async function storedByLoad(): Promise<string> {
  const ctl = await etcdctl(cloud, tenantId);
  const stored = await ctl.run('get', '--prefix', 'load/', '--limit', '1000');
  ctl.dispose();
  expect(stored).toContain('load/');
  return stored;
}

/** A member's response over HTTP; undefined if it refuses the client, which etcd does after the handshake. */
const ask = (url: string, { caBundle: ca, certificate: cert, privateKey: key }: KeyPair) =>
  new Promise<number | undefined>((resolve) => {
    const options = { ca, cert, key, agent: false, timeout: 5_000 } as const;
    const request = https.request(`${url}/version`, options, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    request.once('timeout', () => request.destroy());
    request.once('error', () => resolve(undefined));
    request.end();
  });

test('a revoked certificate: no member accepts it, its open connections are closed, and other clients continue', async () => {
  const leaked = await issueCredentials(cloud, tenantId, 'leaked');
  const other = await issueCredentials(cloud, tenantId, 'leaked');
  const { endpoints } = await read();
  const answers = (pair: KeyPair) => Promise.all(endpoints.map((url) => ask(url, pair)));
  expect(await answers(leaked)).toEqual([200, 200, 200]);
  const { caBundle: ca, certificate: cert, privateKey: key } = leaked;
  const ended = endpoints.map(async (url) => {
    const session = http2.connect(url, { ca, cert, key });
    session.on('error', () => {});
    await once(session, 'connect');
    return { closed: once(session, 'close') };
  });
  const open = await Promise.all(ended);

  const startedAt = Date.now();
  const seconds = () => (Date.now() - startedAt) / 1_000;
  const { serialNumber } = new X509Certificate(cert);
  const command = cloud.cli('cert revoke', tenantId, serialNumber, '--reason', 'a test', '--wait');
  const [refusedAfter, endedAfter, { code, stdout }] = await Promise.all([
    until('every member to refuse the withdrawn certificate', async () =>
      (await answers(leaked)).every((answer) => !answer),
    ).then(seconds),
    Promise.all(open.map(({ closed }) => closed)).then(seconds),
    command,
  ]);
  console.log(
    `Withdrawn: refused by every member after ${refusedAfter.toFixed(1)} s, the last open connection ended after ${endedAfter.toFixed(1)} s.`,
  );
  expect([code, stdout]).toEqual([0, expect.stringContaining('rejects the revoked certificate')]);
  expect(await answers(leaked)).toEqual([undefined, undefined, undefined]);
  expect(await answers(other)).toEqual([200, 200, 200]);

  expect((await cloud.cli('cert revoke', tenantId, '--user', 'leaked', '--wait')).code).toBe(0);
  expect(await answers(other)).toEqual([undefined, undefined, undefined]);
  expect(await answers(old)).toEqual([200, 200, 200]);
  await calm();
  await load.goesOn();
  await nothingWasLost();
  load = await anotherLoad();
}, 600_000);

test('after a CA rotation, old certificates work until they expire, and new ones work immediately', async () => {
  const startedAt = Date.now();
  const { code, stdout, stderr } = await cloud.cli('cert rotate-ca', tenantId, '--wait');
  expect([code, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toContain('the old one is trusted until');
  console.log(`Every member trusts both after ${((Date.now() - startedAt) / 1000).toFixed(1)} s.`);

  const tenant = await calm();
  const rotation = tenant.certificateAuthority?.rotation;
  expect(rotation).toMatchObject({ phase: 'grace' });
  expect(Date.parse(rotation!.oldTrustedUntil!)).toBeGreaterThanOrEqual(Date.parse(old.notAfter));

  const fresh = await issueCredentials(cloud, tenantId, 'new');
  const [oldCa = '', newCa = ''] = certificatesIn(fresh.caBundle);
  expect([oldCa, isBy(fresh.certificate, newCa)]).toEqual([old.caBundle, true]);
  // The old client trusts only the old CA, so members present a certificate from that CA until the client has stopped.
  expect(await dialAll(old)).toEqual(Array(3).fill(fingerprint(oldCa)));
  expect(await dialAll(fresh)).toEqual(Array(3).fill(fingerprint(oldCa)));
  await load.goesOn();
  await nothingWasLost();
}, 600_000);

test('an immediate rotation during an ordinary one: no member trusts either CA, and their clients are refused', async () => {
  const fresh = await issueCredentials(cloud, tenantId, 'new');
  await load.stop();
  const stored = await storedByLoad();
  const startedAt = Date.now();
  const { code, stdout } = await cloud.cli('cert rotate-ca', tenantId, '--retire-old-now', '--wait');
  expect([code, stdout]).toEqual([0, expect.stringContaining('trusts only the new certificate authority')]);
  console.log(`Both are forgotten after ${((Date.now() - startedAt) / 1000).toFixed(1)} s.`);

  expect((await calm()).certificateAuthority?.rotation).toBeNull();
  const now = await issueCredentials(cloud, tenantId, 'now');
  expect(certificatesIn(now.caBundle)).toHaveLength(1);
  expect(certificatesIn(fresh.caBundle)).not.toContain(now.caBundle);
  expect(await dialAll(now)).toEqual(Array(3).fill(fingerprint(now.caBundle)));
  for (const url of before.endpoints) {
    // etcd's clients, its peers, the nanny, the metrics.
    for (const port of [2379, 2380, 2378, 2381]) {
      for (const former of [old, fresh])
        await expect(dial(url, { ...former, caBundle: now.caBundle }, port), `port ${port}`).rejects.toThrow(
          /alert|ECONNRESET|before secure TLS/,
        );
    }
  }
  expect(await storedByLoad()).toBe(stored);
  load = await anotherLoad();
  await load.goesOn();
  await nothingWasLost();
  const told = (await timelineOf(cloud, tenantId)).map(({ message }) => message);
  // In each of the two rotations, a member restarts once to trust the new CA and once to forget the old one. A restart
  // whose answer comes too late has no line on the timeline.
  const restarted = told.flatMap(
    (line) => /^(\w+) has new certificates, and its etcd has reloaded the trusted CAs/.exec(line)?.[1] ?? [],
  );
  expect(new Set(restarted)).toEqual(new Set(before.members.map(({ name }) => name)));
  for (const { name } of before.members)
    expect(restarted.filter((each) => each === name).length).toBeLessThanOrEqual(4);
  expect(told.filter((line) => line.startsWith('Repair begins'))).toEqual([]);
}, 600_000);

test('a task that AWS is going to retire is replaced by surge; the new member and its peers accept each other', async () => {
  const [victim] = (await read()).members;
  await cloud.cloud.hurt.act({ do: 'retire', member: victim!.name });
  await until(
    `${victim!.name} to be replaced`,
    async () => {
      const { members } = await read();
      const there = members.some(({ name }) => name === victim!.name);
      return !there && members.length === 3 && members.every(({ healthy }) => healthy);
    },
    { deadlineMs: 120_000 },
  );
  await calm();
  const { caBundle } = await issueCredentials(cloud, tenantId);
  expect(await dialAll(await issueCredentials(cloud, tenantId))).toEqual(
    Array(3).fill(fingerprint(caBundle)),
  );
  const told = (await timelineOf(cloud, tenantId)).map(({ message }) => message);
  expect(told).toContainEqual(expect.stringMatching(/AWS is retiring its task on \d{4}-\d\d-\d\d/));
}, 600_000);

describe('clients that read the CA only when they start', () => {
  /** A Go client on all members that keeps a lease alive. It reads its certificate from disk for each connection. */
  async function startGoClient() {
    const ctl = await etcdctl(cloud, tenantId);
    const lease = /lease (\w+) granted/.exec(await ctl.run('lease', 'grant', '60'))?.[1] ?? '';
    const running = ctl.start('lease', 'keep-alive', lease);
    let kept = 0;
    running.stdout.on('data', (line) => {
      if (String(line).includes('keepalived')) kept += 1;
    });
    // etcdctl prints a line after each third of the lease's TTL.
    const goesOn = () => {
      const before = kept;
      return until('the Go client to keep its lease', () => kept > before);
    };
    await goesOn();
    return { ctl, running, goesOn };
  }
  const rotation = async () => (await read()).certificateAuthority?.rotation;

  test('lose no write in a rotation and are named; the rotation ends once they have been restarted', async () => {
    before = await read();
    const oldCa = (await issueCredentials(cloud, tenantId)).caBundle;
    load = await anotherLoad();
    const go = await startGoClient();
    expect((await cloud.cli('cert rotate-ca', tenantId, '--wait')).code).toBe(0);
    const fresh = await issueCredentials(cloud, tenantId);
    expect((await read()).certificateAuthority?.rotation?.oldClients).toContainEqual({
      user: 'root',
      until: expect.any(String),
    });
    // As with cert-manager, all files on the disk are new, and no process is notified.
    writeFileSync(go.ctl.files.ca, fresh.caBundle);
    writeFileSync(go.ctl.files.cert, fresh.certificate);
    writeFileSync(go.ctl.files.key, fresh.privateKey);

    await changeGrace(cloud, tenantId, () => ({ until: new Date().toISOString() }));
    const refusedBy = await until(
      'clients to refuse the new CA',
      async () => (await rotation())?.refusedBy ?? false,
      patience,
    );
    expect(refusedBy).toMatchObject({ addresses: ['127.0.0.1'] });
    await calm();
    const told = (await cloud.cli('get', tenantId)).stdout;
    expect(told).toContain('Clients at 127.0.0.1 trusted only the old CA');
    expect(await dialAll({ ...fresh, caBundle: oldCa })).toEqual(Array(3).fill(fingerprint(oldCa)));
    await go.goesOn();
    await load.goesOn();
    await nothingWasLost();

    go.running.kill();
    load = await anotherLoad();
    const restarted = await startGoClient();
    await changeGrace(cloud, tenantId, ({ refusal }) => ({
      refusal: { ...refusal!, next: new Date().toISOString() },
    }));
    await until('the rotation to end', async () => (await rotation()) === null, patience);
    await calm();
    const [, newCa = ''] = certificatesIn(fresh.caBundle);
    expect(await dialAll(fresh)).toEqual(Array(3).fill(fingerprint(newCa)));
    await restarted.goesOn();
    await load.goesOn();
    await nothingWasLost();
    for (const { ctl, running } of [go, restarted]) {
      running.kill();
      ctl.dispose();
    }
  }, 1_500_000);
});
