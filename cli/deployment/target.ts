import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { shellWord } from '../../contracts/api/shell-word.ts';
import { CliError, UsageError, unreachable } from '../system/errors.ts';
import type { AwsCredentials, World } from '../system/world.ts';

/** `<state>/cloud.json`, written by the local cloud. */
export const cloudFileSchema = z.object({
  url: z.url(),
  /** Base URL of the provisioning API. */
  apiUrl: z.url().optional(),
  /** Absent when the cloud is stopped. */
  pid: z.int().optional(),
  port: z.int(),
  accessKeyId: z.string(),
  secretAccessKey: z.string(),
  sessionToken: z.string().optional(),
  region: z.string().optional(),
  startedAt: z.string().optional(),
});

export type CloudFile = z.infer<typeof cloudFileSchema>;

export interface TargetOptions {
  readonly url?: string;
  readonly state?: string;
  readonly region?: string;
  /** Signs as a local cloud's administrator, even if the environment has temporary credentials for it. */
  readonly asAdministrator?: boolean;
}

/** A deployment of the control plane and how to connect to it. */
export interface Target {
  /** Base URL of the API, without a slash at its end. */
  readonly url: string;
  readonly region: string;
  /** Endpoint of S3, when it is not AWS's own. */
  readonly s3Endpoint: string | undefined;
  /** Endpoint of the other AWS services, when it is not AWS's own. */
  readonly awsEndpoint: string | undefined;
  readonly credentials: () => Promise<AwsCredentials>;
  /** Where the CLI may keep short-lived credentials for this deployment. */
  readonly cacheDir: string;
}

export const defaultPort = 4700;
/** Port of the console. If the local cloud is not on `defaultPort`, the console's port moves by the same number. */
export const consolePort = 5700;
export const defaultStateDir = '.local';

export const stateDirOf = (world: World, state: string | undefined): string =>
  state === undefined ? (world.stateDir ?? join(world.repoDir, defaultStateDir)) : resolve(world.cwd, state);

/** Undefined when the folder has no cloud.json that a local cloud has written. */
export async function readCloudFile(stateDir: string): Promise<CloudFile | undefined> {
  try {
    return cloudFileSchema.parse(JSON.parse(await readFile(join(stateDir, 'cloud.json'), 'utf8')));
  } catch {
    return undefined;
  }
}

export const isLoopback = (host: string): boolean => /^(localhost|127(\.\d+){3}|\[::1\])$/.test(host);
const origin = (url: string): string => new URL(url).origin;

/** `--url`, else NANNY_URL, else the local cloud of `--state`, else the local cloud's usual address. */
export async function resolveTarget(world: World, options: TargetOptions): Promise<Target> {
  const given = options.url ?? (options.state === undefined ? world.env.NANNY_URL : undefined);
  const stateDir = stateDirOf(world, options.state);
  const own = await readCloudFile(stateDir);
  if (given === undefined && options.state !== undefined && own === undefined) {
    throw new CliError(
      `${stateDir} is not the state directory of a local cloud. Check --state, or start one there: nanny local start --state ${shellWord(options.state)}`,
      { code: 'unreachable' },
    );
  }
  const url = checkUrl(given ?? own?.apiUrl ?? own?.url ?? `http://127.0.0.1:${defaultPort}`);
  if (own && origin(own.url) === origin(url)) return localTarget(world, url, own, stateDir, options);
  const status = isLoopback(new URL(url).hostname) ? await askForStateDir(world, url) : undefined;
  const elsewhere = status?.stateDir;
  const file = elsewhere === undefined ? undefined : await readCloudFile(elsewhere);
  if (file && elsewhere) return localTarget(world, url, file, elsewhere, options);
  const region = options.region ?? regionOf(world, url);
  return {
    url,
    region,
    s3Endpoint: world.env.AWS_ENDPOINT_URL_S3 ?? world.env.AWS_ENDPOINT_URL,
    awsEndpoint: world.env.AWS_ENDPOINT_URL,
    credentials: () => defaultCredentials(world, url, status !== undefined),
    cacheDir: join(
      world.env.XDG_CACHE_HOME ?? join(world.homeDir, '.cache'),
      'etcd-nanny',
      new URL(url).host,
    ),
  };
}

/** Temporary credentials that the environment has for this local cloud, as `nanny local env --policy` prints them. */
function sessionFor({ env }: World, { url }: CloudFile): AwsCredentials | undefined {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = env;
  return env.AWS_ENDPOINT_URL === url && accessKeyId && secretAccessKey && sessionToken
    ? { accessKeyId, secretAccessKey, sessionToken }
    : undefined;
}

function localTarget(
  world: World,
  url: string,
  file: CloudFile,
  stateDir: string,
  options: TargetOptions,
): Target {
  const session = options.asAdministrator ? undefined : sessionFor(world, file);
  const { accessKeyId, secretAccessKey, sessionToken } = session ?? file;
  return {
    // The local cloud's own address leads to its API too, but `nanny check` finds the deployment by the API's address.
    url: url === file.url ? (file.apiUrl ?? url) : url,
    region: options.region ?? file.region ?? 'us-east-1',
    s3Endpoint: file.url,
    awsEndpoint: file.url,
    credentials: async () => ({ accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) }),
    // A caller with fewer permissions must not find the administrator's client certificates.
    cacheDir: join(stateDir, 'cli', session ? `session-${encodeURIComponent(accessKeyId)}` : ''),
  };
}

export function checkUrl(text: string): string {
  if (!URL.canParse(text) || !/^https?:$/.test(new URL(text).protocol)) {
    throw new UsageError(`"${text}" is not a URL. Give one such as http://127.0.0.1:${defaultPort}.`);
  }
  return text.replace(/\/+$/, '');
}

/** `<id>.execute-api.<region>.amazonaws.com`, else the environment's region. */
function regionOf(world: World, url: string): string {
  const [, region] = /\.execute-api\.([a-z0-9-]+)\.amazonaws\.com/.exec(new URL(url).hostname) ?? [];
  return region ?? world.env.AWS_REGION ?? world.env.AWS_DEFAULT_REGION ?? 'us-east-1';
}

/** @param isLocal `url` has answered a request that only a local cloud knows */
async function defaultCredentials(world: World, url: string, isLocal: boolean): Promise<AwsCredentials> {
  try {
    return await world.awsCredentials();
  } catch (cause) {
    if (isLocal) {
      throw new CliError(
        `The local cloud at ${url} does not say where its credentials are. Try again, or name its folder with --state.`,
        { code: 'no-credentials', cause },
      );
    }
    throw new CliError(
      `There are no AWS credentials to sign requests to ${url} with. Log in (aws sso login, AWS_PROFILE, ` +
        'AWS_ACCESS_KEY_ID ...), or start the local cloud with "npm start".',
      { code: 'no-credentials', cause },
    );
  }
}

/** On a busy machine a local cloud takes seconds to answer. */
const statusTimeoutMs = 20_000;

/**
 * Asks a local cloud on another port for its state folder.
 * @throws CliError when nothing listens there, or no answer comes in time
 */
async function askForStateDir(
  world: World,
  url: string,
): Promise<{ readonly stateDir?: string | undefined } | undefined> {
  try {
    const answer = await world.fetch(`${origin(url)}/_local/status`, {
      signal: AbortSignal.timeout(statusTimeoutMs),
    });
    if (!answer.ok) return undefined;
    return z.object({ stateDir: z.string().optional() }).parse(await answer.json());
  } catch (error) {
    const refused = (error as { cause?: { code?: string } }).cause?.code === 'ECONNREFUSED';
    if (refused || (error as Error).name === 'TimeoutError') throw unreachable(url, error);
    return undefined;
  }
}
