import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { App } from 'aws-cdk-lib';
import { ConfigError, parseConfig } from '../lib/config.ts';
import { addDeployment } from '../lib/deployment.ts';

/** The installed package's counterpart of local/runtime/synth-main.ts. It needs only the user's CDK, not cdk-nag. */
const [outdir, given = '{}'] = process.argv.slice(2);
const { context } = JSON.parse(readFileSync(join(import.meta.dirname, '../cdk.json'), 'utf8'));
try {
  const app = new App({ outdir, context, postCliContext: JSON.parse(given), treeMetadata: false });
  addDeployment(app, parseConfig(app.node.getAllContext()));
  app.synth();
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
