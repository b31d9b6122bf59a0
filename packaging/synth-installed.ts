import { ConfigError } from '../lib/config.ts';
import { createApp } from '../lib/create-app.ts';

/** The installed package's counterpart of local/runtime/synth-main.ts. It needs only the user's CDK, not cdk-nag. */
const [outdir = '', given = '{}'] = process.argv.slice(2);
try {
  createApp({ outdir, context: JSON.parse(given), treeMetadata: false }).synth();
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
