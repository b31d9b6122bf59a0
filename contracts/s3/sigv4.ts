import { createHash, createHmac } from 'node:crypto';
import type { Credentials } from './credentials.ts';

export interface ToSign {
  readonly method: string;
  /** As it is sent. */
  readonly path: string;
  /** Unescaped names and values. */
  readonly query?: Readonly<Record<string, string>> | undefined;
  /** All headers are signed. `host` is required. */
  readonly headers: Readonly<Record<string, string>>;
  /** In hex. S3 also requires it as a header. */
  readonly bodySha256: string;
}

export interface Signing {
  readonly service: 'execute-api' | 's3';
  readonly region: string;
  readonly credentials: Credentials;
  readonly now: Date;
}

/**
 * The headers with AWS's signature, version 4. This is not the SDK's signer: with its dependencies that was 40 % of the
 * nanny's code and a fifth of each start, and it computes hashes in JavaScript.
 */
export function signed(
  request: ToSign,
  { service, region, credentials, now }: Signing,
): Record<string, string> {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  const headers: Record<string, string> = {
    ...request.headers,
    'x-amz-date': time,
    // Role credentials have a session token. For user credentials it is empty.
    ...(credentials.sessionToken !== '' && { 'x-amz-security-token': credentials.sessionToken }),
    'x-amz-content-sha256': request.bodySha256,
  };
  const names = Object.keys(headers).sort();
  const canonical = [
    request.method,
    // Only S3 signs the path as it is sent. Other services escape it a second time.
    service === 's3' ? request.path : request.path.split('/').map(escaped).join('/'),
    Object.entries(request.query ?? {})
      .map(([name, value]) => `${escaped(name)}=${escaped(value)}`)
      .sort()
      .join('&'),
    ...names.map((name) => `${name}:${headers[name]!.trim().replace(/\s+/g, ' ')}`),
    '',
    names.join(';'),
    request.bodySha256,
  ].join('\n');
  const scope = [time.slice(0, 8), region, service, 'aws4_request'];
  const toSign = ['AWS4-HMAC-SHA256', time, scope.join('/'), sha256Hex(canonical)].join('\n');
  const key = scope.reduce<string | Buffer>(
    (secret, part) => createHmac('sha256', secret).update(part).digest(),
    `AWS4${credentials.secretAccessKey}`,
  );
  const signature = createHmac('sha256', key).update(toSign).digest('hex');
  const credential = `${credentials.accessKeyId}/${scope.join('/')}`;
  return {
    ...headers,
    authorization: `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names.join(';')}, Signature=${signature}`,
  };
}

export const sha256Hex = (content: string | Buffer): string =>
  createHash('sha256').update(content).digest('hex');

/** Escapes everything but unreserved characters, as Signature Version 4 requires. */
export const escaped = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
