import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { IgnoreStrategy } from 'aws-cdk-lib';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { versionsInState } from '../../contracts/etcd/versions.ts';
import { memberDataDir, memberUser } from '../../lib/constructs/member-task.ts';
import { imagePackages } from '../../packaging/docs/image-packages.ts';
import { baseStages } from '../../packaging/image/base-images/recipes.ts';

const root = path.resolve(import.meta.dirname, '../..');
const dockerfile = readFileSync(path.join(root, 'node-image/Dockerfile'), 'utf8');
const ignoreFile = readFileSync(path.join(root, 'node-image/Dockerfile.dockerignore'), 'utf8');
const context = IgnoreStrategy.docker(root, ignoreFile.trim().split('\n'));
const isInContext = (file) => !context.ignores(path.join(root, file));

it('the image has the user and the data folder of the task definitions', () => {
  expect(dockerfile).toMatch(new RegExp(`^USER ${memberUser}$`, 'm'));
  expect(dockerfile).toMatch(new RegExp(`^VOLUME ${memberDataDir}$`, 'm'));
  // The Dockerfile copies the parent folder: only so the data folder keeps its mode.
  expect(dockerfile).toMatch(/mkdir -p .*\/out\/lib\/etcd .*&& chmod 0770 \/out\/lib\/\* /);
  expect(dockerfile).toContain(
    `COPY --from=nanny --chown=${memberUser} /out/lib/ ${path.dirname(memberDataDir)}/`,
  );
});

it('the build context of the image has every source file and package that its build needs', async () => {
  const { metafile } = await build({
    entryPoints: [
      'src/main.ts',
      'image/nanny-main.ts',
      'image/build-etcd/main.ts',
      'image/root-files.ts',
    ].map((file) => path.join(root, 'node-image', file)),
    outdir: 'unused',
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    metafile: true,
    write: false,
  });
  const outside = Object.keys(metafile.inputs).filter((file) => !isInContext(file));
  expect(outside).toEqual([]);
  const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map((each) => each.path));
  expect([...new Set(imported)].filter((name) => !name.startsWith('node:')).sort()).toEqual(imagePackages);
});

// The CDK copies the context into the user's cdk.out. The pattern is the default of `testMatch` in jest's documentation.
it("the build context has no file that a user's jest would run as a test", () => {
  const files = ['contracts', 'node-image'].flatMap((folder) =>
    readdirSync(path.join(root, folder), { recursive: true }).map((file) => `${folder}/${file}`),
  );
  const looksLikeTest = /\/__tests__\/|[/.](spec|test)\.[mc]?[jt]sx?$/;
  expect(files.filter(isInContext).filter((file) => looksLikeTest.test(file))).toEqual([]);
});

it('every base image has its full name, because Podman may not resolve a short one', () => {
  const names = baseStages(dockerfile).map(({ written }) => written);
  expect(names).toEqual(Array(3).fill(expect.stringMatching(/^docker\.io\/library\//)));
});

it('the image has every etcd version that is offered by default', () => {
  const built = readdirSync(path.join(root, 'node-image/etcd-build'));
  expect(versionsInState('supported').filter((version) => !built.includes(version))).toEqual([]);
});
