import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import { world } from './support/cloud/cloud.ts';
import { cloudPort } from './support/cloud/free-port.ts';
import { until } from './support/cloud/until.ts';
import { commandsIn, newReader, pageText, type Reader } from './support/scenarios/reader.ts';

/**
 * The disaster recovery guide, typed into a shell on the two sites of the local cloud's guide. The client gets its
 * certificate and its endpoint once, before the disaster. Only the CLI, the AWS CLI and etcdctl are used.
 */
// The suite `overwritten` follows the omitted section.
const guide = pageText('docs/guides/disaster-recovery.md').replace(
  /^## Recover overwritten backups$.*?(?=^## )/ms,
  '',
);
const [, localGuide = ''] = /(^## Try an IAM policy$.*)^## Inject faults$/ms.exec(
  pageText('docs/guides/local-cloud.md'),
)!;
const documented = [...commandsIn(guide), ...commandsIn(localGuide)];
const typed = new Set<string>();

const minute = 60_000;
const slowly = { deadlineMs: 4 * minute, everyMs: 5_000 };
const ownName = 'etcd.acme.example.com';
type Site = 'first' | 'standby';

let reader: Reader;
const ports: Partial<Record<Site, number>> = {};

/** Runs a command with this test's own folders and ports, and leaves /etc/hosts alone. */
async function run(command: string, codes?: number[]): Promise<string> {
  const site = /local start .*?--state \/tmp\/(\w+)/.exec(command)?.[1] as Site | undefined;
  if (site !== undefined) ports[site] ??= await cloudPort();
  const placed = site ? `${command.replace(/ --port \d+/, '')} --port ${ports[site]} --no-hosts` : command;
  return reader.run(placed.replaceAll('/tmp/', `${reader.home}/`), codes);
}

/** Types the one documented command that contains `part`. */
function type(part: string, { edit = (line: string) => line, codes = [0] } = {}): Promise<string> {
  const lines = [...new Set(documented)].filter((line) => line.includes(part));
  expect(lines, part).toHaveLength(1);
  typed.add(lines[0]!);
  return run(edit(lines[0]!), codes);
}

/** Types a command from the guide's prose. */
function typeInline(command: string, more = '', codes = [0]): Promise<string> {
  expect(guide).toContain(`\`${command}\``);
  return run(`${command} ${more}`, codes);
}

const select = (site: Site) =>
  type('local env --state', { edit: (line) => line.replace('/tmp/first', `/tmp/${site}`) });

/** Points the CNAME record to the name that `nanny get` shows at the selected site. */
async function pointCname(): Promise<string> {
  const [name] = /acme\.c1\.[\w-]+\.internal/.exec(await typeInline('nanny get', 'acme'))!;
  return type('local cname', { edit: (line) => line.replace('acme.c1.etcd-nanny.internal', name) });
}

const client = (args: string, codes = [0]) =>
  type('local run', { edit: (line) => `echo '. client/etcd.sh; etcdctl ${args}' | ${line}`, codes });
const keys = async () => (await client('get --prefix k/ --keys-only')).split('\n').filter(Boolean);

/** Step 2 of a failover, repeated until everything up to `revision` has arrived and the old cluster is quiet. */
const preview = (revision: number, loss: string) =>
  until(
    `a preview that reaches revision ${revision}`,
    async () => {
      const text = await type('--dry-run', { codes: [0, 1] });
      expect(text).toMatch(new RegExp(`^acme +planned +${revision} .* ${loss}`, 'm'));
      return !text.includes('may still take');
    },
    slowly,
  );

/** @returns the revision of the write */
const put = async (key: string): Promise<number> =>
  JSON.parse(await client(`put ${key} 1 --write-out=json`)).header.revision;
const revisions = { saved: 0, atStandby: 0 };

beforeAll(async () => {
  reader = newReader((await world.etcdBinaries(defaultVersion)).etcdctl);
});
afterAll(async () => {
  for (const site of Object.keys(ports)) await run(`nanny local stop --state /tmp/${site}`);
  reader?.dispose();
});

test('prepare: two sites, and a tenant with a name of its own', { timeout: 15 * minute }, async () => {
  expect(await type('-c backupCopy=')).toContain('etcd-nanny-copy belongs in us-west-2');
  expect(await type('--peer')).toMatch(/Provisioning standby-guard, standby-state, .*etcd-nanny-copy/);
  await select('first');
  await type('create acme');
  await type('--dns-names');
  await type('--endpoints own');
  expect(readFileSync(join(reader.home, 'client/etcd.env'), 'utf8')).toContain(
    `ETCDCTL_ENDPOINTS=https://${ownName}:2379\n`,
  );
  await pointCname();
  await put('k/in-snapshot');
  await typeInline('nanny backup create', 'acme --wait');
  revisions.saved = await put('k/in-delta');
});

test('a caller with the policy for one tenant can use only that tenant', async () => {
  const [, statement = ''] = /^### IAM.*?```json\n(.*?)```/ms.exec(pageText('docs/reference/api.md'))!;
  writeFileSync(join(reader.home, 'acme.json'), statement);
  await type('--policy acme.json');
  expect(await type('nanny get acme')).toContain('available');
  expect(await type('nanny list', { codes: [1] })).toContain('federated-user/acme');
  await type('local env)');
  expect(await run('nanny list')).toMatch(/^acme /m);
});

test('drills: the copy is verified, and a clone has the data', { timeout: 15 * minute }, async () => {
  const outputs = await type('local stacks');
  expect(outputs).toContain('PagesTopicArn');
  const [, copyFunction = ''] = /CopyFunctionName = (\S+)/.exec(outputs)!;
  await type('> event.json');
  // The first site is still selected: the Region in the command decides where the call goes.
  await until(
    'a drill that finds both keys',
    async () => {
      await type('aws lambda invoke', { edit: (line) => line.replace('<CopyFunctionName>', copyFunction) });
      const { acme } = JSON.parse(readFileSync(join(reader.home, 'drills.json'), 'utf8'));
      return acme.state === 'verified' && acme.message.includes('2 keys');
    },
    slowly,
  );
  await until(
    'nanny check to report the copy',
    async () => /✓ Second site .* 1 tenant verified there/.test(await typeInline('nanny check', '', [0, 1])),
    slowly,
  );

  await select('standby');
  const sources = await type('nanny sources', { edit: (line) => line.replace(/<.*>/, '"$NANNY_URL"') });
  expect(sources).toMatch(/^acme +available .* tier=gold +verified/m);
  await type('--into acme-rehearsal');
  expect(await run('nanny etcdctl acme-rehearsal -- get k/in-delta')).toContain('k/in-delta');
  await type('delete acme-rehearsal');
});

test('fail over: the unchanged client reads and writes at the standby', {
  timeout: 15 * minute,
}, async () => {
  await type('local stop');
  expect(await client('--command-timeout=2s get k/in-delta', [1])).toContain('deadline exceeded');
  await preview(revisions.saved, 'later writes');
  expect(await type('--label tier=gold --yes')).toMatch(/^acme +restored /m);
  expect(await type('--all --yes')).toMatch(/^acme +restored /m);
  expect(await pointCname()).toContain('acme.c1.standby.internal');
  expect(await keys()).toEqual(['k/in-delta', 'k/in-snapshot']);
  revisions.atStandby = await put('k/at-standby');
});

test('fail back: the same client finds every write at the first site', { timeout: 20 * minute }, async () => {
  await run('nanny local stop --state /tmp/standby');
  await run('nanny local start --detach --no-demo --state /tmp/standby -c backupCopy=us-east-1');
  await run(
    'nanny local start --detach --no-demo --state /tmp/first -c restoreSources=standby-000000000000-us-east-1',
  );
  await select('first');
  await typeInline('nanny delete acme --yes --wait');
  await select('standby');
  await typeInline('nanny hibernate acme --wait');
  await select('first');
  await preview(revisions.atStandby, 'none');
  expect(await type('--all --yes')).toMatch(/^acme +restored /m);
  expect(await pointCname()).toContain('acme.c1.etcd-nanny.internal');
  expect(await keys()).toEqual(['k/at-standby', 'k/in-delta', 'k/in-snapshot']);
  const revision = await put('k/back');
  expect(revision).toBeGreaterThan(revisions.atStandby);

  // The standby can take the next failover.
  await typeInline('nanny backup create', 'acme --wait');
  await select('standby');
  await typeInline('nanny delete acme --yes --wait');
  await preview(revision, 'later writes');
  await type('--dry-run');
});

test('every command of the guides was typed, except for those of the CDK', () => {
  expect(documented.filter((line) => !typed.has(line) && !line.includes('cdk '))).toEqual([]);
});
