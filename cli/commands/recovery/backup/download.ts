import { resolve } from 'node:path';
import { shellWord } from '../../../../contracts/api/shell-word.ts';
import { askForDownload } from '../../../data/download-grant.ts';
import { acceptSuspectOption, type SuspectOptions } from '../../../options/accept-suspect.ts';
import { deletedIdOf, type FromDeletedOptions, withFromDeleted } from '../../../options/from-deleted.ts';
import { exactRestorePoint, restorePointHelp } from '../../../options/restore-point.ts';
import { describeBytes, plural } from '../../../output/format.ts';
import { examples } from '../../../output/help-text.ts';
import { type OutputFile, prepareOutput, unwritable } from '../../../snapshot/output-file.ts';
import { CliError } from '../../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

interface DownloadOptions extends CommonOptions, FromDeletedOptions, SuspectOptions {
  readonly to: string;
  readonly out: string;
  readonly force?: boolean;
}

export function defineBackupDownload(define: Define): void {
  define<DownloadOptions>(
    'download <tenant>',
    (command) =>
      withFromDeleted(command)
        .description('save any restorable point as a plain etcd snapshot')
        .requiredOption('--out <file>', 'the snapshot file to write')
        .option('--to <state>', restorePointHelp, 'newest')
        .addOption(acceptSuspectOption())
        .option('--force', 'replace the file if it exists')
        .addHelpText(
          'after',
          examples(
            'backup download acme --out acme.db',
            'backup download acme --to "10m ago" --out before.db',
            'backup download acme --to 48211 --out acme.db --force --json',
          ),
        ),
    async (context, options, tenantId) => {
      const deletedId = deletedIdOf(options, tenantId);
      const path = resolve(context.world.cwd, options.out);
      const stop = new AbortController();
      const interrupted = context.world.interrupted().then(() => {
        stop.abort();
        return undefined;
      });
      const output = await prepareOutput(path, options.out, options.force === true);
      try {
        const built = await Promise.race([
          interrupted,
          download(context, tenantId, { ...options, deletedId }, output, stop.signal),
        ]);
        if (built === undefined)
          throw new CliError('Interrupted. No file was written.', { code: 'interrupted' });
        await output.publish(built.file);
        const result = { ...built, file: path };
        context.print(result, () => [
          `Saved ${options.out}: revision ${result.revision} of "${tenantId}", ${plural(result.keys, 'key')}, ${describeBytes(result.bytes)}, etcd ${result.etcdVersion}.`,
          `It contains everything written before ${result.coveredUntil}.`,
          `Restore it anywhere: etcdutl snapshot restore ${shellWord(options.out)}`,
        ]);
      } catch (error) {
        throw (error as NodeJS.ErrnoException).syscall === undefined
          ? error
          : unwritable(options.out, error as Error);
      } finally {
        await output.discard();
      }
    },
  );
}

async function download(
  context: CommandContext,
  tenantId: string,
  { to: typed, deletedId, acceptSuspect }: DownloadOptions & { deletedId: string | undefined },
  { directory }: OutputFile,
  signal: AbortSignal,
) {
  const api = await context.api();
  const to = await exactRestorePoint(context, api, tenantId, typed, deletedId);
  const data = { world: context.world, progress: context.progress, api, signal };
  const { grant, renew } = await askForDownload(data, { tenantId, deletedId, to, acceptSuspect });
  const { pin, gap } = grant;
  // Loaded here, because other commands need none of it.
  const { buildSnapshot } = await import('../../../snapshot/download.ts');
  const built = await buildSnapshot(context, api, { grant, renew, directory }, signal);
  const { backupId, contentAt: coveredUntil, etcdVersion, doubt = null } = pin;
  return { tenantId, ...built, coveredUntil, etcdVersion, backupId, gap, doubt };
}
