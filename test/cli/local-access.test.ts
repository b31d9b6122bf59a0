import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ambiguousArns, teamArns } from '../../lib/policies/api-roles.ts';
import { teamRoles } from '../../lib/policies/team-roles.ts';
import { CredentialStore } from '../../local/iam/credentials.ts';
import { Iam } from '../../local/iam/iam.ts';
import { withCnames } from '../../local/services/servicediscovery/cnames.ts';
import { createSts } from '../../local/services/sts/index.ts';
import { accountId, region, startEndpoint, type TestEndpoint, user } from '../local/support/endpoint.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
let state: string;
let stacks: object;

const writeCloud = (url: string, apiUrl = url) =>
  writeFileSync(join(state, 'cloud.json'), JSON.stringify({ url, apiUrl, port: 4760, region, ...user }));

beforeEach(async () => {
  world = await createCliWorld();
  state = join(world.dir, 'state');
  mkdirSync(state);
  writeCloud(world.url);
  world.hooks.before = (_method, url) => {
    if (url === '/_local/stacks') return Response.json(stacks);
    return url === '/_local/status' ? Response.json({ pid: 1, stateDir: state }) : undefined;
  };
});
afterEach(() => world.close());

describe('local start', () => {
  const flags = [
    '-c',
    'cells=2',
    '-c',
    'backupCopy={"region":"a=b"}',
    '--region',
    'us-west-2',
    '--peer',
    'first',
  ];

  test('passes on the settings, the Region and the peer, also through --detach', async () => {
    let again: readonly string[] = [];
    await world.run(['local', 'start', '--state', state, '--detach', ...flags], {
      startBackground: async (args) => {
        again = args;
        return { pid: 43, follow: async () => ({ ready: true }) };
      },
    });
    let given: unknown;
    await world.run([...again], {
      startLocalCloud: async (options) => {
        given = options;
        return { url: world.url, apiUrl: world.url, stopped: Promise.resolve(), stop: async () => {} };
      },
      interrupted: async () => 'SIGINT',
    });
    expect(given).toMatchObject({
      settings: { cells: '2', backupCopy: '{"region":"a=b"}' },
      region: 'us-west-2',
      peer: join(world.dir, 'first'),
    });
  });

  test('refuses a setting without a value', async () => {
    const { code, err } = await world.run(['local', 'start', '--state', state, '-c', 'cells']);
    expect([code, err]).toEqual([2, expect.stringContaining('write -c key=value')]);
  });
});

describe('local env', () => {
  let sts: TestEndpoint;
  beforeEach(async () => {
    const shared = { credentials: new CredentialStore({ accountId }), iam: new Iam({ accountId, region }) };
    sts = await startEndpoint(createSts({ accountId }, shared).services, shared);
  });
  afterEach(() => sts.close());

  async function withPolicy(text: string) {
    writeCloud(sts.url, world.url);
    writeFileSync(join(world.dir, 'acme.json'), text);
    return world.run(['local', 'env', '--url', world.url, '--policy', 'acme.json', '--json']);
  }

  test("prints the administrator's variables, and unsets those of an earlier policy", async () => {
    const { out } = await world.run(['local', 'env', '--state', state]);
    expect(out.split('\n')).toEqual(
      expect.arrayContaining([
        `export AWS_ENDPOINT_URL=${world.url}`,
        `export AWS_ACCESS_KEY_ID=${user.accessKeyId}`,
        'unset AWS_SESSION_TOKEN',
      ]),
    );
  });

  test("with the statement of the API reference, its credentials reach only that tenant's routes", async () => {
    const page = readFileSync(new URL('../../docs/reference/api.md', import.meta.url), 'utf8');
    const { json } = await withPolicy(/^### IAM.*?```json\n(.*?)```/ms.exec(page)![1]!);
    const { caller } = sts.credentials.find(json.variables.AWS_ACCESS_KEY_ID)!;
    const effectOn = (path: string) => {
      const resource = `arn:aws:execute-api:${region}:${accountId}:abc/$default/GET${path}`;
      return sts.iam.decide(caller, { action: 'execute-api:Invoke', resource }).effect;
    };
    expect(caller.principalArn).toMatch(/:federated-user\/acme$/);
    expect(['/v1/tenants/acme', '/v1/tenants/acme-2'].map(effectOn)).toEqual(['allow', 'implicit-deny']);
  });

  test.each(teamRoles)(
    "takes the policy of a team's %s, although it is longer than STS allows",
    async (role) => {
      const api = `arn:aws:execute-api:${region}:${accountId}:abc123`;
      const team = { name: 'machine-learning', prefix: 'machine-learning-' };
      const statement = (Effect: string, Resource: string[]) => ({
        Effect,
        Action: 'execute-api:Invoke',
        Resource,
      });
      writeCloud(sts.url, `${world.url}/_api/abc123`);
      const policy = [statement('Allow', teamArns(api, role, team)), statement('Deny', ambiguousArns(api))];
      writeFileSync(join(world.dir, 'team.json'), JSON.stringify(policy));
      const { json } = await world.run([
        'local',
        'env',
        '--url',
        world.url,
        '--policy',
        'team.json',
        '--json',
      ]);
      const { caller } = sts.credentials.find(json.variables.AWS_ACCESS_KEY_ID)!;
      const effectOn = (tenantId: string) =>
        sts.iam.decide(caller, {
          action: 'execute-api:Invoke',
          resource: `${api}/$default/GET/v1/tenants/${tenantId}`,
        }).effect;
      expect(['machine-learning-db', 'acme'].map(effectOn)).toEqual(['allow', 'implicit-deny']);
    },
  );

  test.each([
    ['Effect: Allow', /cannot be read as JSON/],
    ['3', /neither an IAM policy nor a statement/],
    ['{"Action": "*"}', /refuses the policy .* Effect is missing/],
  ])('explains what is wrong with the policy %s', async (text, message) => {
    const { code, out, err } = await withPolicy(text);
    expect([code, `${out}${err}`]).toEqual([2, expect.stringMatching(message)]);
  });

  test('commands sign with temporary credentials only if these are for this local cloud', async () => {
    async function signerAt(AWS_ENDPOINT_URL: string) {
      const env = {
        AWS_ENDPOINT_URL,
        AWS_ACCESS_KEY_ID: 'ASIANARROW',
        AWS_SECRET_ACCESS_KEY: 's',
        AWS_SESSION_TOKEN: 't',
      };
      let signature = '';
      await world.run(['list', '--state', state], {
        env,
        fetch: (input, init) => {
          signature = new Request(input, init).headers.get('authorization') ?? '';
          return fetch(input, init);
        },
      });
      return /Credential=(\w+)/.exec(signature)?.[1];
    }
    expect([await signerAt(world.url), await signerAt(sts.url)]).toEqual(['ASIANARROW', user.accessKeyId]);
  });
});

describe('local cname', () => {
  const names = new Map([['acme.c1.etcd-nanny.internal', ['127.20.0.4']]]);
  const refresh = async () =>
    writeFileSync(
      join(state, 'hosts'),
      [...withCnames(state, names)].map(([name, [address]]) => `${address} ${name}\n`).join(''),
    );
  const cname = (...args: string[]) =>
    world.run(['local', 'cname', ...args, '--state', state], { sleep: refresh });
  beforeEach(refresh);

  test('returns when the name resolves, and after --delete when it no longer does', async () => {
    expect((await cname('Etcd.example.com.', 'acme.c1.etcd-nanny.internal')).out).toBe(
      'etcd.example.com points to acme.c1.etcd-nanny.internal: 127.20.0.4',
    );
    expect((await cname('etcd.example.com', '--delete')).code).toBe(0);
    expect(readFileSync(join(state, 'hosts'), 'utf8')).not.toContain('example');
  });

  test.each([
    [['etcd.example.com', 'typo.internal'], /typo.internal is not the DNS name of a running tenant/],
    [['https://etcd.example.com', 'typo.internal'], /is not a DNS name/],
    [['etcd.example.com'], /either a target or --delete/],
    [['etcd.example.com', '--delete'], /has no CNAME record/],
  ])('refuses %j', async (args, message) => {
    expect((await cname(...args)).err).toMatch(message);
  });
});

test('local stacks lists the built-in stacks too, and shows the outputs of one', async () => {
  const stack = (name: string) => ({
    name,
    status: 'CREATE_COMPLETE',
    outputs: { Url: name },
    resources: [],
  });
  stacks = { stacks: [stack('shop')], builtIn: [stack('etcd-nanny-state')] };
  const run = (...args: string[]) => world.run(['local', 'stacks', ...args, '--state', state]);
  expect((await run()).out).toMatch(/etcd-nanny-state .* built-in\nshop .* local deploy/);
  expect((await run('--json')).json.stacks).toEqual([stack('shop')]);
  expect((await run('--stack', 'etcd-nanny-state')).out).toBe(
    'etcd-nanny-state: CREATE_COMPLETE\n  Url = etcd-nanny-state',
  );
  expect((await run('--stack', 'other')).err).toMatch(/has no stack "other"/);
});
