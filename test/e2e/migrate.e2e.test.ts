import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { nannyOf } from './support/cloud/processes.ts';
import { recordsOf } from './support/cloud/record.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { finishMigration, startMigrate, succeeds } from './support/scenarios/migrating.ts';
import { type SourceOptions, startSource } from './support/scenarios/source-cluster.ts';
import { rootClient } from './support/scenarios/tenant-users.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(() => cloud?.dispose());

const atOnce = ['--yes', '--no-rehearsal'];

/** A three-member source with some history, and the commands for its migration. */
async function scene(tenantId: string, options: SourceOptions = {}) {
  const source = await startSource(options);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') await printTimelines(cloud, [tenantId]);
    await source.dispose();
    await cloud.cli('delete', tenantId, '--yes', '--no-final-backup');
  });
  for (const command of ['put kept 1', 'put gone 1', 'put kept 2', 'del gone', 'compact 4', 'put late 1'])
    await source.ctl(...command.split(' '));
  const inTenant = async (...args: string[]) => {
    const ctl = await etcdctl(cloud, tenantId);
    return ctl.run(...args).finally(() => ctl.dispose());
  };
  return {
    source,
    inTenant,
    migrate: (command: string, ...args: string[]) => startMigrate(cloud, source, command, tenantId, ...args),
    /** The clusters that clients can find and that accept a write. */
    async writable(): Promise<string[]> {
      const { endpoints = [] } = await cloud.tenant(tenantId).catch(() => ({ endpoints: [] }));
      const tenant = endpoints.length > 0 && (await inTenant('put', 'probe', 'x')) === 'OK';
      return [...((await source.takesWrites()) ? ['source'] : []), ...(tenant ? ['tenant'] : [])];
    },
  };
}

describe('sources', () => {
  test('etcd 3.4 with a password and no TLS keeps its keys, users and request limits', async () => {
    const flags = ['--max-txn-ops=777', '--max-request-bytes=3145728', `--quota-backend-bytes=${2 ** 32}`];
    const { source, migrate, inTenant } = await scene('old', { minor: '3.4', security: 'password', flags });
    // This release removes the last revision's entry in such a compaction.
    await source.ctl('del', 'late');
    await source.ctl('compact', '7');
    const keys = await source.ctl('get', '', '--prefix');
    expect((await succeeds(migrate('cutover', '--yes'))).stderr).toContain('lets any user change users');
    expect((await cloud.tenant('old')).spec).toMatchObject({
      quotaMiB: 4096,
      maxTxnOps: 777,
      maxRequestKiB: 3072,
    });
    expect(await inTenant('--user=root:secret', 'get', '', '--prefix')).toBe(keys);
    expect(await source.takesWrites()).toBe(false);
    await finishMigration(cloud, source, 'old');
    expect(await cloud.cliBelow('backup', 'verify', 'old', '--wait')).toMatchObject({ code: 0 });
  });

  test('etcd 3.7 with mutual TLS, compacted at its last revision, becomes a tenant of 3.7', async () => {
    const { source, migrate, inTenant } = await scene('new', { minor: '3.7', security: 'mutual-tls' });
    await source.ctl('del', 'late');
    await source.ctl('compact', '7');
    await succeeds(migrate('prepare'));
    // The later commands work as they are printed, without the options of the first.
    await succeeds(startMigrate(cloud, { env: {} }, 'new', ...atOnce));
    expect((await cloud.tenant('new')).version).toMatch(/^3\.7\./);
    expect(await inTenant('get', '', '--prefix')).toBe('kept\n2');
    await finishMigration(cloud, { ...source, env: {} }, 'new');
  });

  test.each(['3.4', '3.5'] as const)(
    'a stopped etcd %s is migrated from the data directories of a majority',
    async (minor) => {
      const { source, migrate, inTenant } = await scene(`stopped-${minor.at(-1)}`, {
        minor,
        hasWalDir: true,
      });
      await succeeds(migrate('prepare'));
      const [first, ...others] = source.dataDirs.map((each) => [
        '--from-snapshot',
        each,
        '--wal-dir',
        `${each}-wal`,
      ]);
      const refusalOf = async (...args: string[]) =>
        (await migrate('cutover', '--yes', ...args).ended).stderr;
      expect(await refusalOf(...first!)).toContain('The source still runs');
      await source.ctl('put', 'late', '2');
      // The data is then recognized by its keys instead of its hash.
      if (minor === '3.5') await source.ctl('compact', '7');
      await source.ctl('user', 'list');
      const hash = JSON.parse(await source.ctl('endpoint', 'hashkv', '-w', 'json'))[0].HashKV.hash;
      await source.stop('SIGTERM');
      expect(await refusalOf(...first!.slice(0, 2))).toContain('pass that directory as --wal-dir');
      expect(await refusalOf(...first!)).toMatch(
        /2 of the 3 members were not read.*--accept-risk missing-writes/,
      );
      const { stdout } = await succeeds(migrate('cutover', '--yes', ...others.flat(), '--finish', '--json'));
      expect(JSON.parse(stdout).tenant.migration).toMatchObject({
        stage: 'finished',
        attempt: { expected: { revision: 7, hash } },
      });
      expect(await inTenant('get', 'late', '--print-value-only')).toBe('2');
    },
  );

  test('files that are foreign, in use or incomplete are refused unless the user accepts that risk', async () => {
    const { source, migrate } = await scene('files', { members: 1, flags: ['--backend-batch-interval=10m'] });
    const { source: other } = await scene('unused', { members: 1 });
    await succeeds(migrate('prepare', '--members', '1'));
    const [own, foreign] = [source, other].map(({ dataDirs }) => `${dataDirs[0]}.db`);
    await Promise.all([source.ctl('snapshot', 'save', own!), other.ctl('snapshot', 'save', foreign!)]);
    await source.ctl('put', 'only-in-the-log', '1');
    await source.stop();
    const from = (path = '', ...more: string[]) =>
      migrate('cutover', '--yes', '--from-snapshot', path, ...more);
    for (const [path, refusal] of [
      [foreign, /lists other members.*--accept-risk other-data/],
      [other.dataDirs[0], /in use by a running etcd/],
      [source.dataDirs[0], /has applied its log up to.*--accept-risk missing-writes/],
      [own, /has no write-ahead log.*--accept-risk missing-writes/],
    ] as const)
      expect(await from(path).ended).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
    expect((await succeeds(from(own, '--accept-risk', 'missing-writes'))).stderr).toMatch(
      /Warning: .* may lack/,
    );
  });

  test('etcd 3.5 is refused near its quota, and a change of NOSPACE under its fence fails the cutover', async () => {
    const full = await scene('full', { minor: '3.5', members: 1, flags: ['--quota-backend-bytes=1048576'] });
    expect((await full.migrate('cutover', ...atOnce).ended).stderr).toContain('one request could raise it');
    const { source, migrate, writable } = await scene('nospace', { minor: '3.5', members: 1 });
    const run = migrate('cutover', ...atOnce, '--members', '1');
    await run.meanwhile(/^Uploaded/, async () => {
      for (const action of [1, 2]) await source.client().call('alarm', { action, memberId: '1', alarm: 1 });
    });
    expect((await run.ended).stderr).toContain('the fence is listed, but writes are accepted');
    expect(await writable()).toEqual(['source']);
  });

  test('wrong input gets a message, and changes nothing', async () => {
    const { source } = await scene('wrong', {
      minor: '3.4',
      members: 1,
      security: 'password',
      flags: ['--enable-v2'],
    });
    const [url = ''] = source.urls;
    await fetch(`${url}/v2/keys/old`, { method: 'PUT', body: new URLSearchParams({ value: 'x' }) });
    for (const [env, args, message] of [
      [{ ETCDCTL_ENDPOINTS: '127.0.0.1:1' }, [], 'Check --endpoints'],
      [{ ETCDCTL_ENDPOINTS: url.replace('http', 'https') }, [], 'write its URL with http://'],
      [{ ETCDCTL_USER: '' }, [], 'has authentication enabled'],
      [{ ETCDCTL_USER: 'root:wrong' }, [], 'Check --user and its password'],
      [{ ETCDCTL_USER: 'alice:one' }, [], 'needs a user with the role root'],
      [{}, [], 'keys in the v2 API'],
      [{}, ['--ignore-v2-keys', '--members', '2'], 'members'],
    ] as const) {
      const run = startMigrate(cloud, { env: { ...source.env, ...env } }, 'wrong', '--yes', ...args);
      const { code, stderr } = await run.ended;
      expect({ failed: code !== 0, stderr }).toEqual({
        failed: true,
        stderr: expect.stringContaining(message),
      });
      expect(stderr).not.toMatch(/Internal error|secret/);
    }
    await expect(cloud.tenant('wrong')).rejects.toThrow('There is no tenant');
    expect(await source.takesWrites()).toBe(true);
  });
});

test('a 5 s lock whose owner moves 60 s late never has two owners', async () => {
  const { source, migrate } = await scene('lock');
  const key = Buffer.from('lock');
  const acquire = async (client: EtcdClient) => {
    const { id } = await client.call('leaseGrant', { ttl: '5' });
    const compare = [{ key, target: 1 }] as never;
    const { succeeded } = await client.call('txn', {
      compare,
      success: [{ put: { key, lease: id } }] as never,
    });
    return succeeded ? id : undefined;
  };
  let through: EtcdClient | undefined = source.client();
  const id = (await acquire(through))!;
  let ownedUntil = 0;
  const owner = (async () => {
    for (; through !== undefined; await sleep(500)) {
      const sentAt = Date.now();
      const renewed = await through.call('leaseKeepAlive', { id }).catch(() => undefined);
      if (renewed?.ttl === '5') ownedUntil = sentAt + 5_000;
    }
  })();
  onTestFinished(() => {
    through = undefined;
  });
  await succeeds(migrate('cutover', ...atOnce));
  const client = await rootClient(cloud, 'lock');
  onTestFinished(() => client.close());
  const contend = async (ms: number) => {
    for (const end = Date.now() + ms; Date.now() < end; await sleep(500))
      expect(await acquire(client)).toBeUndefined();
    expect(ownedUntil).toBeGreaterThan(Date.now());
  };
  await contend(60_000);
  through = client;
  await contend(8_000);
  // The first renewal on the tenant has ended the grace.
  through = undefined;
  await owner;
  await until('the lock to be free', () => acquire(client), { deadlineMs: 20_000 });
  expect(Date.now()).toBeGreaterThan(ownedUntil);
});

describe('a cutover is rolled back, and the source serves on, after', () => {
  const uploaded = /^Uploaded the copy/;

  test('a disarm, Ctrl-C, and the end of --max-pause', async () => {
    const { source, migrate, writable } = await scene('undone');
    const disarmed = migrate('cutover', ...atOnce);
    await disarmed.meanwhile(uploaded, () => source.ctl('alarm', 'disarm'));
    expect((await disarmed.ended).stderr).toContain('rolled back: the fence was lifted by something else');
    expect(await writable()).toEqual(['source']);

    const interrupted = migrate('cutover', ...atOnce);
    await interrupted.meanwhile(/^Fenced/, async () => interrupted.signal('SIGINT'));
    expect((await interrupted.ended).stderr).toContain('rolled back: it was interrupted');
    expect(await writable()).toEqual(['source']);

    const late = migrate('cutover', ...atOnce, '--max-pause', '3s');
    await late.meanwhile(/^Fenced/, () => sleep(3_500));
    expect((await late.ended).stderr).toContain('rolled back: --max-pause (3 s) has passed');
    expect(await writable()).toEqual(['source']);
    expect((await cloud.cli('timeline', 'undone')).stdout).toContain('The fence is lifted');
  });

  test.each(['3.4', '3.6'] as const)('a change of a password in etcd %s', async (minor) => {
    const { source, migrate, writable } = await scene(`password-${minor.at(-1)}`, {
      minor,
      security: 'password',
    });
    const run = migrate('cutover', ...atOnce);
    const post = async (path: string, body: object, authorization?: string) => {
      const answer = await fetch(`${source.urls[0]}/v3/auth/${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: authorization ? { authorization } : {},
      });
      expect(answer.status).toBe(200);
      return (await answer.json()) as { token: string };
    };
    const { token } = await post('authenticate', { name: 'root', password: 'secret' });
    await run.meanwhile(uploaded, () => post('user/changepw', { name: 'alice', password: 'two' }, token));
    expect((await run.ended).stderr).toMatch(/rolled back: .*password/);
    expect(await writable()).toEqual(['source']);
  });

  test('a damaged upload', async () => {
    const { migrate, writable } = await scene('damaged');
    await succeeds(migrate('prepare'));
    const { url: endpoint, region, credentials, registry } = cloud.cloud;
    const s3 = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
    onTestFinished(() => s3.destroy());
    const Bucket = registry.resourcesOfType('AWS::S3::Bucket')[0]!.ref;
    // The members must not download the copy before it is damaged.
    const nannies = (await cloud.tenant('damaged')).members.map(
      ({ name }) => nannyOf(cloud.stateDir, name)!.pid,
    );
    const run = migrate('cutover', ...atOnce);
    await run.meanwhile(/^Fenced/, async () => nannies.forEach((pid) => void process.kill(pid, 'SIGSTOP')));
    try {
      await run.says(uploaded);
      const Key = (await recordsOf(cloud).read('damaged')).migration!.attempt!.key;
      const Body = await (await s3.send(new GetObjectCommand({ Bucket, Key }))).Body!.transformToByteArray();
      Body[Body.length - 100]! ^= 1;
      await s3.send(new PutObjectCommand({ Bucket, Key, Body }));
    } finally {
      for (const pid of nannies) process.kill(pid, 'SIGCONT');
    }
    expect((await run.ended).stderr).toMatch(/rolled back: .*(SHA-256|altered)/);
    expect(await writable()).toEqual(['source']);
  });
});

test.each([
  ['created', /^Created /, []],
  ['rehearsing', /^Saved a snapshot/, []],
  ['fenced', /^Fenced/, ['--no-rehearsal']],
  ['saved', /^Saved a snapshot/, ['--no-rehearsal']],
  ['uploaded', /^Uploaded/, ['--no-rehearsal']],
  ['verified', /^Verified/, ['--no-rehearsal']],
  ['committed', /^Committed/, ['--no-rehearsal']],
])(
  'killed when it has %s, a second run leaves exactly one cluster that takes writes',
  async (step, line, flags) => {
    const { migrate, writable, inTenant } = await scene(step);
    const first = migrate('cutover', '--yes', ...flags);
    await first.says(line);
    first.signal('SIGKILL');
    await first.ended;
    await succeeds(migrate('cutover', ...atOnce));
    expect(await writable()).toEqual(['tenant']);
    expect(await inTenant('get', 'late', '--print-value-only')).toBe('1');
    expect(existsSync(join(tmpdir(), `nanny-migrate-${(await cloud.tenant(step)).id}`))).toBe(false);
  },
);

describe('after the cutover', () => {
  test.each([1, 3] as const)(
    'finish ends an abandoned lease, and an abort keeps one that has moved, with %i members',
    async (members) => {
      const tenantId = `leases-${members}`;
      const { source, migrate } = await scene(tenantId, { members, minor: members === 1 ? '3.5' : '3.6' });
      const old = source.client();
      const [moved, abandoned] = await Promise.all([1, 2].map(() => old.call('leaseGrant', { ttl: '12' })));
      let renew = (): Promise<unknown> =>
        Promise.all([moved!, abandoned!].map((lease) => old.call('leaseKeepAlive', lease)));
      const timer = setInterval(() => renew().catch(() => undefined), 1_000);
      onTestFinished(() => clearInterval(timer));
      await succeeds(migrate('cutover', ...atOnce, '--members', '1'));
      const client = await rootClient(cloud, tenantId);
      onTestFinished(() => client.close());
      renew = () => client.call('leaseKeepAlive', moved!);
      const finish = migrate('finish');
      await until('a lease to end', async () => (await client.call('leaseList', {})).leases.length < 2);
      finish.signal('SIGINT');
      expect((await finish.ended).stderr).toMatch(/To continue: nanny .*migrate finish/);
      expect((await client.call('leaseList', {})).leases).toEqual([{ id: moved!.id }]);
      expect(Number((await old.call('leaseTimeToLive', moved!)).ttl)).toBeLessThan(0);
      const abort = migrate('abort', '--yes');
      await abort.says(/^Lifted the fence/);
      expect((await old.call('leaseKeepAlive', moved!)).ttl).toBe('12');
      await succeeds(abort);
    },
  );

  test('an abort gives the source back while the tenant has taken no write, even if it is killed once', async () => {
    const { migrate, writable } = await scene('back');
    await succeeds(migrate('cutover', ...atOnce));
    // The source has no authentication, so it cannot undo a change of users.
    expect(await cloud.cli('user', 'set', 'back', 'app', '--prefix', '/app/')).toMatchObject({
      code: 0,
    });
    const first = migrate('abort', '--yes');
    await first.says(/seal members/);
    first.signal('SIGKILL');
    await succeeds(migrate('abort', '--yes'));
    expect(await writable()).toEqual(['source']);
  });

  test('an abort is refused after a write, and a write to the source fails the finish', async () => {
    const { source, migrate, inTenant, writable } = await scene('diverged');
    await succeeds(migrate('cutover', ...atOnce));
    await inTenant('put', 'new', '1');
    expect((await migrate('abort', '--yes').ended).stderr).toMatch(/cannot be aborted.*backup download/);
    expect(await writable()).toEqual(['tenant']);

    const finish = migrate('finish');
    await finish.says(/Stop it now/);
    await source.ctl('alarm', 'disarm');
    await source.ctl('put', 'lost', '1');
    expect(await finish.ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('SOURCE HAS TAKEN WRITES'),
    });
    expect((await cloud.cli('get', 'diverged')).stdout).toContain('writes that this tenant lacks');
    await source.stop('SIGTERM');
    expect(await migrate('finish', '--from-snapshot', source.dataDirs[0]!).ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('SOURCE HAS TAKEN WRITES'),
    });
    expect((await migrate('finish').ended).code).toBe(2);
    await succeeds(migrate('finish', '--source-stopped'));
  });
});
