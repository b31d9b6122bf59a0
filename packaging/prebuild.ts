import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { nodeImageUri } from '../local/runtime/node-image.ts';
import { readyVpcCidr } from './prebuilt-cloud.ts';
import { runNode } from './run-node.ts';

/** Files that only people and the CDK CLI read. */
const needless = /^(?:tree|validation-report)\.json$|\.metadata\.json$/;

/** Synthesizes the app as the local cloud runs it. At each start ready-build.ts puts in what depends on the machine. */
export async function synthesizeOnce(root: string, directory: string): Promise<void> {
  const context = { nodeImageUri, ephemeral: true, vpcCidr: readyVpcCidr, 'aws:cdk:bundling-stacks': [] };
  const script = path.join(root, 'local', 'runtime', 'synth-main.ts');
  await runNode([script, directory, JSON.stringify(context)], root);
  for (const name of readdirSync(directory)) {
    const file = path.join(directory, name);
    if (needless.test(name)) rmSync(file);
    // In the package the functions' code is where bundleFunctions puts it, not in this checkout.
    else if (name.endsWith('.assets.json'))
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(`${root}/lambdas/`, '../../lambdas/'));
  }
}
