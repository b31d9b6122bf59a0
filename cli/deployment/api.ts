import { type ApiClient, createClient, type Reply } from '../../client/api/client.ts';
import { endpointAdvice } from '../../client/api/network-advice.ts';
import { gatewayCodeOf, readRefusal } from '../../client/api/refusal.ts';
import { type ApiRequest, withQuery } from '../../client/api/request.ts';
import { type Connection, type Outcome, send, withToken } from '../../client/api/send.ts';
import { withSignature } from '../../client/api/sign.ts';
import { retryAfterOf, type Timer, withRetries } from '../../client/retry.ts';
import { inAnyRole } from '../../client/roles.ts';
import { asTeam } from '../../client/team-scope.ts';
import { isPrivateUrl } from '../../contracts/api/access/stage.ts';
import type { Subject } from '../../contracts/wire/codes.ts';
import { CliError, exitCodes, unreachable } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { accessDenied } from './access-denied.ts';
import type { Target } from './target.ts';
import { tenantIn, withTeamAdvice } from './team.ts';

/** Calls throw CliError, with the API's error message if there is one. */
export interface Api extends ApiClient {
  readonly target: Target;
  readonly team: string | undefined;
}

const requestTimeoutMs = 30_000;
/** No attempt begins later than this after the first. */
const retriesMs = 60_000;

export const timerOf = (world: Pick<World, 'now' | 'sleep'>): Timer => ({
  now: () => world.now().getTime(),
  sleep: (ms) => world.sleep(ms),
});

/** Binds requests to the tenant with this id, because another tenant may have taken its name since. */
export interface ExpectedTenant {
  readonly tenantId: string;
  readonly id: string;
}

/** @param writeKey the Idempotency-Key, for a caller that sends one write and may repeat it later */
export function createApi(world: World, target: Target, expected?: ExpectedTenant, writeKey?: string): Api {
  const connection: Connection = {
    baseUrl: target.url,
    fetch: (url, init) => world.fetch(url, init),
    // A deployment whose setting `jwt` is on takes this token, not an AWS signature.
    authorize: world.env.NANNY_TOKEN
      ? withToken(world.env.NANNY_TOKEN)
      : withSignature(
          target.region,
          () => target.credentials(),
          () => world.now(),
        ),
    timeoutMs: requestTimeoutMs,
  };

  async function exchange(request: ApiRequest, asker = world): Promise<Reply> {
    const isBound = expected !== undefined && tenantIn(request.path) === expected.tenantId;
    const bound = isBound ? withQuery(request, { ifId: expected.id }) : request;
    const newKey = () => world.randomId();
    const endsAt = world.now().getTime() + retriesMs;
    const retries = { maxAttempts: 4, endsAt, key: writeKey ?? newKey(), newKey, awaitsConnection: false };
    const outcome = await withRetries((key) => send(connection, bound, key), retries, timerOf(world));
    if (outcome.kind === 'reply') return outcome;
    if (outcome.kind === 'refusal') throw await errorFrom(request, outcome, asker, target);
    throw unreachable(
      target.url,
      outcome.cause,
      request.method === 'GET' || request.path.endsWith('/dry-run')
        ? undefined
        : statusCommandFor(request.path),
    );
  }

  const team = world.env.NANNY_TEAM?.trim() || undefined;
  return { target, team, ...createClient(withTeamAdvice(asTeam(team, inAnyRole(exchange)), team)) };
}

/** The command that shows whether a request was accepted. */
function statusCommandFor(path: string): string {
  const tenantId = tenantIn(path);
  return tenantId === undefined ? 'nanny fleet status' : `nanny operations ${tenantId}`;
}

async function errorFrom(
  { method, path }: ApiRequest,
  outcome: Extract<Outcome, { kind: 'refusal' }>,
  world: World,
  target: Target,
): Promise<CliError> {
  const { url } = target;
  const { status, text, headers } = outcome;
  const answer = { status, retryAfterSeconds: retryAfterOf(outcome) };
  const { code, problems = [], ...refusal } = readRefusal(text);
  if (code !== undefined) {
    const exitCode = status === 400 ? exitCodes.wrongUse : exitCodes.failed;
    return new CliError(refusal.detail, {
      ...answer,
      code,
      exitCode,
      problems,
      subject: refusal.subject as Subject | undefined,
      movedTo: refusal.movedTo,
      asOf: refusal.asOf,
    });
  }
  const detail = refusal.detail || `HTTP ${status}`;
  if (world.env.NANNY_TOKEN && status === 401) {
    return new CliError(
      `${url} refuses the token in NANNY_TOKEN: ${detail}. It may have expired, or its issuer or audience may differ from the deployment's setting "jwt". Get a new token. If the deployment does not have that setting, it uses AWS credentials: unset NANNY_TOKEN.`,
      { code: 'forbidden' },
    );
  }
  const cause = status === 403 ? causeBeforeIam(world, url, headers) : undefined;
  if (cause) return new CliError(`${url} refuses ${method} ${path}. ${cause}`, { code: 'forbidden' });
  if (gatewayCodeOf(status) === 'forbidden') return accessDenied(world, target, { method, path }, detail);
  return new CliError(`${url} answered ${status}: ${detail}`, { ...answer, code: gatewayCodeOf(status) });
}

/** A cause of a 403 that no permission would remove. The response is not quoted, because it can repeat the token. */
const causeBeforeIam = ({ env }: World, url: string, headers: Headers): string | undefined =>
  env.NANNY_TOKEN && isPrivateUrl(url)
    ? 'A private API takes AWS credentials and no token: unset NANNY_TOKEN.'
    : endpointAdvice(url, headers);
