import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { type ApiClient, createClient } from '../../client/api/client.ts';
import { forbiddenAdvice, unreachableAdvice } from '../../client/api/network-advice.ts';
import { gatewayCodeOf, isTransientStatus, type Refusal, readRefusal } from '../../client/api/refusal.ts';
import { type Outcome, send } from '../../client/api/send.ts';
import { type SigningCredentials, withSignature } from '../../client/api/sign.ts';
import { ControlPlaneError, messageOf, TransientError } from '../../contracts/lib/errors.ts';

/** Has the API's own code and message. */
export class ApiRefusal extends ControlPlaneError {
  readonly movedTo: Refusal['movedTo'];

  constructor(code: string, message: string, movedTo?: Refusal['movedTo']) {
    super(code, message);
    this.movedTo = movedTo;
  }
}

const timeoutMs = 25_000;

/**
 * The API client for a function. It does not retry: calls throw TransientError when the same call may succeed later,
 * and otherwise ApiRefusal.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | call, exchange | execute-api:Invoke | method and path of the tenant API |
 */
export function signedApiClient(options: {
  baseUrl: string;
  region: string;
  credentials?: SigningCredentials;
}): ApiClient {
  const baseUrl = options.baseUrl.replace(/\/$/, '');
  const authorize = withSignature(options.region, options.credentials ?? defaultProvider(), () => new Date());
  return createClient(async (request) => {
    const outcome = await send({ baseUrl, fetch, authorize, timeoutMs }, request);
    if (outcome.kind === 'reply') return outcome;
    if (outcome.kind === 'refusal') throw errorFrom(baseUrl, `${request.method} ${request.path}`, outcome);
    const { cause } = outcome;
    const reason = messageOf(cause);
    const advice = unreachableAdvice(baseUrl, cause);
    const more = advice && `.${advice} An EtcdTenant needs the property privateApi.`;
    throw new TransientError(`The API at ${baseUrl} cannot be reached: ${reason}${more}`, { cause });
  });
}

function errorFrom(
  baseUrl: string,
  what: string,
  { status, text, headers }: Extract<Outcome, { kind: 'refusal' }>,
): Error {
  if (isTransientStatus(status))
    return new TransientError(`The API answered ${what} with HTTP ${status}: ${text.slice(0, 200)}`);
  const { code, detail, movedTo } = readRefusal(text);
  if (code !== undefined) return new ApiRefusal(code, detail, movedTo);
  if (gatewayCodeOf(status) === 'forbidden')
    return new ApiRefusal(
      'forbidden',
      `The API at ${baseUrl} refuses ${what} (${detail}). Its routes must be authorised by IAM, and the role of this ` +
        `function must be allowed execute-api:Invoke on them, in the API's account.${forbiddenAdvice(baseUrl, headers)}`,
    );
  return new ApiRefusal('unexpected-answer', `The API answered ${what} with HTTP ${status}: ${detail}`);
}
