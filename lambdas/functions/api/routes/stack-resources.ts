import * as z from 'zod';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { changeTenant } from '../../../api-kit/tenant-access.ts';
import {
  mostStackResources,
  type StackResource,
  stackResourceSchema,
  stackResourcesSchema,
} from '../../../model/record/stack-resource.ts';

const stackResourcesBodySchema = z.strictObject({
  add: stackResourceSchema.optional(),
  remove: stackResourceSchema.shape.resource.optional(),
});

const stackResourcesAnswerSchema = z.strictObject({ stackResources: stackResourcesSchema });

export const patchStackResources = endpoint({
  method: 'patch',
  path: '/v1/tenants/{tenantId}/stack-resources',
  operationId: 'patchStackResources',
  schemaNames: { request: 'StackResourcesRequest', response: 'StackResources' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Record which CloudFormation resources manage a tenant',
  description:
    'The construct `EtcdTenant` calls this, so that its removal does not delete a tenant that another resource has ' +
    'adopted. Adding a resource drops the retained ones.',
  body: plainBody(stackResourcesBodySchema),
  answers: {
    200: { description: 'Recorded', schema: stackResourcesAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body }, { deps }) {
    const { tenant } = await changeTenant(deps, tenantId, (newest) => {
      const before = newest.stackResources ?? [];
      const stackResources = changed(before, body);
      if (stackResources.length > mostStackResources)
        throw new ApiError(
          'conflict',
          `${mostStackResources} CloudFormation resources manage "${tenantId}" already. Remove it from the other stacks.`,
        );
      return isSameValue(before, stackResources) ? undefined : { ...newest, stackResources };
    });
    return { status: 200, body: { stackResources: tenant.stackResources ?? [] } };
  },
});

function changed(
  before: readonly StackResource[],
  { add, remove }: z.infer<typeof stackResourcesBodySchema>,
): StackResource[] {
  const left = before.filter(({ resource }) => resource !== remove);
  if (add === undefined) return left;
  return [...left.filter(({ resource, retained }) => resource !== add.resource && !retained), add];
}
