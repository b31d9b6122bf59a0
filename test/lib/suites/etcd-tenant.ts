import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { App, CfnParameter, Duration, RemovalPolicy, Stack, Validations } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import { AwsSolutionsChecks } from 'cdk-nag';
import { afterAll, describe, expect, it, test } from 'vitest';
import { EtcdTenant, type EtcdTenantProps } from '../../../lib/index.ts';
import { lookupProblems } from '../lookups.ts';
import { flat, type Json } from '../synth.ts';

const folders: string[] = [];
afterAll(() => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

function synth(build: (stack: Stack) => void): Json {
  const outdir = mkdtempSync(path.join(tmpdir(), 'etcd-tenant-'));
  folders.push(outdir);
  const app = new App({
    outdir,
    context: {
      'aws:cdk:bundling-stacks': [],
      '@aws-cdk/core:validateAgainstDefaultRules': true,
      '@aws-cdk/aws-iam:minimizePolicies': true,
    },
  });
  build(new Stack(app, 'shop'));
  Validations.of(app).addPlugins(new AwsSolutionsChecks(app));
  app.synth();
  return JSON.parse(readFileSync(path.join(outdir, 'shop.template.json'), 'utf8'));
}

const synthTenant = (props: EtcdTenantProps = {}, id = 'acme') =>
  synth((stack) => void new EtcdTenant(stack, id, props));
const all = (template: Json, type: string): Json[] =>
  Object.values<Json>(template.Resources).filter(({ Type }) => Type === type);
const one = (template: Json, type: string): Json => {
  const found = all(template, type);
  expect(found).toHaveLength(1);
  return found[0];
};
/** The one function that manages tenants. */
const handlerOf = ({ Resources }: Json): Json =>
  one(
    {
      Resources: Object.entries(Resources).flatMap(([id, each]) =>
        /^EtcdTenantHandler/.test(id) ? [each] : [],
      ),
    },
    'AWS::Lambda::Function',
  );
const refusal = (props: object, id = 'acme'): string => {
  try {
    new EtcdTenant(new Stack(new App(), 'shop'), id, props as EtcdTenantProps);
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error('nothing was refused');
};

describe('EtcdTenant', () => {
  // Validated by cdk-nag and CloudFormation's rules as a side effect: they fail the synth.
  const template = synthTenant({ members: 5, backup: { drillHours: 12 }, deletionProtection: true });

  it('sends only the given properties, and leaves the rest to the deployment', () => {
    const { Properties } = one(template, 'Custom::EtcdTenant');
    expect(Properties).toMatchObject({
      TenantId: 'acme',
      Spec: { members: 5, backup: { drillHours: 12 }, deletionProtection: true },
      CredentialsDays: 90,
      FinalBackup: true,
      Adopt: false,
      TimeoutMinutes: 50,
      ServiceTimeout: '3300',
    });
    expect(Properties).not.toHaveProperty('User');
    expect(Object.keys(Properties.Spec)).toEqual(['members', 'backup', 'deletionProtection']);
  });

  it('finds the API of the deployment in the same account by itself', () => {
    const { Variables } = handlerOf(template).Properties.Environment;
    expect(Variables.API_URL).toEqual({
      'Fn::GetStackOutput': {
        StackName: 'etcd-nanny-control-plane',
        OutputName: 'ApiUrl',
        Region: { Ref: 'AWS::Region' },
      },
    });
  });

  it('reads outputs of the deployment only where CloudFormation supports it', () => {
    expect(JSON.stringify(template)).not.toMatch(/"Fn::Split":\["[^"]*",\{"Fn::GetStackOutput"/);
    expect(JSON.stringify(template)).toContain('"OutputName":"ApiId"');
    expect(handlerOf(template).Properties.RecursiveLoop).toBe('Allow');
  });

  it('has only the permissions that it needs on its own tenant, without a wildcard', () => {
    const statements = all(template, 'AWS::IAM::Policy').flatMap(
      ({ Properties }) => Properties.PolicyDocument.Statement,
    );
    const api = statements.filter(({ Action }: Json) => [Action].flat().includes('execute-api:Invoke'));
    const routes = api.flatMap(({ Resource }: Json) =>
      Resource.map((arn: Json) =>
        JSON.stringify(arn)
          .replace(/^.*default\//, '')
          .replace(/"\]\]\}$/, ''),
      ),
    );
    expect(routes).toEqual([
      'DELETE/v1/tenants/acme',
      'GET/v1/tenants/acme',
      'GET/v1/tenants/acme/connection',
      'GET/v1/tenants/acme/credentials',
      'GET/v1/tenants/acme/operations',
      'GET/v1/tenants/acme/users',
      'PATCH/v1/tenants/acme/stack-resources',
      'PATCH/v1/tenants/acme/users',
      'POST/v1/tenants/acme/credentials',
      'POST/v1/tenants/acme/plan',
      'PUT/v1/tenants/acme',
    ]);
    expect(statements.filter(({ Resource }: Json) => JSON.stringify(Resource).includes('*'))).toEqual([]);
  });

  it('checks daily whether its credentials have to be renewed', () => {
    const { Properties } = one(template, 'AWS::Events::Rule');
    expect(Properties.ScheduleExpression).toBe('rate(1 day)');
    expect(JSON.stringify(flat(Properties.Targets[0].Input))).toMatch(/Renew.*TenantId.*acme.*SecretArn/);
  });

  it('asks for a certificate without a common name at once and at each renewal, when told so', () => {
    const nameless = synthTenant({ commonName: false });
    expect(one(nameless, 'Custom::EtcdTenant').Properties.CommonName).toBe('false');
    expect(JSON.stringify(flat(one(nameless, 'AWS::Events::Rule').Properties.Targets[0].Input))).toMatch(
      /CommonName.*false/,
    );
    expect(JSON.stringify(template)).not.toContain('CommonName');
  });

  it('becomes a new resource with its own permissions when the name changes, so that the old tenant can still be deleted', () => {
    const ids = (template: Json) =>
      Object.entries<Json>(template.Resources)
        .filter(([, { Type }]) => ['Custom::EtcdTenant', 'AWS::SecretsManager::Secret'].includes(Type))
        .map(([id]) => id);
    const access = (template: Json) => Object.keys(template.Resources).find((id) => id.includes('Access'));
    const other = synthTenant({ tenantName: 'beta' });
    expect(ids(other).filter((id) => ids(template).includes(id))).toEqual([]);
    expect(one(other, 'Custom::EtcdTenant').DependsOn).toContain(access(other));
    expect(access(other)).not.toBe(access(template));
  });

  it('serves all tenants of a stack by one function, and looks up the API once', () => {
    const two = synth((stack) => {
      new EtcdTenant(stack, 'acme');
      new EtcdTenant(stack, 'beta', { deploymentName: 'etcd-nanny' });
    });
    handlerOf(two);
    expect(lookupProblems(two)).toEqual([]);
    expect(all(two, 'AWS::SecretsManager::Secret')).toHaveLength(2);
  });

  it.each([
    [RemovalPolicy.SNAPSHOT, 'Delete', true],
    [RemovalPolicy.DESTROY, 'Delete', false],
    [RemovalPolicy.RETAIN, 'Retain', false],
  ] as const)('removalPolicy %s', (removalPolicy, policy, finalBackup) => {
    const tenant = one(synthTenant({ removalPolicy }), 'Custom::EtcdTenant');
    expect([tenant.DeletionPolicy, tenant.UpdateReplacePolicy]).toEqual([policy, policy]);
    expect(tenant.Properties.FinalBackup).toBe(finalBackup);
    expect(tenant.Properties.Retained).toBe(policy === 'Retain' || undefined);
  });
});

describe('a synth refuses', () => {
  test.each<[string, object, RegExp]>([
    ['an unknown field', { member: 3 }, /member is not a known field/],
    ['four members', { members: 4 }, /members must be 1, 3 or 5/],
    ['a word for a version', { version: 'latest' }, /version must be a version such as 3.6.18/],
    ['a prefix with a wildcard', { users: { app: { write: ['/app/*'] } } }, /users.app.write.0 .*wildcard/],
    ['a label with spaces around it', { labels: { team: ' pay' } }, /labels.team .*white space/],
    ['native gRPC on a version without it', { version: '3.6.13', grpc: 'native' }, /grpc cannot be native/],
    ['an unknown size', { size: 'huge' }, /size must be micro, mini, small/],
    ['a drill every 0 hours', { backup: { drillHours: 0 } }, /backup.drillHours must be at least 1/],
    [
      'an unknown field of the window',
      { maintenanceWindow: { days: ['mon'], start: '03:30', minutes: 60, zone: 'CET' } },
      /maintenanceWindow.zone is not a known field/,
    ],
    [
      'too little storage for the quota',
      { storageGiB: 5, quotaMiB: 8192 },
      /storageGiB is too small for a quota of 8192 MiB/,
    ],
    [
      'credentials that live for 5 hours',
      { credentialsLife: Duration.hours(5) },
      /credentialsLife must be from 3 to 365 whole days/,
    ],
    ['a timeout of 2 hours', { timeout: Duration.hours(2) }, /timeout must be from 1 to 55 whole minutes/],
    ['a reserved user', { user: 'etcd-peer' }, /user is reserved/],
    ['an unknown removal policy', { removalPolicy: 'keep' }, /removalPolicy must be RemovalPolicy.SNAPSHOT/],
    [
      'a name that ends in a hyphen',
      { tenantName: 'acme-' },
      /tenantName "acme-" must end with a letter or a digit/,
    ],
    ['a name with a capital letter', { tenantName: 'Acme' }, /tenantName must be 2 to 39 characters/],
  ])('%s', (_what, props, message) => {
    expect(refusal(props)).toMatch(message);
  });

  test('all mistakes at once, with the path of the construct', () => {
    const text = refusal({ members: 2, volumes: 'ebs', size: 'tiny' });
    expect(text).toMatch(/^EtcdTenant shop\/acme:\n/);
    expect(text.split('\n')).toHaveLength(4);
  });

  test('an id that cannot be the name of a tenant', () => {
    expect(refusal({}, 'Etcd')).toMatch(/tenantName is needed: the id "Etcd" cannot be/);
  });

  test('a value that is not known before the deploy', () => {
    const stack = new Stack(new App(), 'shop');
    const parameter = new CfnParameter(stack, 'Members', { type: 'Number' });
    const build = () => new EtcdTenant(stack, 'acme', { members: parameter.valueAsNumber as 3 });
    expect(build).toThrow(/members must be known when the app is synthesized/);
  });

  test('an ambiguous text', () => {
    const stack = new Stack(new App(), 'shop');
    expect(() => new EtcdTenant(stack, 'acme', { storageGiB: '1.500' })).toThrow(
      /storageGiB may mean 1\.5 or 1500/,
    );
  });

  test('two tenants of one name in a stack', () => {
    const stack = new Stack(new App({ context: { 'aws:cdk:bundling-stacks': [] } }), 'shop');
    new EtcdTenant(stack, 'acme');
    expect(() => new EtcdTenant(stack, 'other', { tenantName: 'acme' })).toThrow(
      /another tenant "acme" already/,
    );
  });
});

test('EtcdTenant takes values as on the command line, and puts no null into the template', () => {
  const template = synth(
    (stack) =>
      void new EtcdTenant(stack, 'acme', {
        storageGiB: '20 GB',
        version: 'v3.6',
        autoCompaction: 'off',
        autoscale: 'off',
        autoQuotaMiB: 'off',
        backup: { intervalMinutes: '1h' },
        maintenanceWindow: 'sat,sun 03:30 2h',
      }),
  );
  expect(one(template, 'Custom::EtcdTenant').Properties.Spec).toEqual({
    storageGiB: 20,
    version: '3.6',
    autoCompaction: { mode: 'off' },
    autoscale: 'off',
    autoQuotaMiB: 0,
    backup: { intervalMinutes: 60 },
    maintenanceWindow: { days: ['sat', 'sun'], start: '03:30', minutes: 120 },
  });
});

describe('EtcdTenant with a private API', () => {
  const apiUrl = 'https://abcdefghij.execute-api.eu-west-1.amazonaws.com/private';
  const vpcIn = (stack: Stack) =>
    ec2.Vpc.fromVpcAttributes(stack, 'Vpc', {
      vpcId: 'vpc-0123456789abcdef0',
      availabilityZones: ['eu-west-1a'],
      privateSubnetIds: ['subnet-0123456789abcdef1'],
      privateSubnetRouteTableIds: ['rtb-0123456789abcdef0'],
    });
  const functionOf = ({ Resources }: Json): Json =>
    Object.entries<Json>(Resources).find(([id]) => /^EtcdTenantHandler\w{8}Function\w{8}$/.test(id))?.[1];
  const idsOf = ({ Resources }: Json): string[] =>
    Object.keys(Resources).filter((id) => /Custom::EtcdTenant|::Secret$/.test(Resources[id].Type));

  it('runs its function in the VPC, and stays the same tenant as with the public API', () => {
    const template = synth(
      (stack) => void new EtcdTenant(stack, 'acme', { privateApi: { vpc: vpcIn(stack) } }),
    );
    expect(functionOf(template).Properties.VpcConfig.SubnetIds).toEqual(['subnet-0123456789abcdef1']);
    expect(JSON.stringify(template)).toContain('/private/PUT/v1/tenants/acme');
    expect(JSON.stringify(template)).not.toContain('$default');
    expect(idsOf(template)).toHaveLength(2);
    expect(idsOf(template)).toEqual(idsOf(synthTenant()));
  });

  it("is allowed the routes in the deployment's account", () => {
    const template = synth((stack) => {
      new EtcdTenant(stack, 'acme', { apiUrl, privateApi: { vpc: vpcIn(stack), account: '111122223333' } });
    });
    expect(JSON.stringify(template)).toContain(':111122223333:abcdefghij/private/PUT/v1/tenants/acme');
  });

  it('refuses properties that cannot work', () => {
    const stack = new Stack(new App(), 'shop');
    const vpc = vpcIn(stack);
    expect(refusal({ apiUrl })).toContain('privateApi is needed');
    expect(refusal({ privateApi: true })).toContain('privateApi must be { vpc }');
    expect(refusal({ privateApi: { vpc, account: '111122223333' } })).toContain('apiUrl is needed');
    expect(refusal({ privateApi: { vpc }, apiUrl: new URL(apiUrl).origin })).toContain(
      'must end in /private',
    );
    new EtcdTenant(stack, 'one', { privateApi: { vpc } });
    new EtcdTenant(stack, 'two', { privateApi: { vpc } });
    expect(() => new EtcdTenant(stack, 'three')).toThrow('privateApi must be the same for all tenants');
  });
});
