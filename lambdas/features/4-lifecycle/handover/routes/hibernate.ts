import { noteOperation, resumeOperation } from '../../../../api-kit/earlier-attempt.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation } from '../../../../api-kit/operations.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { announce, withOperation } from '../../../../api-kit/start-operation.ts';
import { changeTenant, documentOf } from '../../../../api-kit/tenant-access.ts';

const common = {
  method: 'post',
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 422],
  resume: ({ params }: { params: { tenantId: string } }, context: Context) =>
    resumeOperation(context, params.tenantId),
} as const;

export const hibernateTenant = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/hibernate',
  operationId: 'hibernateTenant',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Hibernate the tenant',
  description:
    'Disconnects clients, saves all acknowledged writes in a snapshot, and stops all members. The name, ' +
    'certificates, spec and backups are kept. The spec can be changed while the tenant is hibernated.',
  handle: ({ params: { tenantId } }, context) => begin(context, tenantId, 'hibernate'),
});

export const wakeTenant = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/wake',
  operationId: 'wakeTenant',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Wake a hibernated tenant',
  description:
    'Starts a new incarnation from the snapshot, with the current spec and the same name and certificates. ' +
    'Revisions continue far above the old ones, and watchers are told that their history is compacted.',
  handle: ({ params: { tenantId } }, context) => begin(context, tenantId, 'wake'),
});

async function begin(context: Context, tenantId: string, kind: 'hibernate' | 'wake') {
  const { deps } = context;
  const operation = newOperation(context, tenantId, kind, `${kind} requested by ${context.caller.arn}`);
  await noteOperation(context, operation);
  const { tenant } = await changeTenant(deps, tenantId, (newest) => {
    requireAccepted(newest, kind);
    return withOperation(newest, operation, deps.clock.now());
  });
  await announce(context, tenant, operation);
  return { status: 202 as const, body: { tenant: await documentOf(deps, tenant), operation } };
}
