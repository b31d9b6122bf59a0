// The routes of `nanny rebuild`, which repairs the DynamoDB table from the descriptors: the copies of each tenant's
// items in the backup bucket.

import * as z from 'zod';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { pageOf, pageQuery } from '../../../../api-kit/schemas.ts';
import { cellOf, unknownTenant } from '../../../../api-kit/tenant-access.ts';
import { rebuildReportSchema } from '../wire.ts';

const namePageSchema = pageOf(tenantIdSchema);
const rebuildBodySchema = z.strictObject({ dryRun: z.boolean().default(false) });

export const listDescribed = endpoint({
  method: 'get',
  path: '/v1/rebuild',
  operationId: 'listDescribedTenants',
  schemaNames: { response: 'NamePage' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'List the tenants that have a descriptor in the backup bucket',
  description: 'The list does not depend on the table. It includes deleted tenants.',
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: namePageSchema } },
  refusals: [],
  async handle({ query: { cursor: after, limit } }, { deps }) {
    const names = await deps.descriptors.list({ after, limit });
    const items = names.filter((name) => tenantIdSchema.safeParse(name).success);
    return { status: 200, body: { items, ...(names.length === limit && { cursor: names.at(-1) }) } };
  },
});

export const rebuildTenant = endpoint({
  method: 'post',
  path: '/v1/rebuild/{tenantId}',
  operationId: 'rebuildTenant',
  schemaNames: { request: 'RebuildRequest', response: 'RebuildReport' },
  access: { role: 'administrator', scope: 'deployment' },
  summary:
    "Compare a tenant's items in the table with the bucket and its running tasks, and repair the items",
  description:
    'For a table that was lost or restored to an earlier time. No task is started or stopped, and no item is deleted. ' +
    'The request can be repeated. With `dryRun` nothing is changed.',
  body: plainBody(rebuildBodySchema, true),
  answers: { 200: { description: 'The differences found', schema: rebuildReportSchema } },
  refusals: [404, 413, 415, 422],
  async handle({ params: { tenantId }, body: { dryRun } }, { deps, caller }) {
    const [tenant, stored] = await Promise.all([deps.store.get(tenantId), deps.descriptors.get(tenantId)]);
    if (tenant === undefined && stored === undefined) throw unknownTenant(tenantId);
    const known = tenant ?? stored?.descriptor?.tenant;
    if (known !== undefined && !deps.cells.some(({ id }) => id === known.cell)) {
      const actions = [`The tenant belongs to cell ${known.cell}, which this deployment does not have.`];
      return { status: 200, body: { tenantId, state: 'conflict', differences: [], actions } };
    }
    const cell = known ? cellOf(deps, known) : deps.cells[0]!;
    return { status: 200, body: await deps.rebuild(cell, { tenantId, dryRun, requestedBy: caller.arn }) };
  },
});
