import { serverModule } from '../contracts/etcd/patches.ts';
import { type Config, ConfigError } from './config.ts';
import { type Lookup, publishedChecksums } from './published-checksums.ts';

/**
 * Compares the checksums of `etcdPatches` with the published ones. The build of the image verifies the files themselves,
 * but the CDK CLI deploys other stacks meanwhile, so a mistake has to be found at synthesis.
 * @returns a warning for each comparison that could not be made, because a synthesis must also work offline
 * @throws ConfigError
 */
export function verifyPatches(
  { etcdPatches = {}, nodeImageUri }: Pick<Config, 'etcdPatches' | 'nodeImageUri'>,
  published = publishedChecksums(),
): string[] {
  const problems: string[] = [];
  const warnings: string[] = [];
  function compare<T>(version: string, lookup: Lookup<T>, problemOf: (found: T) => string | undefined): void {
    if ('unreachable' in lookup) {
      warnings.push(
        `The checksum of etcd ${version} will be verified only when it is downloaded: ${lookup.unreachable}.`,
      );
      return;
    }
    const problem = 'found' in lookup ? problemOf(lookup.found) : 'no such release of etcd was found';
    if (problem !== undefined) problems.push(`etcdPatches: ${version}: ${problem}`);
  }

  for (const [version, { archives, module }] of Object.entries(etcdPatches)) {
    if (module !== undefined)
      compare(version, published.module(version), (sum) =>
        sum === module ? undefined : `wrong checksum ${module}. The module ${serverModule} has ${sum}`,
      );
    if (archives.length === 0) continue;
    const needsArchive = nodeImageUri === undefined && module === undefined;
    compare(version, published.archives(version), (sums) => {
      const wrong = archives.find((sum) => ![...sums.values()].includes(sum));
      if (wrong !== undefined) return `wrong checksum ${wrong}. The release's SHA256SUMS does not have it`;
      const file = `etcd-v${version}-linux-arm64.tar.gz`;
      return needsArchive && !archives.includes(sums.get(file) ?? '')
        ? `members run on arm64, so add the checksum of ${file}`
        : undefined;
    });
  }
  if (problems.length > 0) throw new ConfigError(problems);
  return warnings;
}
