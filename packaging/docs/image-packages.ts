import { readFileSync } from 'node:fs';

/** The packages that the build of the member image needs. test/lib/image.test.ts compares them with its imports. */
export const imagePackages = ['esbuild', 'zod'];

interface Locked {
  readonly version: string;
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
}

const locked = (): Record<string, Locked> =>
  JSON.parse(readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8')).packages;

const text = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

const name = 'etcd-nanny-image';
const dependencies = (): Record<string, string> =>
  Object.fromEntries(imagePackages.map((each) => [each, locked()[`node_modules/${each}`]!.version]));

/** The image has a manifest and a lock file of its own, so that an update of any other package makes no new image. */
export const imageManifest = (): string =>
  text({ name, private: true, type: 'module', dependencies: dependencies() });

/** The entries of package-lock.json for `imagePackages` and all that they depend on. @throws Error if one is missing */
export function imageLock(): string {
  const all = locked();
  const packages: Record<string, object> = { '': { name, dependencies: dependencies() } };
  const names = new Set(imagePackages);
  for (const each of names) {
    const entry = all[`node_modules/${each}`];
    if (entry === undefined)
      throw new Error(`package-lock.json lacks ${each}, which the member image needs.`);
    const { dev, devOptional, peer, ...kept } = entry as Locked & Record<string, unknown>;
    packages[`node_modules/${each}`] = kept;
    for (const next of Object.keys({ ...entry.dependencies, ...entry.optionalDependencies })) names.add(next);
  }
  return text({ name, lockfileVersion: 3, requires: true, packages });
}
