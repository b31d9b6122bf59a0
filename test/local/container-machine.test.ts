import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  findDockerMachine,
  findRuncMachine,
  requireLinuxRoot,
  versionsLabel,
} from '../../local/runtime/container-machine.ts';
import { keepRuntime } from '../../local/runtime/task-machine.ts';
import type { Engine } from '../../local/services/ecs/docker/engine.ts';

type Asked = Pick<Engine, 'version' | 'image'>;
const engine = (more: Partial<Asked> = {}) =>
  ({
    version: async () => '20.10',
    image: async () => ({ labels: { [versionsLabel]: '3.6.18 3.5.37' } }),
    ...more,
  }) as Engine;

describe('a container runtime says what it lacks and what to do', () => {
  test('Linux and root', () => {
    expect(() => requireLinuxRoot('docker', 0, 'darwin')).toThrow(/needs Linux.*Linux virtual machine/);
    expect(() => requireLinuxRoot('runc', 1000, 'linux')).toThrow(/"runc" needs root.*sudo/);
    requireLinuxRoot('runc', 0, 'linux');
  });

  test.each<[string, Engine, RegExp]>([
    [
      'an engine',
      engine({ version: () => Promise.reject(new Error('connect ENOENT')) }),
      /connect ENOENT.*docker\.io/,
    ],
    ['the image', engine({ image: async () => undefined }), /no image.*npm run image/],
    ['an image that says what it has', engine({ image: async () => ({ labels: {} }) }), /again/],
  ])('docker: %s', async (_what, of, said) => {
    await expect(findDockerMachine(of)).rejects.toThrow(said);
  });

  test.each([
    ['runc', /needs runc on PATH.*apt-get install runc/],
    ['tini-static', /needs tini-static on PATH.*apt-get install tini/],
    ['the image', /no image in \/no\/image.*npm run image -- --builder buildah/],
  ])('runc: %s', async (missing, said) => {
    const which = async (program: string) => (program === missing ? undefined : program);
    await expect(findRuncMachine('/no/image', { which })).rejects.toThrow(said);
  });

  test('offers the etcd versions of the image when nothing is missing', async () => {
    expect(await findDockerMachine(engine())).toMatchObject({ versions: ['3.6.18', '3.5.37'] });
  });
});

describe('a state folder belongs to one runtime', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'nanny-runtime-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  test('a start with the other runtime is refused, and the error gives both ways out', () => {
    keepRuntime(folder, 'docker');
    keepRuntime(folder, 'docker');
    expect(() => keepRuntime(folder, 'process')).toThrow(/--runtime docker.*another --state/);
  });

  test('a folder that records no runtime belongs to the runtime "process"', () => {
    mkdirSync(path.join(folder, 'ecs'));
    expect(() => keepRuntime(folder, 'docker')).toThrow(/belongs to the runtime "process"/);
    writeFileSync(path.join(folder, 'unrelated'), '');
    keepRuntime(folder, 'process');
  });
});
