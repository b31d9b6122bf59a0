import { createApp } from '../lib/create-app.ts';
import { runApp } from '../lib/run-app.ts';

/**
 * The CDK app of the installed package; app.ts is that of a checkout. It leaves out cdk-nag, whose findings depend
 * on the version of the user's CDK.
 */
process.exitCode = runApp(createApp, process.env);
