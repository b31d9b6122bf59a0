import { shellWord } from '../shell-word.ts';
import type { Connection, CredentialFiles } from './connection.ts';
import type { Login } from './json-clients.ts';

type Variables = readonly (readonly [name: string, value: string])[];

/**
 * ETCDCTL_API is not set: 3 is the default since etcd 3.4, and 3.6 warns of it. Names without CTL are for other
 * clients; none of them is a flag variable of the etcd server itself.
 */
export function variables(
  connection: Connection,
  endpoints: readonly string[],
  files: CredentialFiles,
  login?: Login,
): Variables {
  const list = endpoints.join(',');
  return [
    ['ETCDCTL_ENDPOINTS', list],
    ['ETCDCTL_CACERT', files.ca],
    ['ETCDCTL_CERT', files.certificate],
    ['ETCDCTL_KEY', files.key],
    // While authentication is off, etcdctl ignores the login (`getToken` in etcd's client/v3/client.go).
    ...(login ? [['ETCDCTL_USER', `${login.user}:${login.password}`] as const] : []),
    ['ETCD_ENDPOINTS', list],
    ['ETCD_CACERT', files.ca],
    ['ETCD_CERT', files.certificate],
    ['ETCD_KEY', files.key],
    ['ETCD_CLUSTER_ID', connection.clusterId],
  ];
}

export const shellExports = (pairs: Variables): string =>
  pairs.map(([name, value]) => `export ${name}=${shellWord(value)}\n`).join('');

/**
 * Docker and kubectl take the rest of a line as it is, with any quotes. So does systemd, except for backslashes, a leading quote
 * and white space at the ends (systemd.exec(5), EnvironmentFile=). No spelling of such a value suits both.
 */
export const environmentFile = (pairs: Variables): string =>
  pairs
    .map(([name, value]) =>
      /[\\\r\n]|^['"\s]|\s$/.test(value)
        ? `# The next value is quoted for systemd. For Docker, remove the quotes and escapes.\n${name}="${value.replaceAll(/["\\`$]/g, '\\$&')}"\n`
        : `${name}=${value}\n`,
    )
    .join('');

export const etcdctlCommand = (endpoints: readonly string[], files: CredentialFiles): string =>
  `${[
    'etcdctl',
    `--endpoints=${shellWord(endpoints.join(','))}`,
    `--cacert=${shellWord(files.ca)}`,
    `--cert=${shellWord(files.certificate)}`,
    `--key=${shellWord(files.key)}`,
  ].join(' ')}\n`;

/**
 * A shell function that calls etcd's JSON gateway. It logs in for each call, because a restart of the member ends a
 * token. While authentication is off, it gets no token, and curl omits the empty header.
 */
export function curlFunction(endpoint: string, files: CredentialFiles, login?: Login): string {
  const tls = `--cacert ${shellWord(files.ca)} --cert ${shellWord(files.certificate)} --key ${shellWord(files.key)}`;
  const curl = `curl --silent --show-error ${tls}`;
  const url = shellWord(`${endpoint}/v3/`);
  const body = login && JSON.stringify({ name: login.user, password: login.password });
  const calls = body
    ? [
        `  etcd_token=$(printf %s ${shellWord(body)} | ${curl} --data @- ${url}auth/authenticate |`,
        `    sed -n 's/.*"token":"\\([^"]*\\)".*/\\1/p')`,
        `  printf 'Authorization: %s' "$etcd_token" | ${curl} --header @- --data "$2" ${url}"$1"`,
      ]
    : [`  ${curl} --data "$2" ${url}"$1"`];
  const usage = `# Keys and values are in base64: etcd_curl kv/range '{"key": "aGVsbG8="}'`;
  return `${[usage, 'etcd_curl() {', ...calls, '}'].join('\n')}\n`;
}
