import { spawn } from 'node:child_process';
import type { ExecOptions, Machine } from '../../node-image/binaries/machine.ts';

/** As Go, Debian and image manifests name them. */
export const architectures = ['amd64', 'arm64'] as const;
export type Architecture = (typeof architectures)[number];

export const architectureOf = ({ arch }: Pick<Machine, 'arch'>): Architecture =>
  arch === 'arm64' ? 'arm64' : 'amd64';

export type Labels = Readonly<Record<string, string>>;

/** An image that is made from folders, without a Dockerfile. */
export interface ImageSource {
  readonly name: string;
  /** Its root file system for each architecture. */
  readonly roots: ReadonlyMap<Architecture, string>;
  readonly labels: Labels;
  readonly environment: Readonly<Record<string, string>>;
}

export interface BuiltImage {
  readonly tag: string;
  /** @default the builder's own */
  readonly platform?: string;
  /** Where a builder that unpacks its result puts it. @default the folder that the local cloud reads */
  readonly unpack?: string;
  /** The text of the Dockerfile. */
  readonly dockerfile: string;
  /** The base images are stand-ins (`npm run base-images`), which have no digest. */
  readonly onStandIns: boolean;
}

/** A program that builds and stores images: Docker or buildah. Its methods throw errors with messages for the user. */
export interface Builder {
  /** The architectures for which it can use stand-ins. */
  readonly stores: readonly Architecture[];
  /** Undefined if it has no such image. */
  labelsOf(image: string): Promise<Labels | undefined>;
  load(image: ImageSource): Promise<void>;
  /**
   * Builds a Dockerfile, with arguments that `docker build` and `buildah build` both take.
   * @returns a description of the result for the user
   */
  build(args: readonly string[], image: BuiltImage): Promise<string>;
}

/** @returns the standard output @throws Error with the last lines of the output */
export async function must(
  machine: Machine,
  command: string,
  args: readonly string[],
  options: ExecOptions = {},
): Promise<string> {
  const result = await machine.exec(command, args, { ...options, env: { LC_ALL: 'C', ...options.env } });
  if (result.code === 0) return result.stdout.toString('utf8');
  const last = `${result.stdout.toString('utf8')}\n${result.stderr}`.trim().split('\n').slice(-3).join(' / ');
  throw new Error(`${command} failed (${result.code}): ${last}`);
}

/** Runs a build whose output the user sees. @throws Error when it fails */
export function runVisibly(command: string, args: readonly string[], env: Machine['env']): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: 'inherit', env });
    child.on('error', reject);
    child.on('close', (code, signal) =>
      code === 0 ? resolve() : reject(new Error(`The build failed (${code ?? signal}).`)),
    );
  });
}
