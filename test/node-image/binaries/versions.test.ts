import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import {
  acceptedVersions,
  etcdVersions,
  imageVersions,
  minorOf,
  newestOfMinor,
  shippedVersions,
  versionsInState,
  versionsSchema,
} from '../../../contracts/etcd/versions.ts';
import { preferredVersions } from '../../../node-image/binaries/any.ts';

const buildFolder = new URL('../../../node-image/etcd-build/', import.meta.url);

describe('the list of versions', () => {
  test('puts two patches of each minor version into the image, however many were shipped', () => {
    expect(imageVersions.map(minorOf)).toEqual(['3.7', '3.7', '3.6', '3.6', '3.5', '3.5']);
    expect(imageVersions).toEqual(expect.arrayContaining(versionsInState('supported')));
    expect(etcdVersions.default).toBe(newestOfMinor('3.6'));
  });

  test('accepts every version that was ever shipped, and no other', () => {
    expect(acceptedVersions(imageVersions)).toEqual(shippedVersions);
    for (const version of ['3.4.23', '3.5.16', '3.5.30', '9.9.9', 'constructor']) {
      expect(acceptedVersions(imageVersions)).not.toContain(version);
    }
  });

  test('is refused when a version that is not supported has no reason', () => {
    const document = structuredClone(etcdVersions);
    delete document.versions['3.5.30']!.reason;
    expect(versionsSchema.safeParse(document).success).toBe(false);
  });

  test('is refused when the default is not supported', () => {
    expect(versionsSchema.safeParse({ ...etcdVersions, default: '3.5.30' }).success).toBe(false);
  });

  test('has a build folder for each version with Go modules, pinning the same modules by the same hashes', async () => {
    const buildable = Object.entries(etcdVersions.versions).filter(([, entry]) => entry.goModules);
    expect((await readdir(buildFolder)).sort()).toEqual(buildable.map(([version]) => version).sort());
    for (const [version, entry] of buildable) {
      const goMod = await readFile(new URL(`${version}/go.mod`, buildFolder), 'utf8');
      const goSum = await readFile(new URL(`${version}/go.sum`, buildFolder), 'utf8');
      for (const name of ['server', 'etcdctl', 'etcdutl'] as const) {
        const module = `go.etcd.io/etcd/${name}/v3 v${version}`;
        expect(goMod).toContain(`\t${module}\n`);
        expect(goSum).toContain(`${module} ${entry.goModules![name]}\n`);
      }
    }
  });
});

test('the best version comes first, refused ones never, deprecated ones last', () => {
  const all = preferredVersions();
  expect(all[0]).toBe(etcdVersions.default);
  expect(all.slice(3).sort()).toEqual(versionsInState('deprecated').sort());
  expect(all).not.toContain('3.4.23');
  expect(preferredVersions(['3.5'])[0]).toBe('3.5.37');
  expect(preferredVersions(['3.7', '3.5']).map(minorOf).slice(0, 3)).toEqual(['3.7', '3.5', '3.7']);
});
