import { type Outcome, warning } from './finding.ts';

export const trialPage = 'docs/getting-started/deploy.md#a-trial';

/** A warning, so that the check still passes. */
export const notForProduction: Outcome = warning(
  'this is a trial deployment, which is not for production',
  'By default, tenants have one member, and cdk destroy deletes all backups. For production, deploy without the setting trial.',
);
