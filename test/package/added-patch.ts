import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { knownVersion } from '../../contracts/etcd/versions.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../node-image/binaries/resolve.ts';
import { freePort } from '../e2e/support/cloud/free-port.ts';
import { until } from '../e2e/support/cloud/until.ts';
import type { Place } from './place.ts';
import { testedCdk } from './tested-cdk.ts';

const [from, added] = ['3.6.16', '3.6.17'];

/** `Place.run` appends the processor time to the output. */
const jsonIn = (output) => JSON.parse(output.replace(/^cpu .*/m, ''));

/** Follows docs/guides/etcd-patches.md with a release that the package does not list. It needs Go. */
export async function takeAddedPatch(place: Place, tarball: string): Promise<string> {
  assert.equal(knownVersion(added), undefined);
  const etcdDir = join(place.folder, 'etcd');
  mkdirSync(etcdDir);
  symlinkSync((await resolveEtcd(from, { machine: systemMachine(process.env) })).dir, join(etcdDir, from));
  const goSettings = JSON.parse(execFileSync('go', ['env', '-json', 'GOENV', 'GOCACHE', 'GOMODCACHE']));
  const variables = Object.entries({
    ...goSettings,
    NANNY_ETCD_DIR: etcdDir,
    CDK_DISABLE_CLI_TELEMETRY: true,
  }).map(([name, value]) => `${name}='${value}'`);
  const run = (command, options?) => place.run(`env ${variables.join(' ')} ${command}`, options);
  const nanny = async (args) => (await run(`npx --no-install nanny ${args}`)).output;
  const start = `npx --no-install nanny local start --port ${await freePort()} --no-hosts`;
  const ready = { until: /Ready: http/ };

  await place.run(`npm install ${tarball}`);
  await (await run(start, ready)).interrupt();
  const module = await run(`go mod download -json go.etcd.io/etcd/server/v3@v${added}`);
  const { Sum: checksum, GoModSum: wrong } = jsonIn(module.output);
  await assert.rejects(run(`${start} -c 'etcdPatches=3.8.0=${checksum}'`, ready), /not a supported minor/);
  await assert.rejects(run(`${start} -c 'etcdPatches=${added}=${wrong}'`, ready), /wrong checksum/);

  const cloud = await run(`${start} -c 'etcdPatches=${added}=${checksum}'`, ready);
  try {
    await nanny('etcdctl demo -- put before patch');
    await nanny('fleet patch --version 3.6 --bake-minutes 0 --fast');
    await until(
      'the fleet patch to end',
      async () => (await nanny('fleet status')).includes(`${added}: done`),
      {
        deadlineMs: 400_000,
        everyMs: 5_000,
      },
    );
    const members = jsonIn(await nanny('etcdctl demo -- endpoint status --cluster -w json 2>/dev/null'));
    assert.deepEqual(
      members.map(({ Status }) => Status.version),
      [added, added, added],
    );
    assert.match(await nanny('etcdctl demo -- get before'), /patch/);
  } finally {
    await cloud.interrupt();
  }

  await place.run(`npm install ${testedCdk}`);
  const synth = `npx --no-install cdk synth -q --no-notices --app 'node node_modules/etcd-nanny/bin/app.mjs'`;
  await assert.rejects(run(`${synth} -c 'etcdPatches=${added}=${wrong}'`), /wrong checksum/);
  await run(`${synth} -c 'etcdPatches=${added}=${checksum}'`);
  await run(`grep -F '${added}=${checksum}' cdk.out/etcd-nanny-c1-fleet.assets.json`);
  return `${from} to ${added}`;
}
