import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type CliResult,
  finished,
  repoDir,
  type TestCloud,
  testCloud,
  world,
} from './support/cloud/cloud.ts';
import { freePort } from './support/cloud/free-port.ts';
import { until } from './support/cloud/until.ts';
import { linesOf, listedCommandsOf } from './support/scenarios/documented.ts';

/**
 * Every command of README.md and docs/reference/cli.md, as it stands there and in an order in which one leads to the next. Where it has a
 * placeholder, or names a machine that is not ours, `as` is what a reader would type.
 */
interface Act {
  readonly line: string;
  readonly as?: string | (() => string | Promise<string>);
  /** On stdout or stderr. */
  readonly says: RegExp;
  readonly code?: number;
  /** The next command runs while this command's operation is still in progress. */
  readonly goesOn?: true;
}

let cloud: TestCloud;
/** The reader's own folder, in which all commands run. */
const home = mkdtempSync(join(tmpdir(), 'nanny-reader-'));
const bin = join(home, 'bin');
const minute = 60_000;

beforeAll(async () => {
  cloud = await testCloud();
  const { etcdctl } = await world.etcdBinaries('3.6.18', () => {});
  mkdirSync(bin);
  const programs = {
    nanny: `exec '${process.execPath}' '${join(repoDir, 'bin/nanny.ts')}' "$@"`,
    etcdctl: `exec '${etcdctl}' "$@"`,
    'kube-apiserver': 'printf "%s\\n" "$@"',
  };
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  }
});
afterAll(async () => {
  await cloud?.dispose();
  rmSync(home, { recursive: true, force: true });
});

const environment = () => ({
  ...process.env,
  PATH: `${bin}:${process.env.PATH}`,
  HOME: home,
  XDG_CONFIG_HOME: join(home, '.config'),
  XDG_CACHE_HOME: join(home, '.cache'),
  NANNY_URL: cloud.cloud.url,
});

function shell(command: string): Promise<CliResult> {
  const { program, args, env } = cloud.withNames('bash', '-c', command);
  return finished(
    spawn(program, args, {
      cwd: home,
      env: { ...environment(), ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    }),
  );
}

/** Waits until the tenant has no running operation, because the next command would be refused. */
const settled = (tenantId: string) =>
  until(
    `${tenantId} to be at rest`,
    async () => {
      const { items } = await cloud.api.call<{ items: { tenantId: string }[] }>({
        method: 'GET',
        path: '/v1/tenants',
      });
      if (!items.some((item) => item.tenantId === tenantId)) return true;
      const now = await cloud.tenant(tenantId);
      return now.operation === null && now.remediation === null && now.aside.length === 0;
    },
    { deadlineMs: 6 * minute },
  );

const follower = async () => (await cloud.tenant('acme')).members.find(({ isLeader }) => !isLeader)!.name;
const inHome = (line: string) => line.replaceAll('/etc/', `${home}/etc/`);

const throughTunnel = (command: string) =>
  [
    'nanny tunnel acme --port 23790 >tunnel.txt & tunnel=$!',
    'until grep -qs "until Ctrl-C" tunnel.txt; do sleep 0.2; done',
    command,
    'kill $tunnel; rm tunnel.txt; wait $tunnel',
  ].join('\n');

const firstCluster: Act[] = [
  { line: 'nanny create acme --wait', says: /Tenant "acme" is available/ },
  { line: 'nanny etcdctl acme -- put hello world', says: /OK/ },
  {
    line: 'eval "$(nanny connect acme)" && etcdctl get --prefix ""',
    says: /^hello\nworld$/m,
  },
  // For readers whose clients learn of new members at once: members then leave without waiting for them.
  {
    line: 'nanny update <tenant>',
    as: 'nanny update acme --client-refresh 0s',
    says: /clientRefreshSeconds 300 → 0/,
  },
  {
    line: 'nanny chaos',
    async as() {
      const member = await follower();
      return `nanny chaos stop-task ${member} --hard && until nanny timeline acme | grep "${member} is leaving"; do sleep 1; done`;
    },
    says: /stops immediately/,
  },
  { line: 'nanny create acme --members 3 --wait', says: /Tenant "acme" is available/ },
  { line: 'nanny connect acme --format env', says: /ETCDCTL_ENDPOINTS/ },
  {
    line: 'nanny resize acme --size medium --quota 4GiB --storage 20 --wait',
    says: /Tenant "acme" has size medium, 20 GiB ebs and a quota of 4096 MiB, after/,
  },
  { line: 'nanny get acme', says: /size medium/ },
];

const use: Act[] = [
  {
    line: 'nanny create <tenant>',
    as: 'nanny create ha --members 1 --wait',
    says: /Tenant "ha" is available/,
  },
  { line: 'nanny connect <tenant>', as: 'nanny connect acme --format json', says: /"endpoints"/ },
  { line: 'nanny connect acme --recipe go --user app --out ./app', says: /Written:.*\.go\b/s },
  {
    line: 'nanny connect ha --format patroni --user ha --out /etc/patroni/etcd',
    as: () => inHome('nanny connect ha --format patroni --user ha --out /etc/patroni/etcd'),
    says: /Written:\n.*patroni\.yml/,
  },
  {
    line: 'nanny kubernetes <tenant>',
    as: `nanny kubernetes k8s --out ${home}/k8s`,
    says: /--etcd-servers/,
  },
  {
    line: 'kube-apiserver $(nanny kubernetes k8s --out /etc/kubernetes/etcd) ...',
    as: () => inHome('kube-apiserver $(nanny kubernetes k8s --out /etc/kubernetes/etcd) ...'),
    says: /^--etcd-servers=https:/m,
  },
  { line: 'nanny etcdctl <tenant> [args...]', as: 'nanny etcdctl acme -- get hello', says: /world/ },
  {
    line: 'nanny cert issue <tenant>',
    as: 'nanny cert issue acme --user alice --out alice',
    says: /Certificate for "alice"/,
  },
  {
    line: 'nanny cert list <tenant>',
    as: 'nanny cert list acme',
    says: /alice/,
  },
  {
    line: 'nanny cert issue <tenant>',
    as: 'nanny cert issue acme --user bob --ttl 30d --out bob',
    says: /Certificate for "bob"/,
  },
  {
    line: 'nanny cert dismiss <tenant> [id]',
    as: 'nanny cert dismiss acme --user bob',
    says: /no longer warns/,
  },
  {
    line: 'nanny cert revoke <tenant> [certificate]',
    as: 'nanny cert revoke acme alice/client.pem --wait',
    says: /rejects the revoked certificate/,
  },
  {
    line: 'nanny tunnel <tenant>',
    as: [
      'nanny cert issue acme --user root --out root >/dev/null',
      throughTunnel(
        'etcdctl --endpoints https://127.0.0.1:23790 --cacert root/ca.pem --cert root/client.pem --key root/client-key.pem get hello',
      ),
    ].join('\n'),
    says: /^hello\nworld$/m,
  },
  { line: 'nanny list', says: /^acme /m },
  { line: 'nanny get <tenant>', as: 'nanny get acme', says: /acme/ },
  { line: 'nanny timeline <tenant>', as: 'nanny timeline acme', says: /certificate/ },
  { line: 'nanny operations <tenant> [operation]', as: 'nanny operations acme', says: /resize/ },
  { line: 'nanny completion <shell>', as: 'nanny completion bash', says: /complete / },
  { line: 'nanny docs [page]', as: 'nanny docs guides/undo', says: /Find and undo a change/ },
  { line: 'nanny zone list', says: /us-east-1a/ },
  { line: 'nanny versions', says: /\(default\)/ },
  { line: 'nanny cost', says: /a month/ },
  { line: 'nanny check', says: /✓/ },
  { line: 'nanny chaos', as: 'nanny chaos status', says: /No faults are active/ },
];

const change: Act[] = [
  {
    line: 'nanny scale <tenant>',
    as: 'nanny scale acme --members 5',
    says: /scale/,
    goesOn: true,
  },
  { line: 'nanny cancel <tenant> [operation]', as: 'nanny cancel acme', says: /scale/ },
  { line: 'nanny resize <tenant>', as: 'nanny resize acme --size small --wait', says: /has size small/ },
  { line: 'nanny upgrade <tenant>', as: 'nanny upgrade acme --wait', says: /runs etcd 3\.6/ },
  {
    line: 'nanny replace <tenant> <member>',
    as: async () => `nanny replace acme ${await follower()} --wait`,
    says: /is replaced/,
  },
  { line: 'nanny pause <tenant>', as: 'nanny pause acme', says: /is paused/ },
  { line: 'nanny resume <tenant>', as: 'nanny resume acme', says: /has resumed/ },
  { line: 'nanny approve <tenant>', as: 'nanny approve acme', says: /no recovery|nothing/i, code: 1 },
];

const backups: Act[] = [
  { line: 'nanny backup create <tenant>', as: 'nanny backup create acme --wait', says: /backup/i },
  { line: 'nanny backup list <tenant>', as: 'nanny backup list acme', says: /full/i },
  { line: 'nanny top <tenant>', as: 'nanny top acme', says: /hello/ },
  { line: 'nanny history <tenant> [names...]', as: 'nanny history acme hello --values', says: /world/ },
  {
    line: 'nanny diff <tenant> [names...]',
    as: 'date -u +%FT%TZ >before && sleep 2 && nanny etcdctl acme -- del hello && nanny diff acme --prefix hello --from "$(cat before)"',
    says: /deleted .*hello/,
  },
  {
    line: 'nanny undo <tenant> [names...]',
    as: 'nanny undo acme --prefix hello --to "$(cat before)" --yes && nanny etcdctl acme -- get hello',
    says: /^hello\nworld$/m,
  },
  { line: 'nanny backup verify <tenant>', as: 'nanny backup verify acme --wait', says: /is verified/ },
  {
    line: 'nanny restore <tenant>',
    as: 'nanny restore acme --to newest --yes --wait',
    says: /"acme" serves revision/,
  },
  { line: 'nanny hibernate <tenant>', as: 'nanny hibernate acme --wait', says: /is hibernated/ },
  { line: 'nanny wake <tenant>', as: 'nanny wake acme --wait', says: /is available again/ },
];

const fleet: Act[] = [
  { line: 'nanny list --export > tenants.yaml', says: /^(Only declared users are exported.*\s*)?$/ },
  {
    line: 'nanny apply -f tenants.yaml --dry-run',
    says: /0 tenants to create, 0 to change, 3 unchanged/,
  },
  {
    line: 'nanny apply -f tenants.yaml --wait',
    as: 'printf "%s\\n" --- "tenants: {test: {members: 1}, stage: {members: 1}}" >> tenants.yaml && nanny apply -f tenants.yaml --wait',
    says: /✓ test is created\.\n✓ stage is created\./,
  },
  { line: 'nanny apply', as: 'nanny apply -f tenants.yaml', says: /5 unchanged/ },
  {
    line: 'nanny fleet patch --version 3.6.18 --canary test,stage --bake-minutes 120',
    says: /3\.6\.18/,
  },
  { line: 'nanny fleet status', says: /3\.6\.18/ },
  { line: 'nanny fleet stop', says: /3\.6\.18/ },
  { line: 'nanny fleet resume', says: /3\.6\.18/ },
  {
    line: 'nanny fleet patch',
    says: /Specify a version: nanny fleet patch --version/,
    code: 2,
  },
];

const contexts: Act[] = [
  {
    line: 'nanny context set prod --url https://abc.execute-api.eu-west-1.amazonaws.com',
    as: () => `nanny context set prod --url ${cloud.cloud.url}`,
    says: /prod/,
  },
  { line: 'nanny context use prod', says: /Commands go to http/ },
  { line: 'nanny list --url prod', says: /^acme /m },
  { line: 'nanny context list', says: /prod/ },
  {
    line: 'nanny context set <name>',
    as: () => `nanny context set mine --url ${cloud.cloud.url}`,
    says: /mine/,
  },
  { line: 'nanny context use <name>', as: 'nanny context use mine', says: /Commands go to http/ },
  { line: 'nanny context list', says: /mine/ },
  { line: 'nanny context remove <name>', as: 'nanny context remove mine', says: /mine/ },
];

const end: Act[] = [
  { line: 'nanny label <tenant> [changes...]', as: 'nanny label ha team=data', says: /team=data/ },
  {
    line: 'nanny cert rotate-ca <tenant>',
    as: 'nanny cert rotate-ca ha --wait',
    says: /certificate authority/,
  },
  { line: 'nanny delete <tenant>', as: 'nanny delete acme --yes --wait', says: /Tenant "acme" is gone/ },
  { line: 'nanny deleted [tenant]', as: 'nanny deleted acme', says: /DELETED/ },
  { line: 'nanny delete <tenant>', as: 'nanny delete ha --yes --wait', says: /Tenant "ha" is gone/ },
];

const chapters = { firstCluster, use, change, backups, fleet, contexts, end };

/** Commands that cannot run alongside this cloud: the file that tests each of them, and a text that has to be in it. */
const elsewhere: Readonly<Record<string, readonly [file: string, says: string]>> = {
  'nanny check --pre': ['test/cli/check/pre.test.ts', "'check', '--pre'"],
  'nanny check --full --yes': ['test/e2e/check.e2e.test.ts', "'check', '--full', '--yes'"],
  'nanny logs <tenant> [member]': ['test/cli/logs.test.ts', "'logs'"],
  'nanny backup download <tenant>': ['test/cli/download.test.ts', "'download'"],
  'nanny availability [tenant]': ['test/e2e/unattended.e2e.test.ts', "'availability'"],
  'nanny acknowledge <tenant>': ['test/e2e/unattended.e2e.test.ts', "runbook('writes-lost')"],
  'nanny compare <tenant>': ['test/e2e/remediate-corrupt.e2e.test.ts', "'compare'"],
  'nanny targets <tenant>': ['test/cli/targets.test.ts', "'targets'"],
  'nanny cert renew <dir>': ['test/e2e/renewal.e2e.test.ts', 'nanny cert renew'],
  'nanny policy <role> <tenants...>': ['test/e2e/renewal.e2e.test.ts', 'nanny policy'],
  'nanny backup keep <tenant> <backup>': ['test/cli/support/retry-scenarios.ts', 'backup keep'],
  'nanny backup release <tenant> <backup>': ['test/cli/support/retry-scenarios.ts', 'backup release'],
  'nanny backup recover [tenants...]': ['test/cli/recover.test.ts', "'recover'"],
  'nanny sources [bucket]': ['test/e2e/failover.e2e.test.ts', "'sources'"],
  'nanny failover [tenants...]': ['test/e2e/failover.e2e.test.ts', "'failover'"],
  'nanny rebuild [tenants...]': ['test/e2e/rebuild.e2e.test.ts', "'rebuild'"],
  'nanny migrate prepare <tenant>': ['test/e2e/migrate.e2e.test.ts', "migrate('prepare'"],
  'nanny migrate rehearse <tenant>': ['test/e2e/migrate-clients.e2e.test.ts', "'rehearse'"],
  'nanny migrate cutover <tenant>': ['test/e2e/migrate.e2e.test.ts', "migrate('cutover'"],
  'nanny migrate finish <tenant>': ['test/e2e/migrate.e2e.test.ts', "migrate('finish'"],
  'nanny migrate abort <tenant>': ['test/e2e/migrate.e2e.test.ts', "migrate('abort'"],
  'nanny trust <tenant> <member>': ['test/e2e/remediate-corrupt.e2e.test.ts', "'trust'"],
  'nanny teams [team]': ['test/e2e/teams.e2e.test.ts', "'teams --json'"],
  'nanny usage [team]': ['test/e2e/teams.e2e.test.ts', "'usage', '--json'"],
  'nanny user list <tenant>': ['test/cli/users.test.ts', 'user list acme'],
  'nanny user set <tenant> <user>': ['test/e2e/support/scenarios/tenant-users.ts', "'user', 'set'"],
  'nanny user remove <tenant> <user>': ['test/e2e/users.e2e.test.ts', "'user', 'remove'"],
  'nanny kubectl <tenant> [args...]': ['test/e2e/kubernetes-kubectl.e2e.test.ts', "cli('kubectl'"],
  'nanny purge <deleted-tenant>': ['test/e2e/teams.e2e.test.ts', "'purge'"],
  'nanny kamaji <tenant>': ['test/e2e/kamaji.e2e.test.ts', "'kamaji'"],
  'nanny zone evacuate <zone>': ['test/e2e/zone-outage.e2e.test.ts', "'evacuate'"],
  'nanny zone resume <zone>': ['test/e2e/zone-outage.e2e.test.ts', "'resume'"],
  'nanny local': ['test/package/matrix.ts', 'etcd-nanny local start'],
  'nanny console': ['test/e2e/documented.e2e.test.ts', "'console', '--port'"],
};

test('every documented command is run here or in another test', () => {
  const documented = [
    ...linesOf('README.md'),
    ...linesOf('docs/reference/cli.md'),
    ...listedCommandsOf('docs/reference/cli.md'),
  ];
  const run = Object.values(chapters).flatMap((acts) => acts.map(({ line }) => line));
  expect(documented.length).toBeGreaterThan(60);
  expect(documented.filter((line) => !run.includes(line) && !(line in elsewhere))).toEqual([]);
  expect([...run, ...Object.keys(elsewhere)].filter((line) => !documented.includes(line))).toEqual([]);
  for (const [file, says] of Object.values(elsewhere))
    expect(readFileSync(join(repoDir, file), 'utf8')).toContain(says);
});

test.each(Object.entries(chapters))(
  '%s',
  async (_chapter, acts) => {
    for (const { line, as = line, says, code = 0, goesOn } of acts) {
      const command = typeof as === 'string' ? as : await as();
      const begin = performance.now();
      const result = await shell(command);
      console.log(`${((performance.now() - begin) / 1_000).toFixed(1)} s  ${command}`);
      const text = `${result.stdout}${result.stderr}`;
      expect({ command, code: result.code, text }).toEqual({
        command,
        code,
        text: expect.stringMatching(says),
      });
      expect(text).not.toMatch(/\.ts:\d+:\d+/);
      if (!goesOn) await settled('acme');
    }
  },
  20 * minute,
);

test(
  'nanny console',
  async () => {
    const child = spawn(
      process.execPath,
      [join(repoDir, 'bin/nanny.ts'), 'console', '--port', String(await freePort())],
      {
        env: environment(),
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    const result = finished(child);
    child.stdout.once('data', () => child.kill('SIGINT'));
    expect(await result).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/Console: http:\/\/127\.0\.0\.1:/),
    });
  },
  minute,
);
