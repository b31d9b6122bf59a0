import type { NextStep, TenantDocument } from '../api/documents.ts';

/** The deployment may be of the previous release. Its silence must not read as "nothing to do". */
export const nextStepsIn = ({ tenantId, nextSteps }: TenantDocument): readonly NextStep[] =>
  nextSteps ?? [
    {
      code: 'unobserved',
      urgency: 'optional',
      title: 'Upgrade the deployment',
      text: 'Its release does not report next steps. Until then, look for a question, losses and expiring certificates in the tenant document.',
      command: `nanny get ${tenantId} --json`,
    },
  ];
