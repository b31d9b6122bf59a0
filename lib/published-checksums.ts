import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { releaseSite, serverModule } from '../contracts/etcd/patches.ts';

/** `unreleased`: the source has answered that it has no such version. `unreachable`: it has not answered. */
export type Lookup<T> =
  | { readonly found: T }
  | { readonly unreleased: true }
  | { readonly unreachable: string };

/** The checksums that etcd has published. The calls block, because a CDK synthesis is synchronous. */
export interface PublishedChecksums {
  /** The SHA-256 of each release archive, by its file name. */
  archives(version: string): Lookup<ReadonlyMap<string, string>>;
  module(version: string): Lookup<string>;
}

const printResponse = `fetch(process.argv[1]).then(
  async (response) => console.log(response.status + '\\n' + (await response.text())),
  (error) => console.log(error.cause?.message ?? error.message),
)`;

export const publishedChecksums = (site = releaseSite): PublishedChecksums => ({
  // Each release has the output of `sha256sum` for its archives (etcd, scripts/release.sh).
  archives(version) {
    const url = `${site}/v${version}/SHA256SUMS`;
    const [status, ...lines] = run(process.execPath, ['-e', printResponse, url], 15).split('\n');
    if (status === '404') return { unreleased: true };
    const sums = lines.flatMap((line) => {
      const [, sum, file] = /^([0-9a-f]{64})\s+\*?(\S+)/.exec(line) ?? [];
      return sum && file ? [[file, sum] as const] : [];
    });
    return sums.length > 0
      ? { found: new Map(sums) }
      : { unreachable: `${url} cannot be read (${status || 'no answer'})` };
  },

  // Prints `Sum` or `Error`, and answers from Go's cache if it can: https://go.dev/ref/mod#go-mod-download
  module(version) {
    const output = run('go', ['mod', 'download', '-json', `${serverModule}@v${version}`], 60);
    if (!output.startsWith('{')) return { unreachable: 'Go is not installed or did not answer' };
    const { Sum: sum, Error: error = '' } = JSON.parse(output) as { Sum?: string; Error?: string };
    if (sum !== undefined) return { found: sum };
    return /unknown revision|404 Not Found|410 Gone/.test(error)
      ? { unreleased: true }
      : { unreachable: error };
  },
});

const run = (program: string, args: readonly string[], seconds: number): string =>
  spawnSync(program, args, { cwd: tmpdir(), encoding: 'utf8', timeout: seconds * 1000 }).stdout ?? '';
