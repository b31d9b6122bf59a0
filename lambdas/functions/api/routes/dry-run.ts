import pMap from 'p-map';
import * as z from 'zod';
import { tenantAddressSchema } from '../../../../contracts/api/migration/departure.ts';
import { refuseProblems } from '../../../../contracts/api/requests/issues.ts';
import { maxDryRunChanges } from '../../../../contracts/api/requests/limits.ts';
import { specInputSchema } from '../../../../contracts/api/requests/spec-input.ts';
import { tenantIdSchema } from '../../../../contracts/spec/names.ts';
import { requireTenantAuthority } from '../../../api-kit/authorization.ts';
import { type Endpoint, endpoint } from '../../../api-kit/endpoint.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { problemSchema, renderProblem } from '../../../api-kit/problem.ts';
import { type DryRunContext, rehearse, withoutEffects, withRecord } from '../../../api-kit/rehearsal.ts';
import { addToSum, type Sum, sumSchema } from '../../../api-kit/sum-of-changes.ts';
import { defaultsFor } from '../../../api-kit/tenant-defaults.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { readValue } from '../input.ts';
import { patchTenant } from './patch-tenant.ts';
import { putTenant } from './put-tenant.ts';

const bodyWith = (spec: z.ZodType) =>
  z.strictObject({
    changes: z
      .array(
        z.strictObject({
          tenantId: tenantIdSchema,
          action: z
            .enum(['create', 'change'])
            .describe(
              '`create` stands for `putTenant` with `ifAbsent=true`, and `change` for `patchTenant`.',
            ),
          spec,
          laterSpec: spec
            .optional()
            .describe(
              'Of a `patchTenant` that follows when the operation has ended, such as a change of version.',
            ),
        }),
      )
      .max(maxDryRunChanges)
      .refine(
        (changes) => new Set(changes.map(({ tenantId }) => tenantId)).size === changes.length,
        'must name each tenant once',
      ),
    earlier: sumSchema.optional().describe('The `sum` of the previous answer, to continue a longer list.'),
  });

const dryRunBodySchema = bodyWith(specInputSchema);

/** A mistake in one spec is the refusal of that change, and not of the whole request. */
const withUncheckedSpecs = bodyWith(z.record(z.string(), z.unknown()));

type Change = z.infer<typeof withUncheckedSpecs>['changes'][number];

const verdictSchema = z.strictObject({
  tenantId: tenantIdSchema,
  refusal: problemSchema
    .optional()
    .describe('The answer that the request would get. Absent if it is accepted.'),
  movedTo: tenantAddressSchema
    .optional()
    .describe('For a new tenant: the last tenant of this name has moved there.'),
});

const dryRunAnswerSchema = z.strictObject({ changes: z.array(verdictSchema), sum: sumSchema });

export const dryRun = endpoint({
  method: 'post',
  path: '/v1/dry-run',
  operationId: 'dryRun',
  schemaNames: { response: 'DryRun' },
  access: {
    role: 'viewer',
    scope: 'filtered',
    forTeam: {
      operationId: 'dryRunForTeam',
      summary: "Check a list of a team's new and changed tenants, and change nothing",
    },
  },
  summary: 'Check a list of new and changed tenants, and change nothing',
  description:
    'Each change is decided as its own request would be now, after the accepted changes before it. Their sum counts against ' +
    "the limits of the deployment, its cells and its teams. The caller's permission to make the changes is not checked.",
  body: { ...plainBody(withUncheckedSpecs), schema: dryRunBodySchema },
  answers: { 200: { description: 'The decision on each change, in order', schema: dryRunAnswerSchema } },
  refusals: [403, 413, 415],
  changesNothing: true,
  async handle({ body }, { deps, caller }) {
    for (const { tenantId } of body.changes) requireTenantAuthority(caller, tenantId);
    const context = { deps: withoutEffects(deps), caller };
    const refusalOf = (error: unknown) => {
      const { problem, unexpected } = renderProblem(error, caller.requestId);
      if (unexpected) throw error;
      return { refusal: problem };
    };
    const results = await pMap(body.changes, (change) => recordsOf(context, change).catch(refusalOf), {
      concurrency: 16,
    });
    let sum: Sum = body.earlier ?? { tenants: 0, teams: [] };
    const changes: z.infer<typeof verdictSchema>[] = [];
    for (const [index, result] of results.entries()) {
      const { tenantId } = body.changes[index]!;
      if ('refusal' in result) {
        changes.push({ tenantId, ...result });
        continue;
      }
      const { before, after, movedTo } = result;
      const added = after ? await addToSum(context.deps, sum, before, after).catch(refusalOf) : sum;
      if (!('refusal' in added)) sum = added;
      changes.push({ tenantId, ...('refusal' in added && added), ...(movedTo && { movedTo }) });
    }
    return { status: 200, body: { changes, sum } };
  },
});

/** The tenant's record before and after the change. @throws what one of its requests would be refused with */
async function recordsOf(context: DryRunContext, { tenantId, action, spec, laterSpec }: Change) {
  const { deps } = context;
  const before = await deps.store.get(tenantId);
  const movedTo = before ? undefined : (await deps.store.getTombstone(tenantId))?.movedTo;
  const after = await rehearseRequest(context, action === 'create' ? putTenant : patchTenant, tenantId, spec);
  if (laterSpec !== undefined) {
    const later = after ? { ...context, deps: withRecord(deps, finished(after)) } : context;
    await rehearseRequest(later, patchTenant, tenantId, laterSpec);
  }
  return { before, after, movedTo };
}

const finished = ({ operation: _ended, ...record }: TenantRecord): TenantRecord => record;

async function rehearseRequest(context: DryRunContext, route: Endpoint, tenantId: string, spec: unknown) {
  const tenantDefaults = defaultsFor(context.deps, tenantId);
  const { value: body, problems } = readValue(route.body!, { spec }, { ...context.deps, tenantDefaults });
  refuseProblems(problems);
  const query = route === putTenant ? { ifAbsent: 'true' } : {};
  return rehearse(context, (own) => route.handle({ params: { tenantId }, query, body }, own));
}
