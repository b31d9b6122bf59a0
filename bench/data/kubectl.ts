import { join } from 'node:path';
import pMap from 'p-map';
import { table } from '../../cli/output/format.ts';
import { repoDir } from '../../test/e2e/support/cloud/cloud.ts';
import { startCluster, type TestCluster, tenantId } from '../../test/e2e/support/kubernetes/cluster.ts';
import { createShop } from '../../test/e2e/support/kubernetes/shop.ts';
import { backingUp } from '../../test/e2e/support/scenarios/backing-up.ts';
import { toClear } from '../clear.ts';
import type { AloneContext } from '../context.ts';
import { startProgram } from '../program.ts';
import { median } from '../report.ts';
import { measure } from './measure.ts';

const namespaces = 100;
/** Of each of the two kinds. */
const perNamespace = 500;

/** Each command, and the number of lines that it must print. */
const commands = {
  'get pods -n n000': perNamespace,
  'get pods -A -l rank=0': 1,
  'get pods -A': undefined,
};

/** Measures whole runs of `nanny kubectl` on 50,000 Pods and 50,000 ConfigMaps. */
export async function benchKubectl({ runs, say }: AloneContext): Promise<string> {
  const cluster = await startCluster({ hasControllers: false, spec: { size: 'large', quotaMiB: 2_048 } });
  toClear(cluster.stop);
  await cluster.kubeconfigOption();
  await createShop(cluster);
  await cluster.stopKubernetes();
  say('Copying a Pod and a ConfigMap');
  await copy(cluster, 'pods', 'crashing');
  await copy(cluster, 'configmaps', 'settings-100');
  const backups = backingUp(() => cluster.cloud, tenantId);
  await backups.full();
  const pods = namespaces * perNamespace + (await cluster.etcd.get('/registry/pods/shop/')).length;

  const rows: string[][] = [];
  for (const [command, lines = pods] of Object.entries(commands)) {
    const all: Awaited<ReturnType<typeof run>>[] = [];
    for (let n = 0; n < runs; n += 1) all.push(await run(cluster, command, lines));
    rows.push([
      command,
      `${median(all.map(({ seconds }) => seconds)).toFixed(1)} s`,
      `${median(all.map(({ cpuSeconds }) => cpuSeconds)).toFixed(1)} s`,
      `${Math.round(Math.max(...all.map(({ totalBytes }) => totalBytes)) / 1e6)} MB`,
    ]);
    say(rows.at(-1)!.join(', '));
  }
  const { bytes } = (await backups.list()).backups[0]!;
  const report = table(['Command', 'Median time', 'Median CPU time', 'Peak memory'], rows).join('\n');
  return `A full snapshot of ${Math.round(bytes / 1e6)} MB, ${runs} runs each, kubectl included:\n${report}`;
}

/** Names of the same length keep the protobuf valid. */
async function copy({ etcd }: TestCluster, resource: string, original: string): Promise<void> {
  const stored = (await etcd.get(`/registry/${resource}/shop/${original}`))[0]!.value.toString('latin1');
  const putOf = (n: number) => {
    const namespace = `n${`${Math.floor(n / perNamespace)}`.padStart(3, '0')}`;
    const name = `${n}`.padStart(original.length, '0');
    const value = Buffer.from(stored.replace(original, name).replace('shop', namespace), 'latin1');
    return { put: { key: Buffer.from(`/registry/${resource}/${namespace}/${name}`), value, lease: '0' } };
  };
  const together = 100;
  const batches = Array.from({ length: (namespaces * perNamespace) / together }, (_, n) => n * together);
  const write = (first: number) =>
    etcd.client.call(
      'txn',
      { success: Array.from({ length: together }, (_, n) => putOf(first + n)) } as never,
      30_000,
    );
  await pMap(batches, write, { concurrency: 4 });
}

/** @throws Error if the answer has another number of lines */
async function run({ cloud }: TestCluster, command: string, expected: number) {
  const nanny = [
    process.execPath,
    join(repoDir, 'bin/nanny.ts'),
    'kubectl',
    tenantId,
    '--state',
    cloud.stateDir,
  ];
  const { usage, result } = await measure(() => {
    const args = [...nanny, '--', ...command.split(' '), '--no-headers'];
    // `times` prints two lines. The second has the user and system time of the shell's descendants.
    const { pid, output } = startProgram('bash', ['-c', '"$@" && times', 'bash', ...args]);
    return { pid, ended: output };
  });
  const lines = result.trimEnd().split('\n');
  if (lines.length - 2 !== expected)
    throw new Error(`${command} printed ${lines.length - 2} lines, not ${expected}.`);
  const times = [...lines.at(-1)!.matchAll(/(\d+)m([\d.]+)s/g)];
  return { ...usage, cpuSeconds: times.reduce((sum, [, m, s]) => sum + Number(m) * 60 + Number(s), 0) };
}
