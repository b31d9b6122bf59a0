import { type Context, Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import * as z from 'zod';
import type { About } from '../../console/model/wire.ts';
import { connectionFormats } from '../../contracts/api/connection/formats.ts';
import { parseJson } from '../../contracts/lib/parse-json.ts';
import { keyFor } from '../credentials/client-files.ts';
import { type Api, createApi } from '../deployment/api.ts';
import { CliError, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { createChaos } from './chaos.ts';
import { clientFiles, connectionTexts } from './clients.ts';
import { type DataRunner, isDataCommand } from './data.ts';
import { readFleet } from './fleet.ts';
import { readMetrics } from './metrics.ts';
import { createOnce, keyOf } from './once.ts';
import { pricing } from './pricing.ts';
import { isProxied } from './proxied-routes.ts';
import { readBody } from './read-body.ts';

const maxBodyBytes = 64 * 1024;
const clientSchema = z.strictObject({
  user: z.string().min(1, 'is required').max(64, 'must have at most 64 characters'),
  ttlSeconds: z.int().min(3_600).max(31_536_000),
  format: z.enum(connectionFormats).optional(),
  dnsName: z.string().optional(),
  password: z.string().optional(),
});
const writerSchema = z.strictObject({ tenantId: z.string() });

const tenant = ':tenantId{[a-z][a-z0-9-]{1,38}}';

export interface ConsoleParts {
  readonly world: World;
  readonly api: Api;
  readonly data: DataRunner;
  /** Present for a local cloud. */
  readonly local: ReturnType<typeof createChaos> | undefined;
  readonly flags: readonly string[];
}

/** The routes that the page calls, below `/api`. */
export function apiRoutes({ world, api, data, local, flags }: ConsoleParts): Hono {
  const { url, region, awsEndpoint: endpoint, credentials } = api.target;
  const fleet = readFleet((cursor) => api.call('listTenants', { query: { limit: '100', cursor } }));
  const metrics = readMetrics({ region, endpoint, credentials }, url, world.now);
  const byToken = Boolean(world.env.NANNY_TOKEN);
  const about: About = { url, region, isLocal: local !== undefined, flags, byToken, pricing };
  const app = new Hono();
  const [answerOnce, basisOnce] = [createOnce(), createOnce()];
  const on = (method: string, path: string, answer: (c: Context, tenantId: string) => unknown) =>
    app.on(method, path, async (c) => {
      const body = await answerOnce(keyOf(c.req), () => answer(c, c.req.param('tenantId') ?? ''));
      return c.json(body ?? {});
    });
  /** The API gets the page's key, because its own answer to this server can be lost too. */
  const apiFor = ({ req }: Context) =>
    keyOf(req) ? createApi(world, api.target, undefined, keyOf(req)) : api;

  app.use(bodyLimit({ maxSize: maxBodyBytes, onError: refuseLargeBody }));
  on('GET', '/about', () => about);
  on('GET', '/fleet', ({ req }) => fleet.changesSince(req.query('changeToken') ?? ''));
  on('GET', '/progress', ({ req }) => ({ line: data.progressOf(req.query('job') ?? '') }));
  on('GET', `/metrics/${tenant}`, ({ req }, tenantId) =>
    metrics(tenantId, Math.min(20_160, Number(req.query('minutes')) || 180)),
  );
  on('GET', `/connection/${tenant}`, ({ req }, tenantId) =>
    connectionTexts(api, tenantId, req.query('dnsName') || undefined),
  );
  on('POST', `/clients/${tenant}`, async (c, tenantId) => {
    const request = readBody(clientSchema, await bodyOf(c));
    const basis = await basisOnce(keyOf(c.req), async () => ({
      tenant: await api.call('getTenant', { tenantId }),
      ...keyFor(request.user),
    }));
    return clientFiles(world, apiFor(c), request, basis);
  });
  on('POST', `/data/${tenant}/:command`, async (c, tenantId) => {
    const command = c.req.param('command') ?? '';
    if (!isDataCommand(command)) throw notForwarded(c);
    const query = new URL(c.req.url).searchParams;
    return data.run({ command, tenantId, query, body: await bodyOf(c), abandoned: c.req.raw.signal });
  });
  if (local !== undefined) {
    on('GET', '/local', ({ req }) => local.status(Number(req.query('after')) || 0));
    on('POST', '/local/chaos', async (c) => local.inject(await bodyOf(c)));
    on('POST', '/local/writer', async (c) => local.write(readBody(writerSchema, await bodyOf(c)).tenantId));
    on('DELETE', '/local/writer', () => local.stopWriting());
  }
  app.all('/*', async (c) => {
    const [{ method }, path] = [c.req, apiPathOf(c)];
    if (!path.startsWith('/v1/') || !isProxied(method, path)) throw notForwarded(c);
    const body = await bodyOf(c);
    const request = { method, path, query: c.req.query(), ...(body !== undefined && { body }) };
    const reply = await answerOnce(keyOf(c.req), () => apiFor(c).exchange(request));
    return c.json(reply.body ?? {}, reply.status as 200 | 202);
  });
  return app;
}

/** As it was sent. Hono's own path is decoded. */
const apiPathOf = ({ req }: Context): string => new URL(req.url).pathname.replace(/^\/api/, '');

const notForwarded = (c: Context): CliError =>
  new CliError(`The console does not forward ${c.req.method} ${apiPathOf(c)} to the API.`, {
    code: 'not-found',
  });

function refuseLargeBody(): never {
  throw new UsageError(`The request is larger than ${maxBodyBytes / 1024} KiB.`);
}

async function bodyOf({ req }: Context): Promise<unknown> {
  const text = await req.text();
  const body = parseJson(text);
  if (body === undefined && text !== '') throw new UsageError('The request body is not valid JSON.');
  return body;
}
