import { Sha256 } from '@aws-crypto/sha256-js';
import { SignatureV4 } from '@smithy/signature-v4';
import * as z from 'zod';
import { parseJson } from '../contracts/lib/parse-json.ts';
import { CliError, exitCodes, isConnectionReset, isTimeout, unreachable } from './errors.ts';
import type { Target } from './target.ts';
import type { World } from './world.ts';

export interface ApiRequest {
  readonly method: 'GET' | 'PUT' | 'PATCH' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: unknown;
}

export interface Api {
  readonly target: Target;
  /** @throws CliError with the API's error message */
  call<T>(request: ApiRequest): Promise<T>;
  /** Like `call`, with the status. A request for a change is answered with 200 if there was nothing to change. */
  exchange<T>(request: ApiRequest): Promise<{ readonly status: number; readonly body: T }>;
  /** All pages of a list, or the first `limit` items. */
  all<T>(path: string, limit?: number): Promise<T[]>;
}

const problemSchema = z.object({
  code: z.string(),
  detail: z.string(),
  problems: z.array(z.object({ field: z.string(), message: z.string() })).optional(),
});
const gatewaySchema = z.object({ message: z.string() });

/** The API answers 503 to ask for a retry. Sending a request again is safe, because writes carry an Idempotency-Key. */
const maxAttempts = 4;
const requestTimeoutMs = 30_000;

/** Binds requests to the tenant with this id, because another tenant may have taken its name since. */
export interface ExpectedTenant {
  readonly tenantId: string;
  readonly id: string;
}

export function createApi(world: World, target: Target, expected?: ExpectedTenant): Api {
  const isForExpectedTenant = ({ pathname }: URL): boolean =>
    expected !== undefined &&
    ['tenants', 'lives'].some((routes) => `${pathname}/`.includes(`/v1/${routes}/${expected.tenantId}/`));

  async function send(request: ApiRequest, idempotencyKey: string): Promise<Response> {
    const url = new URL(target.url + request.path);
    for (const [name, value] of Object.entries(request.query ?? {})) {
      if (value !== undefined) url.searchParams.set(name, value);
    }
    if (expected !== undefined && isForExpectedTenant(url)) url.searchParams.set('ifId', expected.id);
    const body = request.body === undefined ? undefined : JSON.stringify(request.body);
    const headers = await sign(world, target, url, request.method, body, idempotencyKey);
    try {
      return await world.fetch(url, {
        method: request.method,
        headers,
        ...(body === undefined ? {} : { body }),
        signal: AbortSignal.timeout(requestTimeoutMs),
      });
    } catch (cause) {
      throw unreachable(
        target.url,
        cause,
        request.method === 'GET' ? undefined : statusCommandFor(request.path),
      );
    }
  }

  async function exchange<T>(request: ApiRequest): Promise<{ status: number; body: T }> {
    const key = world.randomId();
    for (let attempt = 1; ; attempt++) {
      const response = await send(request, key).catch((error: unknown) => {
        if (attempt === maxAttempts || !(isConnectionReset(error) || (isTimeout(error) && attempt === 1)))
          throw error;
        return undefined;
      });
      if (response?.ok) return { status: response.status, body: (await response.json()) as T };
      const again = response && [429, 500, 502, 503, 504].includes(response.status) && attempt < maxAttempts;
      if (response && !again) throw await errorFrom(response, world, target);
      await world.sleep(250 * 2 ** attempt);
    }
  }

  const call = async <T>(request: ApiRequest): Promise<T> => (await exchange<T>(request)).body;

  return {
    target,
    call,
    exchange,
    async all<T>(path: string, limit = Number.POSITIVE_INFINITY) {
      const items: T[] = [];
      let cursor: string | undefined;
      do {
        const size = String(Math.min(100, limit - items.length));
        const page: { items: T[]; cursor?: string } = await call({
          method: 'GET',
          path,
          query: { limit: size, cursor },
        });
        items.push(...page.items);
        cursor = page.cursor;
      } while (cursor !== undefined && items.length < limit);
      return items;
    },
  };
}

/** The command that shows whether a request was accepted. */
function statusCommandFor(path: string): string {
  const [, tenantId] = /^\/v1\/(?:tenants|lives)\/([^/?]+)/.exec(path) ?? [];
  return tenantId === undefined ? 'nanny fleet status' : `nanny operations ${tenantId}`;
}

async function sign(
  world: World,
  target: Target,
  url: URL,
  method: string,
  body: string | undefined,
  idempotencyKey: string,
): Promise<Record<string, string>> {
  const plain = {
    accept: 'application/json',
    ...(body === undefined ? {} : { 'content-type': 'application/json' }),
    ...(method === 'GET' ? {} : { 'idempotency-key': idempotencyKey }),
  };
  // A deployment whose setting `jwt` is on takes this token, not an AWS signature.
  if (world.env.NANNY_TOKEN) return { ...plain, authorization: `Bearer ${world.env.NANNY_TOKEN}` };
  const signer = new SignatureV4({
    service: 'execute-api',
    region: target.region,
    credentials: await target.credentials(),
    sha256: Sha256,
  });
  const signed = await signer.sign(
    {
      method,
      protocol: url.protocol,
      hostname: url.hostname,
      ...(url.port ? { port: Number(url.port) } : {}),
      path: url.pathname,
      query: Object.fromEntries(url.searchParams),
      headers: { host: url.host, ...plain },
      ...(body === undefined ? {} : { body }),
    },
    { signingDate: world.now() },
  );
  // fetch sets the host itself, from the same URL.
  const { host, ...headers } = signed.headers;
  return headers;
}

/**
 * Distinguishes invalid credentials from a missing permission. API Gateway's message cannot be relied on for
 * that: AWS lists the messages of REST APIs only (AWS re:Post, "How do I troubleshoot HTTP 403 errors from API
 * Gateway?"), and ours is an HTTP API. So this asks STS.
 */
async function accessDenied(world: World, target: Target, detail: string): Promise<CliError> {
  const { url, region } = target;
  const arn = await world.identityOf(target).catch(() => undefined);
  const why =
    arn === undefined
      ? `${url} refuses these AWS credentials: ${detail}. Check who you are (aws sts get-caller-identity) and that you may call execute-api:Invoke`
      : arn === null
        ? `You are not signed in to AWS: the credentials are unknown or have expired, and ${url} answered ${detail}. Sign in (aws sso login, AWS_PROFILE, AWS_ACCESS_KEY_ID ...)`
        : `${url} refuses ${arn}: ${detail}. You are signed in, so you lack the permission execute-api:Invoke for this call, or the deployment is not in ${region} (--region)`;
  return new CliError(
    `${why}; for a local cloud give its --state, for a deployment with the setting "jwt" a token in NANNY_TOKEN.`,
    { code: 'forbidden' },
  );
}

async function errorFrom(response: Response, world: World, target: Target): Promise<CliError> {
  const { url } = target;
  const text = await response.text();
  const json = parseJson(text);
  const problem = problemSchema.safeParse(json);
  if (problem.success) {
    const { code, detail, problems } = problem.data;
    const exitCode = response.status === 400 ? exitCodes.wrongUse : exitCodes.failed;
    return new CliError(detail, { code, exitCode, problems: problems ?? [] });
  }
  const gateway = gatewaySchema.safeParse(json);
  const detail = gateway.success ? gateway.data.message : text.slice(0, 200) || `HTTP ${response.status}`;
  if (world.env.NANNY_TOKEN && response.status === 401) {
    return new CliError(
      `${url} refuses the token in NANNY_TOKEN: ${detail}. It may have expired, or its issuer or audience may differ from the deployment's setting "jwt". Get a new token. If the deployment does not have that setting, it uses AWS credentials: unset NANNY_TOKEN.`,
      { code: 'forbidden' },
    );
  }
  if (response.status === 401 || response.status === 403) return accessDenied(world, target, detail);
  return new CliError(`${url} answered ${response.status}: ${detail}`, { code: 'unexpected-answer' });
}
