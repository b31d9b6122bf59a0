import { type App, Validations } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { type AppOptions, createApp } from './create-app.ts';

/**
 * The app of a checkout, which cdk-nag checks: used by bin/app.ts and by the tests.
 * @throws ConfigError
 */
export function buildApp(options: AppOptions = {}): App {
  const app = createApp(options);
  Validations.of(app).addPlugins(new AwsSolutionsChecks(app));
  return app;
}
