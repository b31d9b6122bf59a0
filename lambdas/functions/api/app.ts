import { Hono, type Context as HonoContext } from 'hono';
import { releaseHeader } from '../../../contracts/api/release-header.ts';
import { release } from '../../../contracts/release.ts';
import {
  requireAllowedAddress,
  requireAuthority,
  requireNoMethodOverride,
  requirePlainPath,
  requireRole,
} from '../../api-kit/authorization.ts';
import { callerOf, nameOfCaller, requestIdOf } from '../../api-kit/caller.ts';
import type { ApiDeps, AppDeps } from '../../api-kit/deps.ts';
import type { Endpoint } from '../../api-kit/endpoint.ts';
import { type Answer, noTenant, once, type RouteHandlers } from '../../api-kit/idempotency.ts';
import { ApiError, renderProblem } from '../../api-kit/problem.ts';
import { withinTeamLimits } from '../../api-kit/team-limits.ts';
import { withinTeam } from '../../api-kit/team-scope.ts';
import { defaultsFor } from '../../api-kit/tenant-defaults.ts';
import { readInput, requireNoEmptyKey } from './input.ts';
import { onlyTenant } from './only-tenant.ts';
import { openApiDocument } from './openapi.ts';
import { endpoints } from './routes/index.ts';

const longestPathLogged = 300;

const honoPath = (path: string): string => path.replaceAll(/\{(\w+)\}/g, ':$1');

/** The provisioning API. All state and all effects are in `deps`. */
export function createApp(deps: AppDeps): Hono {
  const app = new Hono();
  // Hono turns errors into responses before `next` returns, so this applies to refusals too.
  app.use(async (c, next) => {
    await next();
    c.header(releaseHeader, release);
    deps.log.info('request', {
      requestId: requestIdOf(c.env),
      caller: nameOfCaller(c.env, deps.authority),
      method: c.req.method,
      path: c.req.path.slice(0, longestPathLogged),
      status: c.res.status,
    });
  });
  app.use(async (c, next) => {
    requireAllowedAddress(c.env, deps.allowedCidrs);
    requirePlainPath(c.env);
    requireNoMethodOverride(c.req.raw.headers);
    requireNoEmptyKey(c.env);
    // Hono would treat HEAD as GET, but IAM has authorized only HEAD.
    if (c.req.method === 'HEAD') {
      throw new ApiError('method-not-allowed', 'This API does not support HEAD. Use GET.', { allow: 'GET' });
    }
    await next();
  });
  for (const endpoint of endpoints) {
    app.on(endpoint.method.toUpperCase(), honoPath(endpoint.path), (c) => serve(c, endpoint, deps));
  }
  app.get('/v1/openapi.json', (c) => c.json(openApiDocument()));
  for (const path of new Set([...endpoints.map((endpoint) => endpoint.path), '/v1/openapi.json'])) {
    app.all(honoPath(path), () => {
      const methods = endpoints
        .filter((other) => other.path === path)
        .map(({ method }) => method.toUpperCase());
      const allow = (methods.length > 0 ? methods : ['GET']).join(', ');
      throw new ApiError('method-not-allowed', `This path supports only ${allow}.`, { allow });
    });
  }
  app.notFound((c) =>
    refuse(
      c,
      deps,
      new ApiError('not-found', `There is no route ${c.req.path}. GET /v1/openapi.json lists all paths.`),
    ),
  );
  app.onError((error, c) => refuse(c, deps, error));
  return app;
}

async function withCells(deps: AppDeps): Promise<ApiDeps> {
  const cells = typeof deps.cells === 'function' ? await deps.cells() : deps.cells;
  if (cells.length > 0) return { ...deps, cells };
  throw new ApiError(
    'no-cells',
    'No cell is registered in the table. If the table was emptied or restored, the cells register again within a minute.',
    { 'retry-after': '20' },
  );
}

async function serve(c: HonoContext, endpoint: Endpoint, appDeps: AppDeps): Promise<Response> {
  const identified = callerOf(c.env, appDeps.authority);
  requireAuthority(identified, endpoint, c.req.param('tenantId'));
  requireRole(identified, c.req.method, c.req.path, c.req.param('user'));
  const caller = withinTeam(identified, appDeps.teams, c.req.param());
  const deps = await withCells({ ...appDeps, store: withinTeamLimits(appDeps) });
  const tenantDefaults = defaultsFor(deps, c.req.param('tenantId') ?? '');
  const input = await readInput(c.req, endpoint, { ...deps, tenantDefaults });
  const { tenantId } = input.params as { tenantId?: string };
  const store =
    tenantId === undefined || input.ifId === undefined
      ? deps.store
      : onlyTenant(deps, tenantId, input.ifId, endpoint.method !== 'put');
  // Checks `ifId`, because not every route reads the record.
  if (tenantId !== undefined && input.ifId !== undefined) await store.get(tenantId);
  const context = { deps: { ...deps, store }, caller };
  const handlers: RouteHandlers = {
    run: (requestKey) => endpoint.handle(input, { ...context, ...(requestKey && { requestKey }) }),
    resume: async (requestKey) => endpoint.resume?.(input, { ...context, requestKey }),
    issuesSecretOnce: endpoint.issuesSecretOnce === true,
  };
  const answer: Answer =
    endpoint.method === 'get' || endpoint.changesNothing
      ? await handlers.run()
      : await once(
          deps,
          {
            tenantId: tenantId ?? noTenant,
            key: input.idempotencyKey,
            method: endpoint.method,
            path: c.req.path,
            query: c.req.query(),
            body: input.bodyText,
          },
          handlers,
        );
  c.header('cache-control', 'no-store');
  c.header('x-request-id', caller.requestId);
  return answer.text === undefined
    ? c.json(answer.body as object, answer.status)
    : c.text(answer.text, answer.status);
}

function refuse(c: HonoContext, deps: AppDeps, error: unknown): Response {
  const requestId = requestIdOf(c.env);
  const { problem, headers, unexpected } = renderProblem(error, requestId);
  if (unexpected) {
    deps.log.error('request failed', { requestId, method: c.req.method, path: c.req.path, error });
  }
  return new Response(JSON.stringify(problem), {
    status: problem.status,
    headers: { ...headers, 'content-type': 'application/problem+json', 'x-request-id': requestId },
  });
}
