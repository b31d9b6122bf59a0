import type { NextStep } from '../../../client/api/documents.ts';
import { nextStepsIn } from '../../../client/text/next-steps.ts';
import { type Action, acknowledgeLoss, actionNamed, approvalOf, testClients } from '../actions.ts';
import { logsLink, tenantLink } from '../route.ts';
import type { TenantDocument } from '../types.ts';

interface Controls {
  readonly action?: Action;
  /** @default the title of the action */
  readonly button?: string;
  readonly link?: { readonly text: string; readonly href: string };
}

/** One of the API's next steps, with the button or link that carries it out. */
export type Todo = NextStep & Controls;

export const todosOf = (tenant: TenantDocument): Todo[] =>
  nextStepsIn(tenant).map((step) => ({ ...step, ...controlsOf(step, tenant.tenantId) }));

function controlsOf({ code, subject = '', text, condition }: NextStep, tenantId: string): Controls {
  const certificates = { text: 'Open Certificates', href: tenantLink(tenantId, 'certificates') };
  switch (code) {
    case 'approve':
      return { action: approvalOf(subject, text), button: 'Review recovery' };
    case 'skip-disks':
      return { action: approvalOf(subject, text), button: 'Review skipping' };
    case 'acknowledge':
      return { action: acknowledgeLoss(Number(subject), text) };
    case 'delete':
    case 'wake':
    case 'resume':
      return { action: actionNamed(code) };
    case 'finish-rotation':
      return { action: actionNamed(code), link: certificates };
    case 'test-clients':
      return { action: testClients };
    case 'renew':
      return { link: certificates };
    case 'start-failure':
      return subject ? { link: { text: "Open the member's logs", href: logsLink(tenantId, subject) } } : {};
    default:
      return condition === 'UpToDate'
        ? { link: { text: 'Open Settings', href: tenantLink(tenantId, 'settings') } }
        : {};
  }
}
