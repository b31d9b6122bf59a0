import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Machine } from '../node-image/binaries/machine.ts';
import {
  findKubeApiserver,
  kubeApiserverVersion,
  pinnedVersion,
} from './e2e/support/kubernetes/kube-apiserver-binary.ts';
import { fakeMachine, putFile, temporaryFolder } from './node-image/binaries/fake-machine.ts';

/** A machine whose micromamba writes a text file as the binary. Running that file prints its content. */
function withMicromamba({ code = 0, binary = `Kubernetes v${pinnedVersion}` } = {}) {
  const installs: (readonly string[])[] = [];
  const machine: Machine = {
    ...fakeMachine(),
    which: async (command) => (command === 'micromamba' ? command : undefined),
    async exec(command, args) {
      if (command !== 'micromamba') return { code: 0, stdout: await readFile(command), stderr: '' };
      installs.push(args);
      const prefix = args.find((arg) => arg.startsWith('--prefix='))!.slice('--prefix='.length);
      await putFile(join(prefix, 'bin/kube-apiserver'), binary);
      return { code, stdout: Buffer.alloc(0), stderr: code === 0 ? '' : 'download failed' };
    },
  };
  return { machine, installs };
}

test('a kube-apiserver on PATH is preferred to the cache, and reports its own version', async () => {
  const cache = await temporaryFolder();
  await putFile(join(cache, pinnedVersion, 'kube-apiserver'), '');
  const machine = fakeMachine({
    commands: { 'kube-apiserver': async () => ({ stdout: Buffer.from('Kubernetes v1.99.2+build\n') }) },
  });
  const binary = await findKubeApiserver(machine, cache);
  expect(binary).toBe('/bin/kube-apiserver');
  expect(await kubeApiserverVersion(binary, machine)).toBe('1.99.2');
});

test('concurrent runs install the pinned version once, and later runs need no micromamba', async () => {
  const cache = await temporaryFolder();
  const { machine, installs } = withMicromamba();
  const binary = join(cache, pinnedVersion, 'kube-apiserver');
  const found = await Promise.all([findKubeApiserver(machine, cache), findKubeApiserver(machine, cache)]);
  expect(found).toEqual([binary, binary]);
  expect(installs).toEqual([expect.arrayContaining([`kubernetes-server==${pinnedVersion}`])]);
  expect(await readdir(join(cache, pinnedVersion))).toEqual(['kube-apiserver']);
  expect(await findKubeApiserver(fakeMachine(), cache)).toBe(binary);
});

test.each([
  ['micromamba fails', { code: 1 }, /could not install.*download failed/s],
  ['the binary does not work', { binary: 'garbage' }, /did not report a Kubernetes version/],
])('nothing is cached if %s', async (_, fault, message) => {
  const cache = await temporaryFolder();
  await expect(findKubeApiserver(withMicromamba(fault).machine, cache)).rejects.toThrow(message);
  expect(await readdir(join(cache, pinnedVersion))).toEqual([]);
});

test('without kube-apiserver and micromamba, the error explains how to get either', async () => {
  await expect(findKubeApiserver(fakeMachine(), await temporaryFolder())).rejects.toThrow(
    /Put a kube-apiserver on PATH.*Put micromamba on PATH/s,
  );
});
