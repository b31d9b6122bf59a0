import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { anyPort } from '../cloud/any-port.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';
import { type ApiServer, printedFlags } from './api-server.ts';
import { findKubeApiserver, kubeApiserverVersion } from './kube-apiserver-binary.ts';
import type { Line } from './lines.ts';
import { KubeApi } from './rest.ts';
import { useKubeApi } from './use.ts';

export interface KubeApiserver {
  readonly version: string;
  readonly api: KubeApi;
  /** For other clients: the server's URL, its CA certificate and an administrator's token. */
  readonly access: { readonly url: string; readonly caFile: string; readonly token: string };
  stop(): Promise<void>;
}

/**
 * Starts a real kube-apiserver and waits until it is ready.
 * @param etcdFlags gets a folder for its files, which is removed when the server stops
 * @param advertised the address that it stores as the endpoint of the Service `kubernetes`. @default it stores none
 */
export async function launchKubeApiserver(
  cloud: TestCloud,
  etcdFlags: (folder: string) => Promise<readonly string[]>,
  advertised?: string,
): Promise<KubeApiserver> {
  const program = await findKubeApiserver();
  const version = await kubeApiserverVersion(program);
  const folder = mkdtempSync(join(tmpdir(), 'nanny-kube-apiserver-'));
  const [port, token] = [await anyPort(), randomBytes(16).toString('hex')];
  const { privateKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const files = { key: join(folder, 'service-accounts.pem'), tokens: join(folder, 'tokens.csv') };
  writeFileSync(files.key, privateKey, { mode: 0o600 });
  writeFileSync(files.tokens, `${token},test,test,system:masters\n`, { mode: 0o600 });
  const launch = cloud.withNames(
    program,
    ...(await etcdFlags(folder)),
    '--bind-address=127.0.0.1',
    `--advertise-address=${advertised ?? '127.0.0.1'}`,
    // Kubernetes refuses loopback addresses in endpoints.
    `--endpoint-reconciler-type=${advertised === undefined ? 'none' : 'lease'}`,
    `--secure-port=${port}`,
    `--cert-dir=${folder}`,
    `--token-auth-file=${files.tokens}`,
    '--authorization-mode=RBAC',
    '--service-cluster-ip-range=10.0.0.0/16',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${files.key}`,
    `--service-account-signing-key-file=${files.key}`,
  );
  const child = spawn(launch.program, launch.args, {
    env: { ...process.env, ...launch.env },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-20_000);
  });
  const ended = new Promise<void>((resolve) => {
    child.once('error', () => resolve());
    child.once('close', () => resolve());
  });
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
    rmSync(folder, { recursive: true });
  };
  try {
    const api = await until(
      'kube-apiserver to be ready',
      async () => {
        if (child.exitCode !== null) return 'ended';
        // The server writes this self-signed certificate at its start, followed by its CA.
        const ca = readFileSync(join(folder, 'apiserver.crt'), 'utf8');
        const client = new KubeApi({ port, ca, token });
        const { status } = await client.ask('GET', '/readyz');
        // The server makes the namespace itself, a moment later.
        if (status === 200 && (await client.ask('GET', '/api/v1/namespaces/default')).status === 200)
          return client;
        client.close();
        return undefined;
      },
      { deadlineMs: 180_000, everyMs: 500 },
    );
    if (api === 'ended') throw new Error(`kube-apiserver has ended (${child.exitCode}).`);
    return {
      version,
      api,
      access: { url: `https://127.0.0.1:${port}`, caFile: join(folder, 'apiserver.crt'), token },
      async stop() {
        api.close();
        await stop();
      },
    };
  } catch (error) {
    await stop();
    throw new Error(`${(error as Error).message}\n${said}`, { cause: error });
  }
}

/** The whole kube-apiserver, with the flags that `nanny connect` prints, used through its REST API. */
export const startKubeApiserver = async (cloud: TestCloud, tenantId: string): Promise<ApiServer> => {
  const { version, api, stop } = await launchKubeApiserver(cloud, (folder) =>
    printedFlags(cloud, tenantId, join(folder, 'etcd')),
  );
  await api
    .call('POST', '/api/v1/namespaces/default/configmaps', { metadata: { name: 'leader' } })
    .catch(async (error: Error) => {
      // 409: the object exists from an earlier start.
      if (error.message.startsWith('409')) return;
      await stop();
      throw error;
    });
  const lines: Line[] = [];
  const use = useKubeApi(api, lines);
  return {
    client: `kube-apiserver ${version}`,
    lines,
    list: use.list,
    async stop() {
      await use.stop();
      await stop();
    },
  };
};
