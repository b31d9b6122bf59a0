import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { until } from '../cloud/until.ts';
import type { KubeApiserver } from './kube-apiserver.ts';
import { findKubeProgram } from './kube-apiserver-binary.ts';

/** Writes an administrator's kubeconfig. @returns its path */
export function kubeconfigOf({ access }: KubeApiserver): string {
  const kubeconfig = join(dirname(access.caFile), 'kubeconfig');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server: access.url, 'certificate-authority': access.caFile } }],
    users: [{ name: 'test', user: { token: access.token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  return kubeconfig;
}

/** Starts a real kube-controller-manager with its default controllers, and waits until they work. */
export async function launchControllerManager(server: KubeApiserver, { leaderElect = false } = {}) {
  const [{ api }, kubeconfig] = [server, kubeconfigOf(server)];
  const flags = [`--kubeconfig=${kubeconfig}`, `--leader-elect=${leaderElect}`, '--secure-port=0'];
  // The default of 20 requests a second would only slow down the start and the deletion of a namespace.
  const child = spawn(
    await findKubeProgram('kube-controller-manager'),
    [...flags, '--kube-api-qps=200', '--kube-api-burst=400'],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-20_000);
  });
  const ended = once(child, 'close');
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
  };
  await until('kube-controller-manager to create a service account', () =>
    api.call('GET', '/api/v1/namespaces/default/serviceaccounts/default'),
  ).catch(async (error: Error) => {
    await stop();
    throw new Error(`${error.message}\n${said}`, { cause: error });
  });
  return { stop, isRunning: () => child.exitCode === null && child.signalCode === null };
}
