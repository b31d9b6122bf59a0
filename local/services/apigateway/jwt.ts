import { createRemoteJWKSet, customFetch, type JWTVerifyGetKey, jwtVerify } from 'jose';
import { messageOf } from '../../../contracts/lib/errors.ts';
import { AwsError } from '../../aws/service.ts';

/** AWS::ApiGatewayV2::Authorizer of type JWT. */
export interface JwtAuthorizer {
  /** Returns the verified claims. @throws AwsError 401 `UnauthorizedException` */
  check(authorization: string | undefined): Promise<Claims>;
}
export type Claims = Readonly<Record<string, unknown>>;

/** API Gateway's HTTP APIs know RSA only; `none`, HMAC and elliptic curves are refused. */
const algorithms = ['RS256', 'RS384', 'RS512'];
const fetchTimeoutMs = 5_000;

export interface JwtOptions {
  readonly issuer: string;
  readonly audience: readonly string[];
  readonly now: () => number;
  readonly fetch: typeof fetch;
}

export function jwtAuthorizer({ issuer, audience, now, fetch }: JwtOptions): JwtAuthorizer {
  let keys: JWTVerifyGetKey | undefined;
  const keyOf: JWTVerifyGetKey = async (header, token) => {
    if (header.kid === undefined) throw new Error('the token has no kid');
    keys ??= await keysOf(issuer, fetch);
    return keys(header, token);
  };

  return {
    async check(authorization) {
      const token = authorization?.replace(/^Bearer /i, '').trim() ?? '';
      if (token === '') throw refuse();
      const options = { algorithms, issuer, requiredClaims: ['exp'], currentDate: new Date(now()) };
      const { payload: claims } = await jwtVerify(token, keyOf, options).catch((error: unknown) => {
        throw refuse(messageOf(error).replaceAll('"', ''));
      });
      // API Gateway takes `client_id` if there is no `aud`, and refuses an `iat` in the future.
      const audiences = claims.aud === undefined ? [claims.client_id] : [claims.aud].flat();
      if (!audiences.some((each) => audience.includes(String(each))))
        throw refuse('the token does not have a valid audience');
      if ((claims.iat ?? 0) > now() / 1_000) throw refuse('the token is not valid yet');
      return claims;
    },
  };
}

async function keysOf(issuer: string, fetch: JwtOptions['fetch']): Promise<JWTVerifyGetKey> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const answer = await fetch(url, { signal: AbortSignal.timeout(fetchTimeoutMs) });
  const { jwks_uri: keysUrl } = (await answer.json()) as { jwks_uri: string };
  // A key that is not known may be new: API Gateway too asks the issuer again then.
  return createRemoteJWKSet(new URL(keysUrl), { cooldownDuration: 0, [customFetch]: fetch });
}

/** Claims as the function gets them: every value is text, a list is its words in brackets. */
export const claimTexts = (claims: Claims): Record<string, string> =>
  Object.fromEntries(
    Object.entries(claims).map(([name, value]) => [
      name,
      Array.isArray(value)
        ? `[${value.join(' ')}]`
        : typeof value === 'object'
          ? JSON.stringify(value)
          : String(value),
    ]),
  );

function refuse(why?: string): AwsError {
  const challenge =
    why === undefined ? 'Bearer' : `Bearer scope="" error="invalid_token" error_description="${why}"`;
  return new AwsError('UnauthorizedException', 'Unauthorized', 401, { 'www-authenticate': challenge });
}
