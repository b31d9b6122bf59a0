/**
 * `npm run package:matrix`: the package as a user installs it, in empty folders outside of the repository, with each Node that it is for.
 * It runs every command of the README and of docs/getting-started (documented/steps.ts), which needs the AWS CLI, and
 * writes their output to .cache/documented-commands.txt. It prints elapsed seconds and, in brackets, CPU seconds.
 *   -- --quick           the tarball with this Node alone; the oldest Node runs a few commands: what CI runs
 *   -- --node 20,22      these versions of Node
 *   -- --only cloud,apps one or more of: cloud (the local cloud), client (the example of etcd-nanny/client), apps (the constructs), git (an install from
 *                        the repository), and trial (trial.ts), patch (added-patch.ts), paste (paste.ts) and cold (cloud, from the tarball and
 *                        from the repository, with empty caches), which run only if they are named
 *   -- --npm 10,12       for paste: these versions of npm
 *   -- --shell zsh       for paste: zsh, bash or both
 *   -- --tarball FILE    a package that is there already
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { defaultCacheDir } from '../../node-image/binaries/cache.ts';
import { freePort } from '../e2e/support/cloud/free-port.ts';
import { takeAddedPatch } from './added-patch.ts';
import { apps, toolsOfApps, writeApps } from './apps.ts';
import { followDocs } from './documented/follow.ts';
import { read } from './documented/pages.ts';
import { useOldestNode } from './oldest-node.ts';
import { pasteTrial } from './paste.ts';
import { countPackages, emptyPlace, nodeOf, type Place, type Ran } from './place.ts';
import { testedCdk } from './tested-cdk.ts';
import { followTrial } from './trial.ts';
import { useTypedClient } from './typed-client.ts';

type Note = (what: string, result: string) => void;

const root = resolve(import.meta.dirname, '../..');
const cache = join(root, '.cache');
const { values } = parseArgs({
  options: {
    quick: { type: 'boolean' },
    node: { type: 'string' },
    only: { type: 'string', default: 'cloud,client,apps,git' },
    tarball: { type: 'string' },
    npm: { type: 'string', default: '10,11,12' },
    shell: { type: 'string', default: 'zsh,bash' },
  },
});
const env = { ...process.env, NANNY_ETCD_DIR: process.env.NANNY_ETCD_DIR ?? defaultCacheDir };
const oldest = '20.19';
const versions = values.quick ? ['24'] : (values.node ?? `${oldest},22,24`).split(',');
const seconds = (value: number): string => `${value.toFixed(1)} s`;
const times = (ran: Ran): string => `${seconds(ran.seconds)} (${ran.cpuSeconds.toFixed(1)})`;
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
const parts = values.only.split(',').filter((part) => part !== 'git' || !values.quick);
const folders: string[] = [];
const rows = new Map<string, string[]>();

// Ends through the `exit` event, which stops the commands that were left running.
process.once('SIGINT', () => process.exit(130));

try {
  let packed = values.tarball;
  for (const wanted of versions) {
    const node = await nodeOf(wanted, cache, env);
    const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
    const note = (what: string, result: string): void => {
      console.log(`Node ${version}: ${what}: ${result}`);
      rows.set(what, [...(rows.get(what) ?? []), result]);
    };
    note('Node', version.slice(1));
    if (parts.includes('paste')) await pasteInEachShell(node, note);
    if (parts.every((part) => part === 'paste')) continue;
    packed ??= pack();
    const tarball = resolve(packed);
    const size = megabytes(statSync(tarball).size);
    if (parts.includes('trial')) await followTrial(newPlace(node), tarball, note);
    if (parts.includes('patch'))
      note('an etcd patch that the package does not list', await takeAddedPatch(newPlace(node), tarball));
    if (parts.includes('cold')) await startWithEmptyCaches(node, tarball, note);
    if (parts.every((part) => ['trial', 'patch', 'paste', 'cold'].includes(part))) continue;
    const place = newPlace(node);
    const installed = await place.run(`npm install ${tarball}`);
    note(`\`npm install ${basename(tarball)}\``, times(installed));
    const used = execFileSync('du', ['-sb', join(place.folder, 'node_modules')], { encoding: 'utf8' });
    note(
      'on disk, packages',
      `${megabytes(Number.parseInt(used, 10))}, ${countPackages(place.folder)} (packed ${size})`,
    );
    for (const name of ['etcd-nanny', 'nanny'])
      note(`\`npx ${name} --version\``, times(await place.run(`npx --no-install ${name} --version`)));
    await place.run('npx --no-install etcd-nanny docs docs/runbooks/README.md');
    // A rule of a later CDK must not fail the user's synth.
    await place.run(
      'grep -c validateAgainstDefaultRules node_modules/etcd-nanny/dist/js/cdk.json | grep -x 0',
    );
    if (parts.some((part) => part !== 'git')) await installCdk(place);
    if (values.quick) await loadWithOldestNode(place);
    if (parts.includes('cloud') || parts.includes('client')) await startCloud(place, parts, note);
    if (parts.includes('apps')) await synthesize(place, note);
    if (!parts.includes('git')) continue;
    const other = newPlace(node);
    const fromGit = await other.run(installFromGit());
    await other.run('npx --no-install etcd-nanny --version');
    note('`npm install git+<repository>`', times(fromGit));
  }
} finally {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
}
for (const [index, [what, results]] of [...rows].entries()) {
  console.log(`| ${[index === 0 ? '' : what, ...results].join(' | ')} |`);
  if (index === 0) console.log(`|---|${'---:|'.repeat(results.length)}`);
}

function pack(): string {
  execFileSync('npm', ['run', 'package'], {
    cwd: root,
    env: { ...process.env, npm_config_loglevel: 'warn' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  return join(root, 'dist', `etcd-nanny-${JSON.parse(read('package.json')).version}.tgz`);
}

function installFromGit(): string {
  const commit = execFileSync('git', ['-C', root, 'rev-parse', 'HEAD'], { encoding: 'utf8' }).trim();
  return `npm install --allow-git=root git+file://${root}#${commit}`;
}

/** A new user's first start: npm has cached nothing, and the local cloud has to get etcd. */
async function startWithEmptyCaches(node: string, tarball: string, note: Note): Promise<void> {
  const installs = { 'the tarball': `npm install ${tarball}`, 'a Git URL': installFromGit() };
  for (const [source, install] of Object.entries(installs)) {
    const npmCache = mkdtempSync(join(tmpdir(), 'etcd-nanny-npm-cache-'));
    folders.push(npmCache);
    const place = newPlace(node, { ...env, npm_config_cache: npmCache, NANNY_ETCD_DIR: undefined });
    const noteSource: Note = (what, result) => note(`from ${source} with empty caches: ${what}`, result);
    noteSource('`npm install`', times(await place.run(install)));
    await installCdk(place);
    await startCloud(place, ['cloud'], noteSource);
  }
}

async function pasteInEachShell(node: string, note: Note): Promise<void> {
  for (const npm of values.npm.split(','))
    for (const shell of values.shell.split(','))
      note(
        `the manual's trial in ${shell} with npm ${npm}`,
        await pasteTrial(newPlace(node), shell, npm, values.tarball),
      );
}

async function installCdk({ folder, run }: Place): Promise<void> {
  if (!values.quick) return void (await run(`npm install ${testedCdk}`));
  // The CDK takes longest to install, and this run does not test its installation.
  for (const name of ['aws-cdk-lib', 'constructs', 'aws-cdk', '.bin/cdk'])
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
}

async function loadWithOldestNode({ run }: Place): Promise<void> {
  const node = await nodeOf(oldest, cache, env);
  await run(`${node} node_modules/etcd-nanny/bin/nanny.mjs --help`);
  await run(`${node} --require etcd-nanny --eval 0`);
}

function newPlace(node: string, variables: NodeJS.ProcessEnv = env): Place {
  const place = emptyPlace(node, variables);
  folders.push(resolve(place.folder, '..'));
  return place;
}

/** The main job: a local cloud, and the documented commands against it. */
async function startCloud(place: Place, wanted: readonly string[], note: Note): Promise<void> {
  const started = await place.run(
    `npx --no-install etcd-nanny local start --port ${await freePort()} --no-hosts`,
    {
      until: /Ready: http/,
    },
  );
  const { seconds: took, silentSeconds } = started;
  try {
    const key = await place.run('npx --no-install etcd-nanny etcdctl demo -- get hello');
    if (!key.output.includes('written ')) throw new Error(`The tenant has lost its key: ${key.output}`);
    await useOldestNode(place, await nodeOf(oldest, cache, env));
    const state = join(place.folder, '../home/.local/state/etcd-nanny');
    if (wanted.includes('client'))
      note(
        'the example of `etcd-nanny/client`',
        await useTypedClient(place, await nodeOf(oldest, cache, env)),
      );
    if (!wanted.includes('cloud')) return;
    mkdirSync(cache, { recursive: true });
    const transcript = join(cache, 'documented-commands.txt');
    note('the documented commands', `${await followDocs(place, { state, transcript })} work`);
  } finally {
    await started.interrupt();
  }
  note('`etcd-nanny local start` until the tenant `demo` is ready', seconds(took));
  note('…its longest silence', seconds(silentSeconds));
}

async function synthesize(place: Place, note: Note): Promise<void> {
  if (!values.quick) await place.run(`npm install ${toolsOfApps.join(' ')}`);
  writeApps(place.folder);
  for (const [name, command] of Object.entries(apps).slice(0, values.quick ? 1 : undefined))
    note(`\`EtcdTenant\` and \`EtcdNannyStage\` in ${name}`, times(await place.run(command)));
}
