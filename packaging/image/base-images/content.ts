import { cp, mkdir, realpath, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Machine } from '../../../node-image/binaries/machine.ts';
import { type Architecture, must } from '../builder.ts';
import { cacheFolders } from './host-caches.ts';
import { fits, type Recipe } from './recipes.ts';

/** The part of a stand-in that is not Debian's. */
export interface Content {
  /** Its name and version. */
  readonly text: string;
  /** Whether it can be made for other architectures than this machine's. */
  readonly portable: boolean;
  readonly environment: Readonly<Record<string, string>>;
  fill(root: string, architecture: Architecture): Promise<void>;
}

const caBundle = '/etc/ssl/certs/ca-certificates.crt';
const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** @throws Error when this machine's Go or Node does not have the version that the image's name promises */
export const contentOf = (recipe: Recipe, machine: Machine): Promise<Content> =>
  recipe.kind === 'go' ? goContent(recipe, machine) : nodeContent(recipe, machine);

async function goContent(recipe: Recipe, machine: Machine): Promise<Content> {
  const [name = '', goRoot = ''] = (await must(machine, 'go', ['env', 'GOVERSION', 'GOROOT'])).split('\n');
  const version = name.replace('go', '');
  requireVersion(recipe, version, 'go on PATH');
  const { GOCACHE, GOMODCACHE } = cacheFolders;
  return {
    text: `go ${version}`,
    portable: false,
    environment: { PATH: `/usr/local/go/bin:${path}`, GOPATH: '/go', GOCACHE, GOMODCACHE },
    async fill(root) {
      await mkdir(join(root, 'usr/local'), { recursive: true });
      await must(machine, 'cp', ['-aL', goRoot, join(root, 'usr/local/go')]);
      // The real image has the CA certificates of its distribution.
      await cp(caBundle, join(root, caBundle));
    },
  };
}

async function nodeContent(recipe: Recipe, machine: Machine): Promise<Content> {
  const version = process.versions.node;
  requireVersion(recipe, version, 'the Node that runs this script');
  const command = await machine.which('npm');
  if (command === undefined) throw new Error('There is no npm on PATH.');
  // `command` links to bin/npm-cli.js in its package: the package is two levels up.
  const npm = dirname(dirname(await realpath(command)));
  return {
    text: `node ${version}`,
    portable: true,
    environment: { PATH: path, npm_config_cache: cacheFolders.npm_config_cache },
    async fill(root, architecture) {
      const local = join(root, 'usr/local');
      await cp(npm, join(local, 'lib/node_modules/npm'), { recursive: true });
      // The package from which the project's dependency `node` takes its binary on that architecture.
      const binary = `node-linux-${architecture === 'amd64' ? 'x64' : architecture}@${version}`;
      const cwd = dirname(root);
      const archive = (await must(machine, 'npm', ['pack', '--silent', binary], { cwd })).trim();
      const extract = ['--no-same-owner', '--strip-components=1', '-C', local, '-xzf', archive];
      await must(machine, 'tar', [...extract, 'package/bin/node'], { cwd });
      await symlink('../lib/node_modules/npm/bin/npm-cli.js', join(local, 'bin/npm'));
    },
  };
}

function requireVersion({ image, version }: Recipe, is: string, what: string): void {
  if (!fits(version, is)) throw new Error(`${image} promises ${version}, but ${what} is ${is}.`);
}
