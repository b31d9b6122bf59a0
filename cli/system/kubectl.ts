import { oneLine } from '../../contracts/api/plain-text.ts';
import { CliError } from './errors.ts';
import type { World } from './world.ts';

/** The API server's answer: a body, or a refusal. */
export type KubeAnswer =
  | { readonly body: string; readonly reason?: never; readonly problem?: never }
  /** `reason` is that of a Status, such as `NotFound`. It is empty if there is none. */
  | { readonly body?: never; readonly reason: string; readonly problem: string };

/** One request to the API server. @throws CliError if it does not answer, or does not know the caller */
export type Kubectl = (
  verb: 'get' | 'replace' | 'delete',
  path: string,
  body?: string,
) => Promise<KubeAnswer>;

/** `StandardErrorMessage` and `checkErr` in k8s.io/kubectl, pkg/cmd/util/helpers.go. A webhook may give any text as the reason. */
const refusal = /^(?:Error from server(?: \((.*?)\))?: |(?=The [^\n]* is invalid))(.*)/ms;
/** kubectl then cannot tell a server that is down from one that hangs on this request. */
const timeout = /Client\.Timeout|context deadline exceeded/;

/**
 * Sends requests with the kubectl on PATH, so that every kind of kubeconfig works. KUBECONFIG is never used.
 * @throws CliError
 */
export async function openKubectl(
  world: Pick<World, 'capture' | 'env'>,
  kubeconfig: string,
  context: string | undefined,
): Promise<Kubectl> {
  const failure = (stderr: string) =>
    new CliError(
      `kubectl failed with the kubeconfig ${kubeconfig}: ${oneLine(stderr.trim()) || 'It was interrupted.'}`,
      {
        code: 'kubectl-failed',
      },
    );
  const run = (name: string, args: readonly string[], options?: Parameters<World['capture']>[3]) =>
    world
      .capture('kubectl', [...args, `--kubeconfig=${kubeconfig}`, `--context=${name}`], world.env, options)
      .catch((cause: Error) => {
        const advice = 'Install it: https://kubernetes.io/docs/tasks/tools/';
        throw new CliError(`--kubeconfig needs kubectl on PATH (${cause.message}). ${advice}`, {
          code: 'kubectl-failed',
          cause,
        });
      });

  // This fails without a context, where a request would go to kubectl's default server.
  const viewed = await run(context ?? '', ['config', 'view', '--minify', '--output=json']);
  if (viewed.code !== 0) throw failure(viewed.stderr);
  // The context is kept, even if the user switches it in another terminal.
  const { 'current-context': name, clusters } = JSON.parse(viewed.stdout);
  const server: string | undefined = clusters?.[0]?.cluster?.server;
  if (!server) throw failure(`The context "${name}" has no server.`);
  // --raw replaces the path of the server's URL, which proxies such as Rancher need (`RequestURI` in client-go's rest).
  const base = server.replace(/^(\w+:\/\/)?[^/]*/, '').replace(/\/$/, '');
  // An exec plugin may ask the user to log in.
  const greeted = await run(name, ['get', `--raw=${base}/api`], { isAttended: true });
  if (greeted.code !== 0) throw failure(greeted.stderr);

  return async (verb, path, input) => {
    const args = [verb, `--raw=${base}${path}`, '--request-timeout=40s', ...(input ? ['--filename=-'] : [])];
    const { code, stdout, stderr } = await run(name, args, { input });
    if (code === 0) return { body: stdout };
    const [, reason = '', problem] = refusal.exec(stderr) ?? [];
    // The refusal of a Pod's update ends with a diff of its whole spec.
    if (problem !== undefined)
      return { reason, problem: oneLine(problem.trim()).replace(/^(.{500}).+/u, '$1…') };
    if (verb === 'get' && timeout.test(stderr))
      return { reason: 'Timeout', problem: 'The request timed out.' };
    throw failure(stderr);
  };
}
