import * as z from 'zod';
import { releaseHeader } from '../../../contracts/api/release-header.ts';
import { ulidSchema } from '../../../contracts/spec/names.ts';
import { tenantSpecSchema } from '../../../contracts/spec/spec.ts';
import type { Endpoint } from '../../api-kit/endpoint.ts';
import { logLineSchema } from '../../api-kit/log-line.ts';
import { problemSchema } from '../../api-kit/problem.ts';
import { reasonBodySchema } from '../../api-kit/reason-body.ts';
import { acceptanceSchema } from '../../api-kit/requests-document.ts';
import {
  credentialsAnswerSchema,
  fleetPatchAnswerSchema,
  tenantAnswerSchema,
} from '../../api-kit/schemas.ts';
import { memberDocumentSchema, tenantDocumentSchema } from '../../api-kit/tenant-document.ts';
import { zoneDocumentSchema } from '../../features/1-cluster/zones/zone-document.ts';
import { backupListSchema } from '../../features/2-records/backup/routes/backups.ts';
import { keepBodySchema, keptAnswerSchema } from '../../features/2-records/backup/routes/keep.ts';
import {
  downloadAnswerSchema,
  downloadBodySchema,
} from '../../features/4-lifecycle/restore/routes/downloads.ts';
import { restoreAnswerSchema, restoreBodySchema } from '../../features/4-lifecycle/restore/routes/restore.ts';
import { uploadAnswerSchema } from '../../features/4-lifecycle/restore/routes/uploads.ts';
import { availabilitySchema } from '../../features/5-oversight/availability/report.ts';
import { rolloutSchema } from '../../features/5-oversight/fleet/rollout.ts';
import { teamDocumentSchema } from '../../features/5-oversight/teams/document.ts';
import { usageSchema } from '../../features/5-oversight/usage/routes/report.ts';
import { operationSchema, timelineEventSchema } from '../../model/operation.ts';
import { conditionSchema } from '../../model/record/condition.ts';
import { idempotencyKeySchema } from './input.ts';
import { endpoints } from './routes/index.ts';
import { patchBodySchema } from './routes/label-changes.ts';
import { changedTenantSchema, effectSchema, planSchema } from './routes/plan-schema.ts';

/**
 * API Gateway's own error, `{"message": …}`, for a request that is unsigned, unauthorized or throttled, or whose
 * function failed
 * (AWS re:Post, "How can I troubleshoot the "internal server" error with status code 500 for API Gateway endpoints").
 */
const gatewayErrorSchema = z.looseObject({ message: z.string() });
const gatewayRefuses: readonly number[] = [401, 403, 413, 429, 500, 503];

/**
 * The schemas that several routes or other schemas use. OpenAPI 3.1 uses JSON Schema 2020-12, which zod generates, so the
 * document matches the validation.
 */
const answers = {
  Tenant: tenantDocumentSchema,
  TenantSpec: tenantSpecSchema,
  Member: memberDocumentSchema,
  Condition: conditionSchema,
  Acceptance: acceptanceSchema,
  Operation: operationSchema,
  Restore: restoreAnswerSchema,
  TimelineEvent: timelineEventSchema,
  LogLine: logLineSchema,
  BackupList: backupListSchema,
  Credentials: credentialsAnswerSchema,
  Upload: uploadAnswerSchema,
  Download: downloadAnswerSchema,
  Availability: availabilitySchema,
  KeptBackup: keptAnswerSchema,
  Team: teamDocumentSchema,
  Usage: usageSchema,
  FleetPatch: rolloutSchema,
  FleetPatchAnswer: fleetPatchAnswerSchema,
  Zone: zoneDocumentSchema,
  TenantAndOperation: tenantAnswerSchema,
  ChangedTenant: changedTenantSchema,
  Plan: planSchema,
  Effect: effectSchema,
  Problem: problemSchema,
  GatewayError: gatewayErrorSchema,
};
const bodies = {
  TenantRequest: patchBodySchema,
  DownloadRequest: downloadBodySchema,
  KeepRequest: keepBodySchema,
  ReasonRequest: reasonBodySchema,
  RestoreRequest: restoreBodySchema,
};

const securitySchemes = {
  // How API Gateway names signed requests (developer guide, "x-amazon-apigateway-authtype property").
  sigv4: {
    type: 'apiKey',
    name: 'Authorization',
    in: 'header',
    description: 'AWS Signature Version 4 for the service execute-api, with the caller’s own credentials',
    'x-amazon-apigateway-authtype': 'awsSigv4',
  },
  token: {
    type: 'http',
    scheme: 'bearer',
    bearerFormat: 'JWT',
    description: 'For deployments with the `jwt` setting: a token from the configured issuer',
  },
};

const headers = {
  Release: {
    description:
      'The release of etcd-nanny, such as `0.9`. Errors have it too, except for those of API Gateway.',
    schema: { type: 'string' },
  },
};

type JsonSchema = Record<string, unknown>;
const reference = (id: string) => `#/components/schemas/${id}`;

function components(schemas: Named, io: 'input' | 'output'): Record<string, JsonSchema> {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(schemas)) registry.add(schema, { id });
  const { schemas: written } = z.toJSONSchema(registry, { io, uri: reference });
  return Object.fromEntries(Object.entries(written).map(([id, schema]) => [id, plain(schema as JsonSchema)]));
}

/** Leaves out `$schema` and `$id`, which only a stand-alone schema needs. */
function plain({ $schema: _schema, $id: _id, ...schema }: JsonSchema): JsonSchema {
  return schema;
}

const inline = (schema: z.ZodType): JsonSchema =>
  plain(z.toJSONSchema(schema, { io: 'input' }) as JsonSchema);

type Named = Record<string, z.ZodType>;

/** The schemas of the routes. One that is not listed above gets its name from its route. */
function schemasOf(routes: readonly Endpoint[]): { readonly input: Named; readonly output: Named } {
  const schemas: { input: Named; output: Named } = { input: { ...bodies }, output: { ...answers } };
  const add = (named: Named, id: string, schema: z.ZodType) => {
    if (Object.values(named).includes(schema)) return;
    if (id in named)
      throw new Error(
        `Two schemas of the API would be named ${id}. List one in lambdas/functions/api/openapi.ts.`,
      );
    named[id] = schema;
  };
  for (const route of routes) {
    const name = route.operationId[0]!.toUpperCase() + route.operationId.slice(1);
    if (route.body) add(schemas.input, route.schemaNames?.request ?? `${name}Request`, route.body.schema);
    for (const { schema } of Object.values(route.answers))
      add(schemas.output, route.schemaNames?.response ?? `${name}Response`, schema);
  }
  return schemas;
}

const errorDescriptions: Readonly<Record<number, string>> = {
  400: 'The request is invalid; `problems` lists every invalid field',
  401: 'The request is not signed, or the token is invalid',
  403: 'The caller is not authorized, or a quota is exceeded',
  404: 'Not found',
  405: 'Method not allowed; the `Allow` header lists the supported methods',
  409: 'The request conflicts with the current state; `detail` says what to do',
  413: 'Body too large',
  415: 'Body is not JSON',
  422: 'Idempotency-Key was used for another request',
  429: 'Too many requests; retry after a short delay',
  500: 'Internal error',
  503: 'A service that the API depends on did not respond; retry the request',
};

function parameters(schema: z.ZodType, place: 'path' | 'query') {
  const { properties = {}, required = [] } = inline(schema) as {
    properties?: Record<string, JsonSchema>;
    required?: string[];
  };
  return Object.entries(properties).map(([name, { description, ...property }]) => ({
    name,
    in: place,
    required: place === 'path' || required.includes(name),
    ...(description === undefined ? {} : { description }),
    schema: property,
  }));
}

/** All error statuses that the route can return. */
export const refusalsOf = ({ path, refusals }: Pick<Endpoint, 'path' | 'refusals'>): number[] => [
  // Every route of a tenant can answer 409, because all of them take `ifId`.
  ...new Set([400, 401, 403, 405, ...refusals, ...(path.includes('{tenantId}') ? [409] : []), 429, 500, 503]),
];

function describe(endpoint: Endpoint, named: Named) {
  const refTo = (schema: z.ZodType) => ({
    $ref: reference(Object.keys(named).find((id) => named[id] === schema)!),
  });
  const { access } = endpoint;
  const isWrite = endpoint.method !== 'get' && !endpoint.changesNothing;
  const key = {
    name: 'Idempotency-Key',
    in: 'header',
    required: false,
    schema: inline(idempotencyKeySchema),
  };
  const ifId = {
    name: 'ifId',
    in: 'query',
    required: false,
    description: 'Apply the request only if the tenant has this id. Returns 409 if the name has been reused.',
    schema: inline(ulidSchema),
  };
  const succeeded = Object.entries(endpoint.answers).map(([status, { description, schema }]) => [
    status,
    {
      description,
      headers: { [releaseHeader]: { $ref: '#/components/headers/Release' } },
      content: { 'application/json': { schema: refTo(schema) } },
    },
  ]);
  const refused = refusalsOf(endpoint).map((status) => [
    String(status),
    {
      description: errorDescriptions[status],
      content: {
        // Only API Gateway limits the rate of requests, so a 429 is never a problem document of the API.
        ...(status !== 429 && { 'application/problem+json': { schema: refTo(problemSchema) } }),
        ...(gatewayRefuses.includes(status) && {
          'application/json': { schema: refTo(gatewayErrorSchema) },
        }),
      },
    },
  ]);
  return {
    operationId: endpoint.operationId,
    summary: endpoint.summary,
    'x-access': { ...access, ...('forTeam' in access && { forTeam: access.forTeam.operationId }) },
    ...(endpoint.description ? { description: endpoint.description } : {}),
    parameters: [
      ...parameters(endpoint.params, 'path'),
      ...parameters(endpoint.query, 'query'),
      ...(endpoint.path.includes('{tenantId}') ? [ifId] : []),
      ...(isWrite ? [key] : []),
    ],
    ...(endpoint.body
      ? {
          requestBody: {
            required: !endpoint.body.optional,
            content: { 'application/json': { schema: refTo(endpoint.body.schema) } },
          },
        }
      : {}),
    responses: Object.fromEntries([...succeeded, ...refused]),
  };
}

export function openApiDocument(routes = endpoints) {
  const { input, output } = schemasOf(routes);
  const paths: Record<string, Record<string, unknown>> = {};
  for (const endpoint of routes) {
    paths[endpoint.path] = {
      ...paths[endpoint.path],
      [endpoint.method]: describe(endpoint, { ...output, ...input }),
    };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'etcd-nanny',
      version: '1',
      description:
        'Managed etcd for your own AWS account. Requests are signed with SigV4 (service execute-api) or, if the ' +
        'deployment is configured for it, carry a token (Authorization: Bearer).' +
        'Errors are application/problem+json.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [
      {
        url: 'https://{api}.execute-api.{region}.amazonaws.com',
        description: 'The output ApiUrl of the stack etcd-nanny-control-plane',
        variables: {
          api: { default: 'api-id', description: 'Id of the HTTP API' },
          region: { default: 'us-east-1', description: 'Region of the deployment' },
        },
      },
    ],
    security: [{ sigv4: [] }, { token: [] }],
    paths,
    components: {
      securitySchemes,
      headers,
      schemas: { ...components(input, 'input'), ...components(output, 'output') },
    },
  };
}
