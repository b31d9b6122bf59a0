import { changedFields, withFields } from '../../../../contracts/api/requests/spec-input.ts';
import { dataAccessFields } from '../../../../contracts/spec/access-fields.ts';
import { fieldsOfSpec } from '../../../../contracts/spec/spec.ts';
import { type Endpoint, endpoint } from '../../../api-kit/endpoint.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { requireTeamLabels } from '../../../api-kit/team-labels.ts';
import { requireTenant } from '../../../api-kit/tenant-access.ts';
import { shorteningOf } from '../../../features/2-records/backup/routes/own-backups.ts';
import { teamOf } from '../../../model/team.ts';
import { patchBodySchema, readPatchBody } from './label-changes.ts';
import { changedTenantSchema, ifPlanQuery } from './plan-schema.ts';
import { applySpec } from './spec-change.ts';

const resized = fieldsOfSpec.flatMap(([name, { change }]) => (change === 'resize' ? [`\`${name}\``] : []));
const named = (names: readonly string[]) => `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

export const patchTenant = endpoint({
  method: 'patch',
  path: '/v1/tenants/{tenantId}',
  operationId: 'patchTenant',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Change part of the spec of a tenant',
  description:
    `Changing \`members\` starts a \`scale\` operation. Changing ${named(resized)} (with or without \`members\`) starts a ` +
    '`resize`. Changing `version` starts a `patch` (an upgrade or downgrade) and cannot be combined with those fields. ' +
    'All other fields change immediately; if only such fields change, the response has an `update` operation, which is complete unless etcd has yet to apply `auth` or `users`. ' +
    'Only one operation runs at a time: while another is in progress, the response is 409 and names it. A running scale or resize ' +
    'accepts further changes of the same kind. A running repair does not block the request, but finishes first. ' +
    'Sending the current `version` replaces members that run an older image. ' +
    '`spec.labels` replaces all labels; `labelChanges` sets individual labels, or removes those whose value is null. ' +
    '`maintenanceWindow: null` removes the window. Members are replaced slowly enough for clients to discover the new ones ' +
    '(`clientRefreshSeconds`). `fast: true` skips this wait, also for an operation that has already started.',
  query: ifPlanQuery,
  body: { schema: patchBodySchema, read: readPatchBody },
  answers: {
    200: { description: 'Nothing to change', schema: changedTenantSchema },
    202: { description: 'Changed', schema: changedTenantSchema },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params, query, body }, context) {
    const tenant = await requireTenant(context.deps, params.tenantId);
    requireTeamLabels(teamOf(context.deps.teams, params.tenantId), body.labelChanges, tenant.spec.labels);
    return applySpec(tenant, body, context, 'change', query.ifPlan);
  },
});

export const patchSettings = endpoint({
  ...(patchTenant as Endpoint<{ tenantId: string }, unknown, ReturnType<typeof readPatchBody>['value']>),
  path: '/v1/tenants/{tenantId}/settings',
  operationId: 'patchSettings',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Change part of the spec, except for the fields that give access to the data',
  description:
    'Like `patchTenant`, but it refuses `clientCas`, `auth` and `users`, and a retention under which a snapshot expires sooner. IAM cannot see a body, so operators need a path of their own.',
  async handle(input, context) {
    const { params, body } = input;
    const needs = `needs the permission for PATCH /v1/tenants/${params.tenantId}.`;
    const guarded = dataAccessFields.find((name) => body.input[name] !== undefined);
    if (guarded !== undefined)
      throw new ApiError('not-allowed', `${guarded} decides who can read the data, so changing it ${needs}`);
    const tenant = await requireTenant(context.deps, params.tenantId);
    const spec = withFields(tenant.spec, body, changedFields(body.input, tenant.spec));
    const shortening = await shorteningOf(context.deps, tenant, spec);
    if (shortening !== undefined)
      throw new ApiError('shortens-retention', `With this retention, ${shortening}. That ${needs}`);
    return patchTenant.handle(input, context);
  },
});
