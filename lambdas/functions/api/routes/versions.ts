import { release } from '../../../../contracts/release.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { versionsSchema } from '../../../api-kit/schemas.ts';
import { versionsDocument } from '../../../api-kit/versions.ts';

export const getVersions = endpoint({
  method: 'get',
  path: '/v1/versions',
  operationId: 'getVersions',
  schemaNames: { response: 'Versions' },
  access: { role: 'viewer', scope: 'none' },
  summary: 'List the etcd versions that this deployment offers, and its release',
  answers: { 200: { description: 'Offered and refused versions', schema: versionsSchema } },
  refusals: [],
  async handle(_input, { deps }) {
    const { versions, tenantDefaults = {} } = deps;
    const own = Object.keys(tenantDefaults).length > 0 && { tenantDefaults };
    return { status: 200, body: { release, ...versionsDocument(versions), ...own } };
  },
});
