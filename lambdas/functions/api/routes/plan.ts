import * as z from 'zod';
import type { VersionCatalog } from '../../../../contracts/api/requests/choose-version.ts';
import { refuseProblems } from '../../../../contracts/api/requests/issues.ts';
import { type SpecInput, specInputSchema } from '../../../../contracts/api/requests/spec-input.ts';
import type { FieldName } from '../../../../contracts/spec/spec.ts';
import { managedUserSchema } from '../../../../contracts/spec/users.ts';
import { type Endpoint, endpoint } from '../../../api-kit/endpoint.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { type DryRunContext, rehearse, withoutEffects, withRecord } from '../../../api-kit/rehearsal.ts';
import { addToSum } from '../../../api-kit/sum-of-changes.ts';
import { defaultsFor } from '../../../api-kit/tenant-defaults.ts';
import { permissionsChangeSchema } from '../../../features/1-cluster/users/routes/user-changes.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { readValue } from '../input.ts';
import { givesAccess } from './access-change.ts';
import { patchBodySchema } from './label-changes.ts';
import { patchTenant } from './patch-tenant.ts';
import { backupsFor, outcomeOf } from './plan-outcome.ts';
import { readWanted, requestsToChange, requestsToDeclare } from './plan-requests.ts';
import { type Plan, planSchema } from './plan-schema.ts';
import { putTenant } from './put-tenant.ts';
import { changeUsers } from './users.ts';

/** A mistake in the spec is found by the request that it would be sent with. */
export const wishWith = <Spec extends z.ZodType>(spec: Spec) =>
  z.strictObject({
    action: z
      .enum(['declare', 'create', 'change', 'users'])
      .describe(
        '`declare` stands for `putTenant`, `create` for the same with `ifAbsent=true`, `change` for `patchTenant`, and `users` for `changeUsers`.',
      ),
    spec: spec.optional(),
    labelChanges: patchBodySchema.shape.labelChanges.describe('With `change`.'),
    // A password's hash would let a viewer test guesses.
    users: z
      .record(
        managedUserSchema,
        permissionsChangeSchema.extend({ newPassword: z.literal(true).optional() }).nullable(),
      )
      .optional()
      .describe('With `users`. `newPassword` stands for a `passwordHash`.'),
    keepHigher: z
      .boolean()
      .optional()
      .describe('With `declare`: a higher `size`, `storageGiB` or `quotaMiB` is kept, whoever has set it.'),
    keepUsers: z
      .boolean()
      .optional()
      .describe('With `declare`: a spec without `users` keeps the declared users.'),
    whenIdle: z
      .boolean()
      .optional()
      .describe('If another operation is in the way, plans for the time after it where that is possible.'),
  });

const uncheckedWish = wishWith(z.unknown());
export type Wish = z.infer<typeof uncheckedWish>;

export const planTenant = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/plan',
  operationId: 'planTenant',
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'Show what a change would do, and change nothing',
  description:
    "A change that would be refused gets that refusal. The caller's permission to make the change is not checked.",
  body: { ...plainBody(uncheckedWish), schema: wishWith(specInputSchema) },
  answers: { 200: { description: 'The plan', schema: planSchema } },
  refusals: [403, 404, 409, 413, 415],
  changesNothing: true,
  async handle({ params: { tenantId }, body }, { deps, caller }) {
    const context = { deps: withoutEffects(deps), caller };
    const { plan, before, after } = await planFor(context, tenantId, body);
    if (after) await addToSum(context.deps, { tenants: 0, teams: [] }, before, after);
    return { status: 200, body: plan };
  },
});

export interface Planned {
  readonly plan: Plan;
  readonly before: TenantRecord | undefined;
  /** The record after the last request, if there is one. */
  readonly after: TenantRecord | undefined;
}

/** @throws what one of the requests would be refused with */
export async function planFor(
  context: DryRunContext,
  tenantId: string,
  { whenIdle, ...wish }: Wish,
): Promise<Planned> {
  try {
    return await planNow(context, tenantId, wish);
  } catch (error) {
    const isBusy = error instanceof ApiError && error.code === 'operation-under-way';
    const tenant = whenIdle && isBusy && (await context.deps.store.get(tenantId));
    if (!tenant) throw error;
    // The record does not have the operation's result yet, so a refusal for that time is not certain.
    const idle = { ...context, deps: withRecord(context.deps, finished(tenant)) };
    return planNow(idle, tenantId, wish).catch((later) =>
      Promise.reject(later instanceof ApiError ? error : later),
    );
  }
}

async function planNow(context: DryRunContext, tenantId: string, wish: Wish): Promise<Planned> {
  const before = await context.deps.store.get(tenantId);
  const { route, bodies, kept } = requestsFor(before, wish, context.deps.versions);
  const steps: Awaited<ReturnType<typeof rehearseStep>>[] = [];
  for (const body of bodies) {
    const earlier = steps.at(-1);
    // The caller waits only for the operation of its own request, and a change of access does not join a running one.
    const isAwaited = Object.keys(earlier?.request.spec ?? {}).some((name) => !givesAccess(name));
    const record = earlier && (isAwaited ? finished(earlier.next) : earlier.next);
    const own = record ? { ...context, deps: withRecord(context.deps, record) } : context;
    steps.push(await rehearseStep(own, route, tenantId, body));
  }
  const changes = steps.flatMap((step) => step.changes);
  const plan: Plan = {
    action: before === undefined ? 'create' : changes.length > 0 ? 'change' : 'none',
    changes,
    kept,
    effects: steps.flatMap(({ effects }) => effects),
    requests: steps.map(({ request }) => request),
  };
  return { plan, before, after: steps.at(-1)?.next };
}

/** No password has this hash, so it always counts as a new one. */
const anyHash = `$2a$10$${'.'.repeat(53)}`;

function withPasswords({ users, ...body }: Omit<Wish, 'action'>) {
  const changes = Object.entries(users ?? {}).map(([name, wanted]) => {
    const { newPassword, ...change } = wanted ?? {};
    return [name, wanted && { ...change, ...(newPassword && { passwordHash: anyHash }) }];
  });
  return { ...body, ...(users && { users: Object.fromEntries(changes) }) };
}

/** The bodies have every part of the wish, so that the route refuses one that it does not take. */
function requestsFor(
  tenant: TenantRecord | undefined,
  { action, keepHigher, keepUsers, ...body }: Wish,
  versions: VersionCatalog,
) {
  if (action === 'users') return { route: changeUsers, bodies: [withPasswords(body)], kept: [] };
  if (action === 'create' || tenant === undefined)
    return { route: action === 'change' ? patchTenant : putTenant, bodies: [body], kept: [] };
  const { specs, kept } =
    action === 'declare'
      ? requestsToDeclare(tenant, body.spec, versions, { keepHigher, keepUsers })
      : requestsToChange(tenant, body.spec, versions);
  const bodies = specs.map((spec, index) => (index === 0 ? { ...body, spec } : { spec }));
  return { route: patchTenant, bodies, kept };
}

async function rehearseStep(
  context: DryRunContext,
  route: Endpoint,
  tenantId: string,
  body: { spec?: unknown },
) {
  const { deps } = context;
  const current = await deps.store.get(tenantId);
  // A request for a tenant that does not exist either creates it or is refused.
  const next = (await rehearseRequest(context, route, tenantId, body)) ?? current!;
  const { input } = readWanted(body.spec, deps.versions);
  const backups = current ? await backupsFor(deps, current, input) : [];
  const { changes, effects, ifPlan } = outcomeOf(current, next, backups, deps.clock.now());
  return {
    next,
    changes: current ? changes : initialValues(input, next),
    effects,
    request: { spec: input, ifPlan },
  };
}

const initialValues = (input: SpecInput, { spec }: TenantRecord): Plan['changes'] =>
  Object.keys(input).map((field) => ({ field, to: spec[field as FieldName] ?? null, when: 'operation' }));

const finished = ({ operation: _ended, ...record }: TenantRecord): TenantRecord => record;

async function rehearseRequest(context: DryRunContext, route: Endpoint, tenantId: string, raw: object) {
  const tenantDefaults = defaultsFor(context.deps, tenantId);
  const { value: body, problems } = readValue(route.body!, raw, { ...context.deps, tenantDefaults });
  refuseProblems(problems);
  const query = route === putTenant ? { ifAbsent: 'true' } : {};
  return rehearse(context, (own) => route.handle({ params: { tenantId }, query, body }, own));
}
