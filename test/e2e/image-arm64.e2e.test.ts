import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defaultVersion, versionsInState } from '../../contracts/etcd/versions.ts';
import { readUnpackedImage, unpackedImageFolder } from '../../local/services/ecs/runc/unpacked-image.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import { repoDir, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { remove, startCleanly } from './support/scenarios/clean-start.ts';

/** The image that deployments use, under qemu-user: its own shell, Node and awk run the nanny and etcd. */
const image = readUnpackedImage(unpackedImageFolder(repoDir, 'arm64'));
if (image === undefined) throw new Error('There is no arm64 image. `npm run e2e -- image-arm64` builds it.');
const versions = versionsInState('supported');
const uri = 'etcd-nanny/node-image:arm64';

let cloud: TestCloud;
beforeAll(async () => {
  const qemu = await systemMachine(process.env).which('qemu-aarch64-static');
  if (qemu === undefined) throw new Error('There is no qemu-aarch64-static on PATH. .ci/setup installs it.');
  // A container runtime makes these mount points. The task's user may not.
  for (const name of ['dev', 'proc']) mkdirSync(join(image.rootfs, name), { recursive: true });
  const script = join(import.meta.dirname, 'support/cloud/emulate-arm64.sh');
  cloud = await testCloud({
    context: { nodeImageUri: uri, etcdVersions: versions },
    otherImages: { [uri]: ['/bin/sh', script, image.rootfs, qemu, ...image.Env, ...image.Entrypoint] },
    // The emulator needs memory of its own.
    limits: 'none',
  });
});
afterAll(() => cloud?.dispose());

test('every program and library of the image is for arm64', () => {
  const files = readdirSync(image.rootfs, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const machines = files
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name)))
    .flatMap((bytes) => (bytes.toString('latin1', 0, 4) === '\x7fELF' ? [bytes.readUInt16LE(18)] : []));
  expect(machines.length).toBeGreaterThan(versions.length);
  // EM_AARCH64 (elf(5)).
  expect(new Set(machines)).toEqual(new Set([183]));
});

test.for(isThorough ? versions : [defaultVersion])(
  'its nanny starts etcd %s, which stores a key',
  async (version) => {
    const tenantId = `etcd-${version.replaceAll('.', '-')}`;
    await startCleanly(cloud, tenantId, { members: 1, version }, 180_000);
    const client = await etcd3Client(cloud, tenantId);
    try {
      await client.put('key').value('value');
      expect(await client.get('key').string()).toBe('value');
      expect(await client.maintenance.status()).toMatchObject({ version });
    } finally {
      client.close();
    }
    await remove(cloud, tenantId);
  },
);
