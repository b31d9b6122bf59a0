import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { App } from 'aws-cdk-lib';
import { beforeAll, describe, expect, it } from 'vitest';
import { parseConfig } from '../../../lib/config.ts';
import { addDeployment } from '../../../lib/deployment.ts';
import { lookupProblems } from '../lookups.ts';
import { flat, type Json, lastingContext, localContext, synthesize, templatesOnly } from '../synth.ts';

interface BuiltStack {
  readonly text: string;
  readonly after: readonly string[];
}

/** Without cdk-nag and CloudFormation's rules, which other suites apply to the same constructs. */
function build(settings: Record<string, unknown>): Map<string, BuiltStack> {
  const outdir = mkdtempSync(path.join(tmpdir(), 'etcd-nanny-cells-'));
  process.env.CDK_VALIDATION = 'false';
  try {
    const { context } = JSON.parse(
      readFileSync(path.resolve(import.meta.dirname, '../../../cdk.json'), 'utf8'),
    );
    const app = new App({
      outdir,
      treeMetadata: false,
      context: { ...context, ...templatesOnly },
    });
    addDeployment(app, parseConfig({ ...lastingContext, backupCopy: 'us-west-2', ...settings }));
    return new Map(
      app
        .synth()
        .stacks.map(({ stackName, templateFullPath, dependencies }) => [
          stackName,
          { text: readFileSync(templateFullPath, 'utf8'), after: dependencies.map(({ id }) => id) },
        ]),
    );
  } finally {
    delete process.env.CDK_VALIDATION;
    rmSync(outdir, { recursive: true, force: true });
  }
}

describe('the 20th cell', () => {
  let before: Map<string, BuiltStack>;
  let after: Map<string, BuiltStack>;
  beforeAll(() => {
    before = build({ cells: 19, maxTenants: 5_700 });
    after = build({ cells: 20, maxTenants: 6_000 });
  }, 600_000);

  it('adds four stacks, and changes no other cell, also with a higher limit of tenants', () => {
    expect([...after.keys()].filter((name) => !before.has(name)).sort()).toEqual(
      ['alarms', 'fleet', 'functions', 'network'].map((part) => `prod-c20-${part}`),
    );
    const changed = [...before].filter(([name, { text }]) => after.get(name)?.text !== text);
    expect(changed.map(([name]) => name)).toEqual(['prod-control-plane']);
  });

  it('changes only the limit of tenants in the control plane', () => {
    const rest = (stacks: Map<string, BuiltStack>) =>
      stacks.get('prod-control-plane')!.text.replace(/"MAX_TENANTS":"\d+"/, '');
    expect(rest(after)).toBe(rest(before));
  });

  it("leaves every stack within CloudFormation's quotas", () => {
    for (const [name, { text }] of after) {
      const { Resources, Outputs = {} } = JSON.parse(text);
      expect(Object.keys(Resources).length, name).toBeLessThanOrEqual(500);
      expect(Object.keys(Outputs).length, name).toBeLessThanOrEqual(200);
      expect(lookupProblems(Resources), name).toEqual([]);
      expect(text.length, name).toBeLessThan(1_000_000);
    }
  });

  it('has its own join routes, and depends on no other cell', () => {
    expect(after.get('prod-c20-functions')?.text).toContain('AWS::ApiGateway::Stage');
    const needed = [...after].flatMap(([name, stack]) => (name.includes('-c20-') ? stack.after : []));
    expect(needed.filter((name) => /-c(?!20-)\d+-/.test(name))).toEqual([]);
  });

  it("deploys the first cells' functions before the control plane, and all alarms after it", () => {
    expect(
      after
        .get('prod-control-plane')
        ?.after.filter((name) => name.endsWith('-functions'))
        .sort(),
    ).toEqual(['c1', 'c2', 'c3'].map((id) => `prod-${id}-functions`));
    for (const id of ['c1', 'c20'])
      expect(after.get(`prod-${id}-alarms`)?.after).toContain('prod-control-plane');
  });
});

describe('a cell', () => {
  it.each([
    ['functions', 'Custom::CellRegistration'],
    ['alarms', 'Custom::CellAdmission'],
  ])('has a guard in its %s stack that is deleted first', async (part, type) => {
    const { Resources } = (await synthesize(localContext)).templates[`etcd-nanny-c1-${part}`];
    const [id, guard] = Object.entries<Json>(Resources).find(([, { Type }]) => Type === type)!;
    const others = Object.keys(Resources).filter(
      (other) => other !== id && !other.startsWith('Registration'),
    );
    expect(others.length).toBeGreaterThan(5);
    expect(others.filter((other) => !guard.DependsOn.includes(other))).toEqual([]);
  });

  it("shares only its controllers' queues, its restore function and its members' logs with the API", async () => {
    const app = await synthesize(localContext);
    const shared = Object.values(app.templates)
      .flatMap(({ Resources }) => Object.entries<Json>(Resources))
      .filter(([, { Properties }]) => JSON.stringify(Properties?.Tags ?? []).includes('"etcd-nanny:api"'))
      .filter(([, { Type }]) => /Queue$|Function$|LogGroup$/.test(Type))
      .map(([id]) => id.replace(/[0-9A-F]{8}$/, ''));
    const queues = app.of('AWS::SQS::Queue').filter(({ Properties }) => Properties.RedrivePolicy);
    expect(shared.sort()).toEqual(
      [
        'CellC1RestoreFunction',
        'MemberLogs',
        ...queues.map(({ logicalId }) => logicalId.slice(0, -8)),
      ].sort(),
    );
    const policy = app.of('AWS::IAM::Policy').find(({ logicalId }) => logicalId.startsWith('ApiRole'));
    const wide = flat(policy?.Properties.PolicyDocument.Statement).filter(({ Resource }: Json) =>
      /:\*$/.test(Resource),
    );
    expect(wide.map(({ Condition }: Json) => Condition)).toEqual(
      Array(3).fill({ StringEquals: { 'aws:ResourceTag/etcd-nanny:api': 'etcd-nanny' } }),
    );
  });
});
