import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import { type ConnectionOptions, createSecureContext } from 'node:tls';
import { shellWord } from '../../contracts/api/shell-word.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { UsageError } from '../system/errors.ts';
import { readInput } from '../system/read-input.ts';
import { decodeLoosely } from '../system/text-file.ts';
import type { World } from '../system/world.ts';

/** etcdctl's options for a connection. */
export interface AccessOptions {
  readonly endpoints?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly user?: string;
  readonly password?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly insecureTransport?: string;
  readonly commandTimeout?: number;
  readonly dialTimeout?: number;
}

/** How to reach the source. None of it except the URLs leaves this machine. */
export interface Access {
  readonly endpoints: readonly string[];
  readonly tls: ConnectionOptions;
  readonly login: { readonly name: string; readonly password: string } | undefined;
  readonly timeoutMs: number;
  /** The same connection as a command line, without the password. */
  readonly etcdctl: string;
  /** The options that give this connection from any folder, without the password. */
  readonly options: AccessOptions;
}

const defaultTimeoutSeconds = 10;
/** Node's timers fire at once if they are set to more than 24.8 days (Node.js documentation, `setTimeout`). */
const longestTimeoutSeconds = 86_400;

export const timeoutMsOf = (options: AccessOptions): number =>
  Math.min(
    longestTimeoutSeconds,
    Math.max(options.commandTimeout || defaultTimeoutSeconds, options.dialTimeout ?? 0),
  ) * 1_000;

/**
 * Reads the options, and for those that are absent etcdctl's environment variables.
 * @param earlier for what both leave out: the options of an earlier command of the migration
 * @throws UsageError
 */
export async function accessOf(
  world: Pick<World, 'env' | 'cwd' | 'askSecret'>,
  options: AccessOptions,
  earlier: AccessOptions = {},
): Promise<Access> {
  const variable = (name: string) => world.env[`ETCDCTL_${name}`] || undefined;
  const files = {
    cacert: options.cacert ?? variable('CACERT') ?? earlier.cacert,
    cert: options.cert ?? variable('CERT') ?? earlier.cert,
    key: options.key ?? variable('KEY') ?? earlier.key,
  };
  const skipsVerify =
    options.insecureSkipTlsVerify ??
    (variable('INSECURE_SKIP_TLS_VERIFY') === 'true' ||
      (earlier.insecureSkipTlsVerify === true && files.cacert === earlier.cacert));
  const isSecure =
    skipsVerify ||
    Object.values(files).some(Boolean) ||
    (options.insecureTransport ?? variable('INSECURE_TRANSPORT')) === 'false';
  const given = (options.endpoints ?? variable('ENDPOINTS') ?? earlier.endpoints)
    ?.split(',')
    .filter((each) => each.trim() !== '');
  const endpoints = [...new Set(given?.map((each) => urlOf(each.trim(), isSecure)))];
  if (endpoints.length === 0) {
    throw new UsageError(
      'Specify the cluster to migrate, as for etcdctl: --endpoints https://10.0.0.1:2379, or ETCDCTL_ENDPOINTS.',
    );
  }
  const login = await loginOf(
    world,
    options.user ?? variable('USER'),
    options.password ?? variable('PASSWORD'),
    earlier.user,
  );
  const flags = Object.entries({ endpoints: endpoints.join(), ...files, user: login?.name }).flatMap(
    ([name, value]) => (value === undefined ? [] : `--${name}=${shellWord(value)}`),
  );
  return {
    endpoints,
    tls: { ...(await tlsOf(world.cwd, files)), rejectUnauthorized: !skipsVerify },
    login,
    timeoutMs: timeoutMsOf(options),
    options: {
      ...Object.fromEntries(
        Object.entries(files).flatMap(([name, file]) => (file ? [[name, resolve(world.cwd, file)]] : [])),
      ),
      ...(login && { user: login.name }),
      insecureSkipTlsVerify: skipsVerify,
    },
    etcdctl: ['etcdctl', ...flags, ...(skipsVerify ? ['--insecure-skip-tls-verify'] : [])].join(' '),
  };
}

/** As in etcdctl, an endpoint may lack its scheme. */
export function urlOf(endpoint: string, isSecure: boolean): string {
  const text = endpoint.includes('://') ? endpoint : `${isSecure ? 'https' : 'http'}://${endpoint}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (
    url === undefined ||
    !['http:', 'https:'].includes(url.protocol) ||
    url.username ||
    url.pathname !== '/'
  ) {
    const shown = endpoint.replace(/[^/]*@/, '');
    throw new UsageError(
      `"${shown}" is not a client URL of etcd. Write it like https://10.0.0.1:2379, without a user or a path.`,
    );
  }
  // URL drops the ports 80 and 443.
  return `${url.protocol}//${url.hostname}:${url.port || (/:(80|443)\/?$/.exec(text)?.[1] ?? 2379)}`;
}

async function loginOf(
  world: Pick<World, 'askSecret'>,
  given: string | undefined,
  password: string | undefined,
  earlier: string | undefined,
): Promise<Access['login']> {
  const user = given ?? earlier;
  if (user === undefined) {
    if (password === undefined) return undefined;
    throw new UsageError('A password needs a user: --user root, or ETCDCTL_USER.');
  }
  if (password !== undefined) return { name: user, password };
  const at = user.indexOf(':');
  if (at >= 0) return { name: user.slice(0, at), password: user.slice(at + 1) };
  const typed = await world.askSecret?.(`Password of "${user}" on the source:`);
  if (typed) return { name: user, password: typed };
  // A source that has stopped needs none.
  if (given === undefined) return undefined;
  throw new UsageError(`Set the password of "${user}" in ETCDCTL_PASSWORD, or pass --password.`);
}

async function tlsOf(cwd: string, files: Record<'cacert' | 'cert' | 'key', string | undefined>) {
  if ((files.cert === undefined) !== (files.key === undefined))
    throw new UsageError('A client certificate needs both --cert and --key.');
  const read = async (option: keyof typeof files, label: string) => {
    const file = files[option];
    if (file === undefined) return undefined;
    const bytes = await readInput(resolve(cwd, file), 'pem').catch((error: unknown) => {
      throw new UsageError(`--${option} ${file} cannot be read: ${messageOf(error)}`);
    });
    const text = decodeLoosely(bytes);
    if (text.includes(`${label}-----`)) return text;
    throw new UsageError(`--${option} ${file} holds no ${label.toLowerCase()} in PEM.`);
  };
  const tls = {
    ca: await read('cacert', 'CERTIFICATE'),
    cert: await read('cert', 'CERTIFICATE'),
    key: await read('key', 'PRIVATE KEY'),
    // Go, and so etcdctl, trusts every certificate of the file. OpenSSL would insist on a chain up to a self-signed one.
    allowPartialTrustChain: true,
  };
  try {
    createSecureContext(tls);
  } catch (error) {
    throw new UsageError(
      `--cert and --key cannot be used together. The key may be encrypted, or belong to another certificate: ${messageOf(error)}`,
    );
  }
  const validTo = tls.cert && new Date(new X509Certificate(tls.cert).validTo);
  if (validTo && validTo < new Date())
    throw new UsageError(
      `--cert ${files.cert} expired on ${validTo.toISOString().slice(0, 10)}. Renew it, or use another.`,
    );
  return tls;
}
