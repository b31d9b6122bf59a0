import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as tls from 'node:tls';
import { afterEach, describe, expect, test } from 'vitest';
import { renderEtcdArguments } from '../../contracts/etcd/flags.ts';
import type { EtcdSettings } from '../../contracts/spec/member-settings.ts';
import { requestLimits } from '../../contracts/spec/spec.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { defaultCacheDir } from '../../node-image/binaries/cache.ts';
import { createLeafKeys } from '../../node-image/src/pki/csr.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';

const ip = '127.77.0.1';
let running: { process: ChildProcess; folder: string; log: string[] } | undefined;

interface Identity {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** One member with the rendered command line, and the client identity that its nanny would have. */
async function start(
  version: string,
  autoCompaction: EtcdSettings['autoCompaction'],
  limits: Pick<EtcdSettings, 'maxRequestKiB' | 'maxTxnOps'> = { maxRequestKiB: 1536, maxTxnOps: 128 },
  serverLeaf: 'server' | 'peer' = 'server',
) {
  const folder = await mkdtemp(join(tmpdir(), 'etcd-flags-'));
  const pki = createPki({ clock: { now: () => new Date() } });
  const ca = await pki.createAuthority('acme');
  const { keys, csrs } = createLeafKeys('maaaaaaaa');
  const identity = { tenantId: 'acme', memberName: 'maaaaaaaa', ip, dnsName: 'acme.etcd.internal' };
  const leaves = await pki.signMemberLeaves(ca, identity, csrs, ca.certificate);
  await mkdir(join(folder, 'pki'));
  await writeFile(join(folder, 'pki', 'ca.pem'), leaves.caBundle);
  for (const role of ['peer', 'server'] as const) {
    const leaf = role === 'server' ? serverLeaf : role;
    await writeFile(join(folder, 'pki', `${role}.pem`), leaves[leaf]);
    await writeFile(join(folder, 'pki', `${role}-key.pem`), keys[leaf], { mode: 0o600 });
  }
  const rendered = renderEtcdArguments({
    version,
    memberName: 'maaaaaaaa',
    ip,
    token: 'token',
    initialCluster: { maaaaaaaa: `https://${ip}:2380` },
    initialClusterState: 'new',
    spec: { size: 'small', quotaMiB: 64, autoCompaction, ...limits },
  }).map((each) => each.replace('{{data}}', join(folder, 'data')).replace('{{pki}}', join(folder, 'pki')));
  const log: string[] = [];
  const process = spawn(join(defaultCacheDir, version, 'etcd'), rendered, {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  process.stderr.on('data', (chunk: Buffer) => log.push(...chunk.toString().split('\n').filter(Boolean)));
  running = { process, folder, log };
  const nanny = { ca: leaves.caBundle, cert: leaves.client, key: keys.client };
  const deadline = Date.now() + 20_000;
  while ((await get(nanny, 2381, '/readyz').catch(() => undefined))?.status !== 200) {
    if (process.exitCode !== null) throw new Error(`etcd ${version} exited: ${log.slice(-3).join('\n')}`);
    if (Date.now() > deadline) throw new Error(`etcd ${version} is not ready: ${log.slice(-3).join('\n')}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  const nameless = { ca: leaves.caBundle, cert: leaves.server, key: keys.server };
  return { nanny, nameless, log };
}

function get(identity: Partial<Identity>, port: number, path: string, body?: unknown) {
  return new Promise<{ status: number; body: string }>((resolve, reject) => {
    const method = body === undefined ? 'GET' : 'POST';
    const sent = request({ host: ip, port, path, method, agent: false, ...identity }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString();
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body: text }));
      response.on('error', reject);
    });
    sent.on('error', reject);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

async function stop(): Promise<void> {
  if (running === undefined) return;
  const { process, folder } = running;
  running = undefined;
  if (process.exitCode === null && process.kill('SIGTERM')) await once(process, 'exit');
  await rm(folder, { recursive: true, force: true });
}

afterEach(stop);

describe.each(await etcdVersionsAtHand())('etcd %s with the rendered command line', (version) => {
  test('starts, serves its JSON gateway, and warns about no flag', async () => {
    const { nanny, log } = await start(version, { mode: 'periodic', retentionMinutes: 5 });
    const put = await get(nanny, 2379, '/v3/kv/put', { key: 'aGVsbG8=', value: 'd29ybGQ=' });
    expect(put.status).toBe(200);
    const lines = log.map((line) => JSON.parse(line) as { level: string; msg: string });
    const complaints = lines.filter(({ msg }) => /deprecat|unrecognized|unsupported|decommission/i.test(msg));
    expect(complaints.map(({ msg }) => msg)).toEqual([]);
  });

  test('refuses callers without a certificate of the tenant, and old TLS', async () => {
    const { nanny } = await start(version, { mode: 'off' });
    for (const port of [2379, 2381]) {
      await expect(get({ ca: nanny.ca }, port, '/readyz')).rejects.toThrow();
    }
    const secured = (options: tls.ConnectionOptions) =>
      new Promise<string>((resolve, reject) => {
        const socket = tls.connect({ host: ip, port: 2379, ...nanny, ...options }, () => {
          resolve(socket.getCipher().name);
          socket.destroy();
        });
        socket.on('error', reject);
      });
    expect(await secured({ maxVersion: 'TLSv1.2' })).toMatch(/^ECDHE-.*(GCM|CHACHA20)/);
    await expect(secured({ maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA' })).rejects.toThrow();
    await expect(secured({ maxVersion: 'TLSv1.1', minVersion: 'TLSv1' })).rejects.toThrow();
  });

  test('takes requests as large as its tenant may make them, and no larger', async () => {
    const [least, most] = (['least', 'most'] as const).map((which) => ({
      maxRequestKiB: requestLimits.maxRequestKiB[which],
      maxTxnOps: requestLimits.maxTxnOps[which],
    }));
    for (const limits of [least!, most!]) {
      const { nanny } = await start(version, { mode: 'off' }, limits);
      const put = (bytes: number) =>
        get(nanny, 2379, '/v3/kv/put', { key: 'aw==', value: Buffer.alloc(bytes).toString('base64') });
      const txn = (operations: number) =>
        get(nanny, 2379, '/v3/kv/txn', {
          success: Array.from({ length: operations }, (_, n) => ({
            requestPut: { key: Buffer.from(`key-${n}`).toString('base64') },
          })),
        });
      // The request's own fields, and raft's framing, count too.
      const largest = limits.maxRequestKiB * 1024 - 256;
      expect((await put(largest)).status).toBe(200);
      expect(await put(largest + 256)).toMatchObject({
        body: expect.stringContaining('request is too large'),
      });
      expect((await txn(limits.maxTxnOps)).status).toBe(200);
      expect(await txn(limits.maxTxnOps + 1)).toMatchObject({
        body: expect.stringContaining('too many operations in txn request'),
      });
      await stop();
    }
  });

  // The gateway calls etcd with the server's certificate, and only the header Accept marks its calls (etcd#23151).
  test("the server's certificate has no common name, because a request without Accept would run as that user", async () => {
    const withoutLogin = async (serverLeaf: 'server' | 'peer') => {
      const { nameless } = await start(version, { mode: 'off' }, undefined, serverLeaf);
      const post = (route: string, body: object) => get(nameless, 2379, `/v3/${route}`, body);
      for (const name of ['root', 'etcd-peer']) {
        await post('auth/user/add', { name, options: { no_password: true } });
        await post('auth/user/grant', { user: name, role: 'root' });
      }
      expect((await post('auth/enable', {})).status).toBe(200);
      const key = btoa('k');
      const requests = {
        'kv/range': { key },
        'kv/put': { key },
        'auth/user/list': {},
        'cluster/member/list': {},
        'lease/grant': { TTL: 5 },
      };
      const allowed: string[] = [];
      for (const [route, body] of Object.entries(requests))
        if ((await post(route, body)).status === 200) allowed.push(route);
      await stop();
      return allowed;
    };
    expect(await withoutLogin('server')).toEqual(['cluster/member/list', 'lease/grant']);
    expect(await withoutLogin('peer')).toContain('kv/range');
  });

  test('starts with auto compaction by revision too', async () => {
    await start(version, { mode: 'revision', retentionRevisions: 1000 });
  });
});
