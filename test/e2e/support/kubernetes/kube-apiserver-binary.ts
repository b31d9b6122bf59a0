import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isFile } from '../../../../node-image/binaries/cache.ts';
import { withLock } from '../../../../node-image/binaries/lock.ts';
import { type Machine, systemMachine } from '../../../../node-image/binaries/machine.ts';

/** The version of conda-forge's `kubernetes-server` that is installed when PATH has no kube-apiserver. */
export const pinnedVersion = '1.34.3';

const defaultCacheDir = fileURLToPath(new URL('../../../../.cache/kube-apiserver', import.meta.url));
const installTimeoutMs = 600_000;

type Program = 'kube-apiserver' | 'kube-controller-manager' | 'kubectl';

const packageOf = (program: string): string =>
  program === 'kubectl' ? 'kubernetes-client' : 'kubernetes-server';

const howToGet = (program: Program) =>
  [
    'Do one of the following:',
    `  - Put a ${program} on PATH: https://kubernetes.io/releases/download/`,
    `  - Put micromamba on PATH, and the test suite installs ${packageOf(program)} ${pinnedVersion} from conda-forge:`,
    '    https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html',
  ].join('\n');

/**
 * Returns the path of a program of Kubernetes: from PATH, from the cache, or newly installed into the cache with micromamba.
 *
 * @throws Error that explains how to get it
 */
export async function findKubeProgram(
  program: Program,
  machine: Machine = systemMachine(process.env),
  cacheDir: string = defaultCacheDir,
): Promise<string> {
  const onPath = await machine.which(program);
  if (onPath !== undefined) return onPath;
  const cached = join(cacheDir, pinnedVersion, program);
  if (await isFile(cached)) return cached;
  const micromamba = await machine.which('micromamba');
  if (micromamba === undefined) {
    throw new Error(`Neither ${program} nor micromamba is on PATH. ${howToGet(program)}`);
  }
  await withLock(
    join(cacheDir, `${pinnedVersion}.lock`),
    (holder) => console.log(`Waiting for process ${holder} to install ${program}`),
    async () => {
      if (!(await isFile(cached))) await install(micromamba, cached, machine);
    },
  );
  return cached;
}

export const findKubeApiserver = (machine?: Machine, cacheDir?: string): Promise<string> =>
  findKubeProgram('kube-apiserver', machine, cacheDir);

/** Returns the version that the binary reports, such as `1.34.3`. */
export async function kubeApiserverVersion(
  binary: string,
  machine: Machine = systemMachine(process.env),
): Promise<string> {
  const { code, stdout, stderr } = await machine.exec(binary, ['--version'], { timeoutMs: 60_000 });
  // The output is "Kubernetes v1.34.3": PrintAndExitIfRequested in version/verflag of k8s.io/component-base.
  const version = /^Kubernetes v(\d+\.\d+\.\d+)/m.exec(stdout.toString('utf8'))?.[1];
  if (code !== 0 || version === undefined) {
    const output = `${stdout}${stderr}`.trim();
    throw new Error(`${binary} --version did not report a Kubernetes version (exit code ${code}): ${output}`);
  }
  return version;
}

/** Installs into a temporary folder and publishes the binary with one rename, so the cache never has a partial file. */
async function install(micromamba: string, target: string, machine: Machine): Promise<void> {
  const spec = `${packageOf(basename(target))}==${pinnedVersion}`;
  console.log(`Installing ${spec} from conda-forge`);
  await mkdir(dirname(target), { recursive: true });
  const stage = await mkdtemp(join(dirname(target), '.stage-'));
  try {
    const prefix = join(stage, 'env');
    const { code, stderr } = await machine.exec(
      micromamba,
      [
        'create',
        '--yes',
        '--quiet',
        // A temporary root prefix keeps the downloaded packages out of the user's own package cache.
        `--root-prefix=${join(stage, 'root')}`,
        `--prefix=${prefix}`,
        '--override-channels',
        '--channel=conda-forge',
        // The dependencies are kubelet and other programs that the suite does not run.
        '--no-deps',
        spec,
      ],
      { timeoutMs: installTimeoutMs },
    );
    if (code !== 0) {
      throw new Error(
        `micromamba could not install ${spec}. Try again, or put a ${basename(target)} on PATH.\n${stderr.trim()}`,
      );
    }
    // The binary is statically linked (checked with `ldd` on linux-64), so it runs outside its conda environment.
    const binary = join(prefix, 'bin', basename(target));
    if (basename(target) !== 'kubectl') await kubeApiserverVersion(binary, machine);
    await rename(binary, target);
  } finally {
    await rm(stage, { recursive: true, force: true });
  }
}
