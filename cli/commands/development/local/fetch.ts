import { Argument } from 'commander';
import {
  imageVersions,
  newestOfMinor,
  shippedVersions,
  versionsInState,
} from '../../../../contracts/etcd/versions.ts';
import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import { showProgress } from '../../../local/progress.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { CliError, exitCodes, UsageError } from '../../../system/errors.ts';
import { interruptionOf } from '../../../system/interruption.ts';
import type { Define } from '../../../terminal/define.ts';

/** `local fetch`: the local cloud offers the etcd versions whose binaries are on this machine. */
export function defineLocalFetch(define: Define): void {
  define(
    'fetch',
    (command) =>
      command
        .description('download or build more etcd versions for the local cloud')
        .addArgument(
          new Argument(
            '[versions...]',
            'exact versions, or minors such as 3.7 (default: those of the member image)',
          ),
        )
        .addHelpText('after', examples('local fetch 3.7', 'local fetch 3.6.16 3.6.18', 'local fetch'))
        .addHelpText(
          'after',
          notes(
            'The first start of the local cloud fetches one version. To try an upgrade, fetch another and restart the local cloud. Tenants keep their data.',
          ),
        ),
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
    async ({ world, print, progress }, _options, typed) => {
      const words = (typed as unknown as string[]).flatMap((word) => word.split(',')).filter(Boolean);
      const versions = words.length === 0 ? imageVersions : [...new Set(words.map(supportedVersion))];
      const fetched: string[] = [];
      const failed: { version: string; message: string }[] = [];
      const signal = interruptionOf(world);
      const log = showProgress(world, true);
      try {
        for (const version of versions) {
          log(`Fetching etcd ${version}`);
          try {
            await world.fetchEtcd(version, log, signal);
            fetched.push(version);
          } catch (error) {
            if (signal.aborted)
              throw new CliError(`Interrupted. etcd ${version} was not fetched.`, { code: 'interrupted' });
            if (!(error instanceof ControlPlaneError)) throw error;
            failed.push({ version, message: error.message });
            for (const line of error.message.split('\n')) progress(line);
          }
        }
      } finally {
        log.rest();
      }
      print({ fetched, failed }, () => [
        ...(fetched.length === 0
          ? []
          : [
              `Available on this machine: etcd ${fetched.join(', ')}.`,
              'If the local cloud is running, restart it to offer new versions.',
            ]),
        ...(failed.length === 0
          ? []
          : [`Could not fetch etcd ${failed.map(({ version }) => version).join(', ')}.`]),
      ]);
      return failed.length === 0 ? exitCodes.done : exitCodes.failed;
    },
  );
}

function supportedVersion(text: string): string {
  const supported = versionsInState('supported');
  const wanted = text.trim().replace(/^v/i, '');
  const version = shippedVersions.includes(wanted) ? wanted : newestOfMinor(wanted, supported);
  if (version !== undefined) return version;
  throw new UsageError(
    `etcd ${text} is not a supported version. Supported: ${supported.join(', ')}. To add another patch release: nanny local start -c etcdPatches=<version>=<checksum>`,
  );
}
