import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { healthCheckScript } from '../../lib/health-check.ts';
import { ports } from '../../lib/ports.ts';
import { containerCommand, nannyEnvironment } from '../../node-image/bundle.ts';
import { nodeVersion } from '../../node-image/image/node.ts';

const dockerfile = readFileSync(new URL('../../node-image/Dockerfile', import.meta.url), 'utf8');
const words = (line: RegExp): unknown => JSON.parse(line.exec(dockerfile)?.[1] ?? '[]');

test('the image runs the nanny under its keeper, with the flags that its memory budget counts on', () => {
  expect(words(/^ENTRYPOINT (\[.*\])$/m)).toEqual(containerCommand('node', '/opt/nanny/nanny.mjs'));
  const environment = [...dockerfile.matchAll(/^ENV (.*)$/gm)].flatMap(([, pairs]) => pairs!.split(' '));
  expect(environment).toEqual(
    expect.arrayContaining(Object.entries(nannyEnvironment).map(([name, value]) => `${name}=${value}`)),
  );
});

test('the image has the health check of the task definitions', () => {
  expect(words(/^HEALTHCHECK .* CMD (\[.*\])$/m)).toEqual(['node', '-e', healthCheckScript(ports.admin)]);
});

test('every RUN of the Dockerfile uses the platform of the builder, so that nothing is emulated', () => {
  const stages = dockerfile.split(/^FROM /m).slice(1);
  const run = stages.filter((stage) => /^RUN /m.test(stage));
  expect(run).toHaveLength(4);
  for (const stage of run) expect(stage).toMatch(/^(--platform=\$BUILDPLATFORM|packages) /);
});

test('the image has only the files that are copied into it', () => {
  expect(dockerfile.split(/^FROM /m).at(-1)).toMatch(/^scratch\n/);
});

test('every base image is pinned by its digest', () => {
  const digests = new Map(
    [...dockerfile.matchAll(/^ARG (\w+_DIGEST)=@sha256:[0-9a-f]{64}$/gm)].map(([, name]) => [
      `\${${name}}`,
      true,
    ]),
  );
  const stages = [...dockerfile.matchAll(/^FROM .* AS (\S+)$/gm)].map(([, name]) => name);
  const bases = [...dockerfile.matchAll(/^FROM (?:--platform=\S+ )?(\S+)/gm)]
    .map(([, image]) => image!)
    .filter((image) => image !== 'scratch' && !stages.includes(image));
  expect(bases).toHaveLength(3);
  for (const image of bases)
    expect([image, digests.has(/\$\{\w+\}$/.exec(image)?.[0] ?? '')]).toEqual([image, true]);
});

test('members get the Node on which the tests run', () => {
  expect(nodeVersion).toBe(
    JSON.parse(readFileSync(new URL('../../package.json', import.meta.url))).devDependencies.node,
  );
});
