/** Shows the API's plan of a change, and asks for the confirmation that it needs. */
import type { TenantDocument } from '../../client/api/documents.ts';
import type { Answer, Input } from '../../client/api/request.ts';
import { clientsToCheck, isWarning, needsConfirmation } from '../../client/text/plan.ts';
import { type FieldName, isWork } from '../../contracts/spec/spec.ts';
import type { Api } from '../deployment/api.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { ask, type ConfirmOptions } from './confirm.ts';
import type { CommandContext } from './context.ts';

export type Plan = Answer<'Plan'>;
export type Wish = Input<'planTenant'>['body'];

/** After one of these errors the write would fail too. */
const fatal = ['unreachable', 'no-credentials'];

/** A caller may have the permission for a write, but not for the read before it. */
export const unlessRefused = <T>(read: Promise<T>): Promise<T | undefined> =>
  read.catch((error: unknown) => {
    if (error instanceof CliError && !fatal.includes(error.code)) return undefined;
    throw error;
  });

/** Reads a tenant before a write. Undefined if it does not exist or the caller may not read it. */
export const findTenant = (api: Api, tenantId: string): Promise<TenantDocument | undefined> =>
  unlessRefused(api.call('getTenant', { tenantId }));

const causes = {
  repair: 'A repair',
  autoscale: 'Autoscaling',
  'fleet-patch': 'A fleet patch',
  user: 'A user',
} as const;

/** Whether the plan has a second operation on the members, which can begin only when the first has ended. */
export const hasLaterWork = ({ requests }: Plan): boolean =>
  requests.filter(({ spec }) => (Object.keys(spec) as FieldName[]).some(isWork)).length > 1;

export const keptLines = (tenantId: string, { kept }: Plan): string[] =>
  kept.map(
    ({ field, declared, value, cause }) =>
      `${causes[cause]} has changed ${field} of "${tenantId}", so ${value} applies instead of ${declared}. Use "nanny update" to override it.`,
  );

export const effectLines = ({ effects = [] }: { readonly effects?: Plan['effects'] }): string[] =>
  effects.map((effect) => `${isWarning(effect) ? 'Warning' : 'Note'}: ${effect.message}`);

export const clientLines = (api: Api, tenantId: string, plan: Plan): Promise<string[]> =>
  clientsToCheck(plan, () => unlessRefused(api.call('listCredentials', { tenantId })));

/**
 * Asks on a terminal. Without one, an effect that needs a confirmation needs `--yes`.
 * @throws CliError unless the change may be made
 */
export async function confirmPlans(
  context: CommandContext,
  question: string,
  plans: readonly Plan[],
  options: ConfirmOptions,
): Promise<void> {
  if ((await ask(context, question, options)) === undefined && plans.some(needsConfirmation))
    throw new UsageError('Nothing was changed. To confirm, add --yes to this command.');
}

/** @returns undefined if the caller's policy lacks this route @throws CliError as the change itself would */
export const planOf = (api: Api, tenantId: string, body: Wish): Promise<Plan | undefined> =>
  api.call('planTenant', { tenantId, body }).catch((error: unknown) => {
    if (error instanceof CliError && error.code === 'forbidden') return undefined;
    throw error;
  });

export interface ConfirmedRequest {
  readonly spec: object;
  readonly query: { readonly ifPlan?: string };
}

/**
 * Shows the plan, and asks if it has a warning or is a declaration, which may change more than its author expects.
 * @returns the requests, which the API accepts only as they were confirmed
 * @throws CliError unless the change may be made
 */
export async function confirmChange(
  context: CommandContext,
  tenantId: string,
  wish: Wish,
  plan: Plan | undefined,
  options: ConfirmOptions,
): Promise<ConfirmedRequest[]> {
  if (plan === undefined)
    return [{ spec: wish.spec ?? {}, query: options.yes ? {} : { ifPlan: 'harmless' } }];
  const clients = await clientLines(await context.api(), tenantId, plan);
  for (const line of [...keptLines(tenantId, plan), ...effectLines(plan), ...clients]) context.progress(line);
  if (plan.effects.some(isWarning) || (wish.action === 'declare' && plan.action === 'change'))
    await confirmPlans(context, 'Change it?', [plan], options);
  return plan.requests.map(({ spec, ifPlan }) => ({ spec, query: { ifPlan } }));
}
