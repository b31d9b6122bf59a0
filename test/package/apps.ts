import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A tenant in a stack, and a whole deployment beside it. */
const body = `
const app = new App({ outdir: process.env.OUTDIR });
const stack = new Stack(app, 'shop');
const etcd = new EtcdTenant(stack, 'acme', { members: 3, version: '3.6' });
new CfnOutput(stack, 'Endpoint', { value: etcd.dnsEndpoint });
const settings = { cells: 1, nodeImageUri: '111122223333.dkr.ecr.eu-west-1.amazonaws.com/nanny:1' };
const stage = new EtcdNannyStage(app, 'Prod', { settings });
const names = [stage.deployment.state, stage.deployment.controlPlane].map(({ stackName }) => stackName);
const { stacks } = app.synth();
const made = stacks.flatMap(({ template }) => Object.values(template.Resources)) as { Type: string }[];
if (!made.some(({ Type }) => Type === 'Custom::EtcdTenant')) throw new Error('There is no tenant.');
console.log('synthesized', stacks.length, names.join());
`;
const untyped = body.replace(' as { Type: string }[]', '');
const imports = `import { App, CfnOutput, Stack } from 'aws-cdk-lib';
import { EtcdNannyStage, EtcdTenant } from 'etcd-nanny';
`;
const requires = `const { App, CfnOutput, Stack } = require('aws-cdk-lib');
const { EtcdNannyStage, EtcdTenant } = require('etcd-nanny');
`;

const files: Readonly<Record<string, string>> = {
  'app.mjs': imports + untyped,
  'app.cjs': requires + untyped,
  // Compiled for both module systems: each has types of its own.
  'src/esm.mts': imports + body,
  'src/common.cts': imports + body,
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      module: 'NodeNext',
      target: 'ES2022',
      strict: true,
      rootDir: 'src',
      outDir: 'out',
      types: ['node'],
    },
    include: ['src'],
  }),
  'tenant.test.js': `const { App, Stack } = require('aws-cdk-lib');
const { Template } = require('aws-cdk-lib/assertions');
const { EtcdTenant } = require('etcd-nanny');
test('the stack has a tenant of three members', () => {
  const stack = new Stack(new App(), 'shop');
  new EtcdTenant(stack, 'acme', { members: 3 });
  Template.fromStack(stack).hasResourceProperties('Custom::EtcdTenant', { TenantId: 'acme', Spec: { members: 3 } });
});
`,
};

/** What the apps need besides the package. A user's app may have a newer CDK than the tests, so these take the newest. */
export const toolsOfApps = ['aws-cdk-lib@latest', 'constructs@latest', 'typescript', '@types/node', 'jest'];

export const apps: Readonly<Record<string, string>> = {
  'an ESM app': 'node app.mjs',
  'a CommonJS app': 'node app.cjs',
  'a TypeScript app': 'npx --no-install tsc && node out/esm.mjs && node out/common.cjs',
  'a test with jest': 'npx --no-install jest',
};

export function writeApps(folder: string): void {
  mkdirSync(join(folder, 'src'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}
