import * as z from 'zod';
import { ports } from '../../../../../contracts/etcd/addresses.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { connectionOf } from './connection.ts';

const tunnelBodySchema = z.strictObject({
  /** The instance that relays the tunnel: `i-…` for EC2, or `mi-…` for your own machine managed by SSM. */
  via: z
    .string()
    .regex(/^m?i-[0-9a-f]{8,17}$/, 'must be the id of an instance, such as i-0123456789abcdef0')
    .optional(),
  /** The tunnel is for an HTTP client. */
  http: z.boolean().optional(),
});

const tunnelAnswerSchema = z.strictObject({
  /** Resolves in the VPC, always to the current members. */
  dnsName: z.string(),
  port: z.int(),
});
export type TunnelAnswer = z.infer<typeof tunnelAnswerSchema>;

/** A separate route, so that IAM can allow it separately. The tunnel itself runs between the caller and AWS. */
export const openTunnel = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/tunnel',
  operationId: 'openTunnel',
  schemaNames: { request: 'TunnelRequest', response: 'Tunnel' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Get the target of a tunnel to the tenant',
  description:
    '`nanny tunnel` calls this route before it opens a tunnel, and the timeline records the call. The API does ' +
    'not open the tunnel. AWS does, using the `ssm:StartSession` permission of the caller on the instance `via`.',
  body: plainBody(tunnelBodySchema, true),
  answers: { 200: { description: 'The DNS name and port to forward to', schema: tunnelAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { via, http } }, context) {
    const { dnsName, httpPort = ports.client } = connectionOf(
      context.deps,
      await requireTenant(context.deps, tenantId),
    );
    const way = via === undefined ? '' : ` through ${via}`;
    await recordRequest(context, tenantId, `Tunnel${way} requested by ${context.caller.arn}`);
    return { status: 200, body: { dnsName, port: http ? httpPort : ports.client } };
  },
});
