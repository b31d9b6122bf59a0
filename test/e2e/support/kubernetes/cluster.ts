import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { UndoResult } from '../../../../client/text/data/documents.ts';
import { testCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';
import { directClient } from '../scenarios/data-commands.ts';
import { printedFlags } from './api-server.ts';
import { kubeconfigOf, launchControllerManager } from './controller-manager.ts';
import { launchKubeApiserver } from './kube-apiserver.ts';
import { findKubeProgram } from './kube-apiserver-binary.ts';
import { defineWidgets } from './widgets.ts';

export const tenantId = 'k8s';

/** @param keys names. `one#2` is another key with the name `one`. */
function encryptionFlag(folder: string, resources: readonly string[], keys: readonly string[]): string {
  const file = join(folder, 'encryption.json');
  const aesgcm = {
    keys: keys.map((key) => ({
      name: key.split('#')[0],
      secret: createHash('sha256').update(key).digest('base64'),
    })),
  };
  const configuration = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  writeFileSync(
    file,
    JSON.stringify({ ...configuration, resources: [{ resources, providers: [{ aesgcm }] }] }),
  );
  return `--encryption-provider-config=${file}`;
}

interface ClusterOptions {
  readonly members?: 1 | 3;
  /** Further fields of the tenant's spec. */
  readonly spec?: object;
  /** The resources that the API server encrypts. */
  readonly encrypted?: readonly string[];
  readonly flags?: readonly string[];
  readonly hasControllers?: boolean;
}

export type TestCluster = Awaited<ReturnType<typeof startCluster>>;

/** A real kube-apiserver and kube-controller-manager on a tenant of a local cloud, with the custom resource `widgets`. */
export async function startCluster({
  members = 1,
  spec,
  encrypted,
  flags = [],
  hasControllers = true,
}: ClusterOptions) {
  const stops: (() => unknown)[] = [];
  const stop = async () => {
    for (const each of stops.splice(0).reverse()) await each();
  };
  try {
    const cloud = await testCloud();
    stops.push(() => cloud.dispose());
    await cloud.create(tenantId, { members, autoCompaction: { mode: 'off' }, ...spec });
    const launch = (keys: readonly string[]) =>
      launchKubeApiserver(cloud, async (folder) => [
        ...(await printedFlags(cloud, tenantId, join(folder, 'etcd'))),
        ...(encrypted ? [encryptionFlag(folder, encrypted, keys)] : []),
        ...flags,
      ]);
    let server = await launch(['one']);
    const running = [server.stop];
    const stopKubernetes = async () => {
      for (const each of running.splice(0).reverse()) await each();
    };
    const startControllers = async () => running.push((await launchControllerManager(server)).stop);
    stops.push(stopKubernetes);
    // Before the garbage collector starts, which would otherwise take 30 s to discover them.
    await defineWidgets(server.api);
    if (hasControllers) await startControllers();
    const etcd = await directClient(cloud, tenantId);
    stops.push(etcd.close);
    let kubeconfig = kubeconfigOf(server);

    return {
      cloud,
      get server() {
        return server;
      },
      get api() {
        return server.api;
      },
      startControllers,
      stopKubernetes,
      /** Stops the controllers and the API server, and waits until one with these encryption keys is ready. */
      async restart(keys: readonly string[]): Promise<void> {
        await stopKubernetes();
        server = await launch(keys);
        running.push(server.stop);
        kubeconfig = kubeconfigOf(server);
      },
      /** Puts kubectl on the CLI's PATH. @returns the option that makes an undo use this API server */
      async kubeconfigOption(): Promise<string> {
        const folder = dirname(await findKubeProgram('kubectl'));
        if (!process.env.PATH!.split(':').includes(folder)) process.env.PATH += `:${folder}`;
        return `--kubeconfig=${kubeconfig}`;
      },
      etcd,
      stop,
      /** @returns its output @throws Error unless it exits with code 0 */
      async kubectl(args: readonly string[], input = ''): Promise<string> {
        const own = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${join(dirname(kubeconfig), 'cache')}`];
        const child = spawn(await findKubeProgram('kubectl'), [...own, ...args]);
        child.stdin.end(input);
        const [stdout, stderr, [code]] = await Promise.all([
          text(child.stdout),
          text(child.stderr),
          once(child, 'close'),
        ]);
        if (code !== 0) throw new Error(`kubectl ${args.join(' ')} exited with ${code}: ${stderr}`);
        return stdout;
      },
      /** Runs `nanny undo` to a revision, and lists every key in the result. */
      async undo(to: number, ...args: string[]): Promise<UndoResult & { code: number | null }> {
        const all = ['--to', `revision ${to}`, '--limit', '5000', '--yes', '--json'];
        const { code, stdout, stderr } = await cloud.cli('undo', tenantId, ...args, ...all);
        if (!stdout.includes('"counts"')) throw new Error(`The undo was refused: ${stdout}${stderr}`);
        return { ...JSON.parse(stdout), code };
      },
      gone: (path: string) =>
        until(`${path} to be gone`, async () => (await server.api.ask('GET', path)).status === 404, {
          deadlineMs: 120_000,
        }),
    };
  } catch (error) {
    await stop();
    throw error;
  }
}
