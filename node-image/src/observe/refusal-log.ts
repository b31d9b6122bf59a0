// Finds refused clients in etcd's log. The messages are the same in 3.5, 3.6 and 3.7:
//
// - `rejected connection on client endpoint` (server/embed/config_logging.go) has the address, and the serial number if
//   the certificate is revoked. The native gRPC server does its own handshakes, and logs their failures only at the level
//   `debug` (`SetupGlobalLoggers`), which also logs values. So with native gRPC, only the HTTP ports are covered.
// - `invalid authentication was requested` (`Authenticate` in server/etcdserver/v3_server.go) has the user.
// - `invalid auth token` and `cannot find a user for permission check` (server/auth/store.go): the second has the user.
// - `failed to apply request` (`WarnOfFailedRequest` in server/etcdserver/txn/util.go) has the user. Every member logs it.
//
// A denied read is only counted in a metric, and a denied watch leaves no trace.

import { parseJson } from '../../../contracts/lib/parse-json.ts';
import {
  type RefusalReason,
  type RefusedClient,
  shortName,
  userOfRequest,
  withRefusals,
} from '../../../contracts/wire/refused-clients.ts';

type Refusal = Omit<RefusedClient, 'at' | 'reason'> & { readonly reason: RefusalReason };

/** The clients that this member has refused lately. */
export class RefusalLog {
  readonly #read: () => string;
  #parsed = '';
  #deniedReads: number | undefined;
  #clients: readonly RefusedClient[] = [];

  /** @param read the lines that run-etcd.sh has picked from etcd's log */
  constructor(read: () => string) {
    this.#read = read;
  }

  /** @param deniedReads etcd's count since its start, if it is known */
  update(deniedReads: number | undefined, now: Date): readonly RefusedClient[] {
    const refusals = this.#newLines().flatMap((line) => refusedClientIn(line) ?? []);
    if (deniedReads && deniedReads !== (this.#deniedReads ?? deniedReads))
      refusals.push({ reason: 'read-denied', at: now.toISOString() });
    this.#deniedReads = deniedReads ?? this.#deniedReads;
    this.#clients = withRefusals(this.#clients, refusals, now);
    return this.#clients;
  }

  /** The file grows, and is emptied from time to time. Its last line may be incomplete. */
  #newLines(): string[] {
    const text = this.#read();
    const from = text.startsWith(this.#parsed) ? this.#parsed.length : 0;
    this.#parsed = text.slice(0, text.lastIndexOf('\n') + 1);
    return this.#parsed.slice(from).split('\n').filter(Boolean);
  }
}

function refusedClientIn(line: string): RefusedClient | undefined {
  const at = new Date(fieldOf(line, 'ts'));
  const refusal = refusalIn(line);
  return refusal && !Number.isNaN(at.getTime()) ? { ...refusal, at: at.toISOString() } : undefined;
}

function refusalIn(line: string): Refusal | undefined {
  const error = fieldOf(line, 'error');
  switch (fieldOf(line, 'msg')) {
    case 'rejected connection on client endpoint':
      return refusedHandshake(error, fieldOf(line, 'remote-addr').replace(/:\d+$/, ''));
    case 'invalid authentication was requested':
      return { reason: 'wrong-password', user: shortName(fieldOf(line, 'user')) };
    case 'invalid auth token':
      return { reason: 'invalid-token' };
    case 'cannot find a user for permission check': {
      // The name is empty for a certificate without a common name.
      const user = shortName(fieldOf(line, 'user-name'));
      return user === '' ? { reason: 'no-user' } : { reason: 'unknown-user', user };
    }
    case 'failed to apply request': {
      if (error === 'auth: user name is empty') return { reason: 'no-user' };
      const user = userOfRequest(fieldOf(line, 'request'));
      return error === 'auth: permission denied' && user ? { reason: 'write-denied', user } : undefined;
    }
    default:
      return undefined;
  }
}

/** The errors are those of `checkCRL` (client/pkg/transport/listener_tls.go), and of Go's crypto/tls and crypto/x509. */
function refusedHandshake(error: string, address: string): Refusal | undefined {
  const serialNumber = /^transport: certificate serial 0*([\da-f]{1,40}) revoked$/.exec(error)?.[1];
  if (serialNumber !== undefined) return { reason: 'revoked', address, serialNumber };
  if (error.includes('x509: certificate signed by unknown authority'))
    return { reason: 'unknown-ca', address };
  if (error.includes('x509: certificate has expired')) return { reason: 'expired', address };
  if (error.includes("client didn't provide a certificate")) return { reason: 'no-certificate', address };
  return undefined;
}

/**
 * A string field of a line, or the empty string. The line is not parsed as a whole, because the middle of a long one is
 * cut out. A client cannot forge a field, because the quotes in its text are escaped.
 */
function fieldOf(line: string, name: string): string {
  const literal = new RegExp(`[{,]"${name}":"((?:[^"\\\\\\t]|\\\\u[\\da-f]{4}|\\\\[^u\\t])*)`).exec(
    line,
  )?.[1];
  return (parseJson(`"${literal ?? ''}"`) as string | undefined) ?? '';
}
