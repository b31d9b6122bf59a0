import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { TestCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { type ReleasedDeployment, startRelease } from './support/scenarios/previous-release.ts';

/** A deployment of release 0.7 takes the way through 0.8, as docs/guides/upgrade.md and the refusals say. */
let previous: ReleasedDeployment;
let cloud: TestCloud;
let present: string;

async function nanny(...args) {
  const { code, stdout, stderr } = await cloud.cli(...args);
  expect(code, stderr).toBe(0);
  return stdout;
}
const deploy = (directory: string) => cloud.cloud.stacks.own.update(directory);

async function expectRefused(reason: RegExp) {
  const before = structuredClone(cloud.cloud.stacks.own.templates());
  await expect(deploy(present)).rejects.toThrow(reason);
  expect(cloud.cloud.stacks.own.templates()).toEqual(before);
}

beforeAll(async () => {
  previous = await startRelease('b5be1d11', {});
  cloud = previous.cloud;
  await cloud.create('acme', { members: 1 });
  expect(await previous.cli('etcdctl', 'acme', '--', 'put', 'hello', 'world')).toMatchObject({ code: 0 });
  present = await previous.synthesized('present');
}, 600_000);
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, ['acme']) : undefined));
afterAll(() => previous?.dispose());

test('a deploy over release 0.7 is refused, and changes no stack', async () => {
  await expectRefused(/runs release 0\.7, .* Deploy release 0\.8 first/);
}, 300_000);

test('so is a deploy over release 0.8 while a member of 0.7 runs', async () => {
  await deploy(await previous.synthesizedAsPrevious('between'));
  await expectRefused(/nothing was changed: acme\. Replace them with "nanny fleet patch --version 3\.6"/);
}, 300_000);

test('after that step, the deploy succeeds', async () => {
  await nanny('fleet patch', '--version', '3.6', '--bake-minutes', '0', '--wait');
  await deploy(present);
  expect(await nanny('etcdctl', 'acme', '--', 'get', 'hello')).toContain('world');
  await nanny('backup create', 'acme', '--wait');
}, 600_000);
