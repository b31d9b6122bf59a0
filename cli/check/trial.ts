import { type Check, warning } from './finding.ts';

/** A warning, so that the check still passes. */
export const trialCheck: Check<unknown> = {
  id: 'trial',
  title: 'Trial',
  page: 'docs/getting-started/deploy.md#a-trial',
  run: async () =>
    warning(
      'this is a trial deployment, which is not for production',
      'By default, tenants have one member, and cdk destroy deletes all backups. For production, deploy without the setting trial.',
    ),
};
