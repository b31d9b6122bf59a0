import { ConfigError } from '../../lib/config.ts';
import { createApp } from '../../lib/create-app.ts';

/**
 * Entry of the process that synthesizes the CDK app for the local cloud: `synth-main.ts <outdir> <context as JSON>`.
 * It leaves cdk-nag and CloudFormation's rules to `cdk synth` and the tests of the templates.
 */
const [outdir = '', context = '{}'] = process.argv.slice(2);
try {
  createApp({ outdir, context: JSON.parse(context), treeMetadata: false, validation: false }).synth();
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
