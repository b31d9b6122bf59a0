import pMap from 'p-map';
import * as z from 'zod';
import { successorOf, tenantAddressSchema } from '../../../../contracts/api/migration/departure.ts';
import { maxDryRunChanges } from '../../../../contracts/api/requests/limits.ts';
import { specInputSchema } from '../../../../contracts/api/requests/spec-input.ts';
import { tenantIdSchema } from '../../../../contracts/spec/names.ts';
import { requireTenantAuthority } from '../../../api-kit/authorization.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { problemSchema, renderProblem } from '../../../api-kit/problem.ts';
import { type DryRunContext, withoutEffects } from '../../../api-kit/rehearsal.ts';
import { addToSum, type Sum, sumSchema } from '../../../api-kit/sum-of-changes.ts';
import { planFor, wishWith } from './plan.ts';
import { planSchema } from './plan-schema.ts';

const bodyWith = (spec: z.ZodType) =>
  z.strictObject({
    changes: z
      .array(
        wishWith(spec).extend({
          tenantId: tenantIdSchema,
          laterSpec: spec.optional().describe('Further fields of `spec`.'),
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
const withUncheckedSpecs = bodyWith(z.unknown());

const verdictSchema = z.strictObject({
  tenantId: tenantIdSchema,
  refusal: problemSchema
    .optional()
    .describe('The answer that the request would get. Absent if it is accepted.'),
  plan: planSchema.optional().describe('Present if the change is accepted.'),
  movedTo: tenantAddressSchema
    .optional()
    .describe('The tenant, or the last one of this name, has moved there.'),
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
      summary: "Plan a list of a team's new and changed tenants, and change nothing",
    },
  },
  summary: 'Plan a list of new and changed tenants, and change nothing',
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
    const results = await pMap(
      body.changes,
      ({ tenantId, laterSpec, ...wish }) => {
        const spec = laterSpec === undefined ? wish.spec : Object.assign({}, wish.spec, laterSpec);
        return planFor(context, tenantId, { ...wish, spec }).catch(refusalOf);
      },
      { concurrency: 16 },
    );
    const successors = await pMap(body.changes, ({ tenantId }) => successorFor(context, tenantId), {
      concurrency: 16,
    });
    let sum: Sum = body.earlier ?? { tenants: 0, teams: [] };
    const changes: z.infer<typeof verdictSchema>[] = [];
    for (const [index, result] of results.entries()) {
      const movedTo = successors[index];
      const subject = { tenantId: body.changes[index]!.tenantId, ...(movedTo && { movedTo }) };
      if ('refusal' in result) {
        changes.push({ ...subject, ...result });
        continue;
      }
      const { plan, before, after } = result;
      const added = after ? await addToSum(context.deps, sum, before, after).catch(refusalOf) : sum;
      if (!('refusal' in added)) sum = added;
      changes.push({ ...subject, ...('refusal' in added ? added : { plan }) });
    }
    return { status: 200, body: { changes, sum } };
  },
});

async function successorFor({ deps: { store } }: DryRunContext, tenantId: string) {
  const tenant = await store.get(tenantId);
  return tenant ? successorOf(tenant) : (await store.getTombstone(tenantId))?.movedTo;
}
