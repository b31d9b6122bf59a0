import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { writeAtomically } from '../../contracts/lib/atomic-write.ts';
import { CliError, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { isLoopback, stateDirOf, type TargetOptions } from './target.ts';

const contextSchema = z.object({
  url: z.url().optional(),
  state: z.string().optional(),
  region: z.string().optional(),
});
const configSchema = z.object({
  /** Name of the context that commands use when they name no deployment. */
  current: z.string().optional(),
  contexts: z.record(z.string(), contextSchema).default({}),
});

export type NamedContext = z.infer<typeof contextSchema>;
export type Config = z.infer<typeof configSchema>;

/** Name of the default local cloud. This context exists without a file. */
export const localName = 'local';

export const configFile = ({ env, homeDir }: Pick<World, 'env' | 'homeDir'>): string =>
  join(env.XDG_CONFIG_HOME ?? join(homeDir, '.config'), 'etcd-nanny', 'config.json');

/** @throws CliError if the file exists but is invalid */
export async function readConfig(world: Pick<World, 'env' | 'homeDir'>): Promise<Config> {
  const file = configFile(world);
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '{}';
    throw new CliError(`${file} cannot be read: ${error.message}.`, { code: 'bad-config', cause: error });
  });
  try {
    return configSchema.parse(JSON.parse(text));
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
    throw new CliError(`${file} is not a valid configuration: ${why}. Fix or delete it.`, {
      code: 'bad-config',
      cause,
    });
  }
}

export async function writeConfig(world: Pick<World, 'env' | 'homeDir'>, config: Config): Promise<void> {
  const file = configFile(world);
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  writeAtomically(file, `${JSON.stringify(config, undefined, 2)}\n`);
}

/** @throws UsageError when there is none of this name */
export function findContext({ contexts }: Config, name: string): NamedContext {
  if (name === localName) return {};
  const found = Object.hasOwn(contexts, name) ? contexts[name] : undefined;
  if (found !== undefined) return found;
  const names = [localName, ...Object.keys(contexts)].join(', ');
  throw new UsageError(
    `"${name}" is not a URL, and no context has this name. Known contexts: ${names}. Add it: nanny context set ${name} --url <URL>`,
  );
}

export const isContextName = (text: string): boolean => /^\w[\w.-]*$/.test(text);

/**
 * Puts the deployment of a context into the options. `--url` or NANNY_URL may name the context; if no deployment is
 * named, it is the context in use.
 * @param isLocal true for commands that work on a local cloud only: they ignore a context in use that is not on this
 * machine
 * @throws CliError
 */
export async function inContext<O extends TargetOptions>(
  world: World,
  options: O,
  isLocal = false,
): Promise<O> {
  const given = options.url ?? (options.state === undefined ? world.env.NANNY_URL : options.state);
  if (given !== undefined && (given === options.state || !isContextName(given))) return options;
  const config = await readConfig(world);
  const { url, state, region } = findContext(config, given ?? config.current ?? localName);
  const isElsewhere = url !== undefined && !isLoopback(new URL(url).hostname);
  if (given === undefined && isLocal && isElsewhere) return options;
  // `--url local` means the usual state folder, even if NANNY_URL names another deployment.
  const usual = given === localName ? stateDirOf(world, undefined) : undefined;
  return { ...options, url, state: state ?? usual, region: options.region ?? region };
}
