import { buildApp } from '../lib/build-app.ts';
import { runApp } from '../lib/run-app.ts';

process.exitCode = runApp(buildApp, process.env);
