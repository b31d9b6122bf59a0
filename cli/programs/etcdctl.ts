import type { TenantDocument } from '../../client/api/documents.ts';
import type { CredentialFiles } from '../../contracts/api/connection/connection.ts';
import { endpointLimits, onlyThroughEndpoint, type Route } from '../deployment/cell-endpoint.ts';
import { UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

const hasFlag = (args: readonly string[], flag: string): boolean =>
  args.some((arg) => arg === flag || arg.startsWith(`${flag}=`));

/** The first argument that is neither a flag nor a flag's value. */
const commandIn = (args: readonly string[]): string | undefined =>
  args.find((arg, at) => !arg.startsWith('-') && !takesValue.test(args[at - 1] ?? ''));

/**
 * The arguments for etcdctl. A `--` before etcdctl's command only ends the options of nanny. A later one is etcdctl's own,
 * as in `watch a -- echo x`.
 * @param typed the whole command line
 * @param parsed the arguments that commander has left, which may lack the first `--`
 * @param flags further flags for etcdctl
 */
export function etcdctlArguments(
  typed: readonly string[],
  parsed: readonly string[],
  flags: readonly string[],
): string[] {
  const tail = typed.includes('--') ? typed.slice(typed.indexOf('--') + 1) : [];
  const head = parsed.slice(0, parsed.length - tail.length).filter((arg) => arg !== '--');
  const args = [...head, ...(commandIn(head) !== undefined && tail.length > 0 ? ['--'] : []), ...tail];
  return args.toSpliced(args.includes('--') ? args.indexOf('--') : args.length, 0, ...flags);
}

/**
 * `etcdctl snapshot save` refuses more than one endpoint (`etcdctl/ctlv3/command/snapshot_command.go` calls `Save` of
 * client/v3/snapshot, which checks this). It gets one healthy member, preferably the leader, which has the newest data.
 */
export function urlsFor(
  args: readonly string[],
  { urls, isThroughEndpoint }: Route,
  { members }: TenantDocument,
): readonly string[] {
  const at = args.indexOf('snapshot');
  const isSave = at >= 0 && args.slice(at + 1).find((arg) => !arg.startsWith('-')) === 'save';
  if (isThroughEndpoint || !isSave) return urls;
  const healthy = members.filter((member) => member.healthy && member.role === 'voting');
  const url = (healthy.find(({ isLeader }) => isLeader) ?? healthy[0])?.clientUrl;
  return url ? [url] : urls.slice(0, 1);
}

/**
 * Through a cell's endpoint, etcdctl reaches one member that the proxy chooses (etcdctl/README.md has the commands that
 * act on each endpoint).
 * @returns a note if the command would otherwise act on every member
 * @throws UsageError if it needs the members' addresses
 */
export function checkThroughEndpoint(args: readonly string[], tenantId: string): string | undefined {
  if (hasFlag(args, '--endpoints')) return undefined;
  const command = commandIn(args);
  const isPerMember = command === 'endpoint' || command === 'defrag';
  const wantsAll = isPerMember && args.some((arg) => arg === '--cluster' || arg === '--cluster=true');
  const members = `"nanny get ${tenantId}" shows every member.`;
  if (wantsAll || command === 'move-leader') {
    const what = wantsAll ? '--cluster' : command;
    throw new UsageError(
      `${onlyThroughEndpoint(tenantId)} ${what} needs the members' own addresses. ${members} ${endpointLimits}`,
    );
  }
  return isPerMember
    ? `Note: through the cell's endpoint, this command reaches only one member, chosen at random. ${members}`
    : undefined;
}

/** etcdctl's global flags with a separate value (`init` in etcdctl/ctlv3/ctl.go). */
const takesValue =
  /^(-w|--(write-out|user|password|cacert|cert|key|[a-z]+-timeout|keepalive-time|max-[a-z]+-bytes))$/;

/** The etcdctl flag that corresponds to each environment variable. */
const variables = (urls: readonly string[], files: CredentialFiles) =>
  [
    ['ETCDCTL_ENDPOINTS', '--endpoints', urls.join(',')],
    ['ETCDCTL_CACERT', '--cacert', files.ca],
    ['ETCDCTL_CERT', '--cert', files.certificate],
    ['ETCDCTL_KEY', '--key', files.key],
  ] as const;

/**
 * The environment for etcdctl. etcdctl refuses to run when a flag and its variable are both given, so a flag among
 * `args` takes the place of our variable. Variables of the caller's own shell are left out.
 */
export function etcdctlEnvironment(
  env: World['env'],
  urls: readonly string[],
  files: CredentialFiles,
  args: readonly string[],
): Record<string, string | undefined> {
  const inherited = Object.entries(env).filter(([name]) => !name.startsWith('ETCDCTL_'));
  const ours = variables(urls, files)
    .filter(([, flag]) => !hasFlag(args, flag))
    .map(([name, , value]) => [name, value] as const);
  return { ...Object.fromEntries(inherited), ...Object.fromEntries(ours) };
}
