import { Sha256 } from '@aws-crypto/sha256-js';
import { SignatureV4 } from '@smithy/signature-v4';
import type { Authorize } from './send.ts';

export type SigningCredentials = ConstructorParameters<typeof SignatureV4>[0]['credentials'];

/** Signs requests for API Gateway with AWS Signature Version 4. */
export function withSignature(region: string, credentials: SigningCredentials, now: () => Date): Authorize {
  const signer = new SignatureV4({ service: 'execute-api', region, credentials, sha256: Sha256 });
  return async ({ url, method, headers, body }) => {
    const signed = await signer.sign(
      {
        method,
        protocol: url.protocol,
        hostname: url.hostname,
        ...(url.port && { port: Number(url.port) }),
        path: url.pathname,
        query: Object.fromEntries(url.searchParams),
        headers: { host: url.host, ...headers },
        ...(body !== undefined && { body }),
      },
      { signingDate: now() },
    );
    // fetch sets the host itself, from the same URL.
    const { host: _, ...others } = signed.headers;
    return others;
  };
}
