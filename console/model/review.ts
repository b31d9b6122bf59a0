/** The API's plan for a form that changes the spec or the users. The console has no rules of its own for these. */
import type { ApiClient } from '../../client/api/client.ts';
import { type Answer, withQuery } from '../../client/api/request.ts';
import { clientsToCheck, isWarning, needsConfirmation } from '../../client/text/plan.ts';
import { permissionsText, type Users } from '../../contracts/spec/users.ts';
import type { Plan } from './actions.ts';
import { settings, textOf } from './settings.ts';
import { clock } from './time.ts';

type Change = Answer<'Plan'>['changes'][number];

export interface Review {
  readonly changes: readonly string[];
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  readonly needsConfirmation: boolean;
  readonly ifPlan: string;
}

/** The API then refuses every change that needs a confirmation. */
const unreviewed: Review = {
  changes: [],
  warnings: [],
  notes: ['Your role may not preview changes, so a change that needs a confirmation will be refused.'],
  needsConfirmation: false,
  ifPlan: 'harmless',
};

/** @throws what the change itself would be refused with */
export async function reviewOf(
  api: Pick<ApiClient, 'call'>,
  wish: NonNullable<Plan['wish']>,
): Promise<Review> {
  const plan = await api.call('planTenant', wish).catch((error: { code?: string }) => {
    if (error.code !== 'forbidden') throw error;
  });
  if (!plan) return unreviewed;
  const { action, changes, effects, requests } = plan;
  const certificates = () => api.call('listCredentials', { tenantId: wish.tenantId }).catch(() => undefined);
  const messages = (some: typeof effects) => some.map(({ message }) => message);
  return {
    changes: { create: [], none: ['No setting changes.'], change: changes.flatMap(linesOf) }[action],
    warnings: [...messages(effects.filter(isWarning)), ...(await clientsToCheck(plan, certificates))],
    notes: messages(effects.filter((effect) => !isWarning(effect))),
    needsConfirmation: needsConfirmation(plan),
    // A version has a form of its own, so no form needs a second request.
    ifPlan: requests[0]?.ifPlan ?? 'none',
  };
}

/** The request that the API accepts only with the reviewed effects, and its command. */
export const asReviewed = (plan: Plan, { ifPlan, needsConfirmation }: Review): Plan => ({
  ...plan,
  call: withQuery(plan.call, { ifPlan }),
  words: needsConfirmation ? [...plan.words, '--yes'] : plan.words,
});

function linesOf({ field, from, to, when, notBefore = '' }: Change): string[] {
  const times = {
    now: '',
    operation: '',
    window: notBefore && `, in the maintenance window at ${clock(notBefore, Date.now())}`,
    wake: ', when the tenant wakes',
  };
  const differences = field === 'users' ? ofUsers(from as Users, to as Users) : ofSettings(field, from, to);
  return differences
    .filter(([, before, after]) => before !== after)
    .map(([label, before, after]) => `${label}: ${before} → ${after}${times[when]}`);
}

function ofUsers(from: Users, to: Users): string[][] {
  const text = (users: Users, name: string) =>
    Object.hasOwn(users, name) ? permissionsText(users[name]!) : 'no such user';
  return Object.keys({ ...from, ...to }).map((name) => [`User ${name}`, text(from, name), text(to, name)]);
}

const ofSettings = (field: string, ...values: unknown[]): string[][] =>
  settings
    .filter((setting) => setting.field === field)
    .map((setting) => [
      setting.label,
      ...values.map((value) => textOf(setting, { [field]: value ?? undefined })),
    ]);
