import { describeBytes } from '../../../../contracts/api/amounts.ts';
import { recoveredSuffix } from '../../../../contracts/api/backups/copy.ts';
import { parseSince } from '../../../options/since.ts';
import { bucketOption } from '../../../options/values.ts';
import { table } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { exitCodes, UsageError } from '../../../system/errors.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { chooseBucket } from '../shared.ts';

interface RecoverOptions extends CommonOptions {
  readonly at: string;
  readonly from?: string;
  readonly into?: string;
  readonly all?: boolean;
  readonly newestOnly?: boolean;
  readonly dryRun?: boolean;
}

export function defineBackupRecover(define: Define): void {
  define<RecoverOptions>(
    'recover [tenants...]',
    (command) =>
      command
        .description("copy overwritten or deleted backups from a bucket's old versions into a restore source")
        .requiredOption('--at <time>', 'a time before the damage, such as "2026-12-17 18:40" or "2h ago"')
        .option('--all', 'every tenant that the bucket had then')
        .option('--from <bucket>', 'the damaged bucket (default: the only one in restoreSources)')
        .option(
          '--into <bucket>',
          `an empty bucket (default: the same name with ${recoveredSuffix}, which a backup copy has)`,
          bucketOption,
        )
        .option(
          '--newest-only',
          'copy only what a restore of the state at that time needs, which is much faster',
        )
        .option('--dry-run', 'only show what would be copied')
        .addHelpText(
          'after',
          examples(
            'backup recover acme --at "2026-12-17 18:40"',
            'backup recover --all --at "2h ago" --newest-only',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'The command uses your own AWS credentials for S3, and deletes nothing. You can interrupt it, and repeat it with the same time. See docs/guides/disaster-recovery.md.',
          ),
        ),
    async (context, options, names) => {
      const tenants = names as unknown as string[];
      const { all = false, newestOnly = false, dryRun = false } = options;
      if (all === tenants.length > 0)
        throw new UsageError('Choose the tenants either by name or with --all.');
      const at = new Date(await parseSince(context, options.at, '--at'));
      const api = await context.api();
      const from = await chooseBucket(api, options.from);
      const into = options.into ?? `${from}${recoveredSuffix}`;
      if (into === from) throw new UsageError('--into must be another bucket than --from.');
      context.progress(`Reading ${from} as it was at ${at.toISOString()}`);
      const { recoverVersions } = await import('../../../recover/recover.ts');
      const { region, credentials, s3Endpoint } = api.target;
      const request = { from, into, at, tenants, newestOnly, dryRun };
      const results = await recoverVersions(
        { region, credentials, endpoint: s3Endpoint },
        request,
        context.progress,
      );
      const found = results.flatMap((each) => ('problem' in each ? [] : each));
      const next = `With ${into} in restoreSources, continue with: nanny failover ${all ? '--all' : found.map((each) => each.tenantId).join(' ')} --from ${into} --dry-run`;
      context.print({ from, into, at: at.toISOString(), dryRun, tenants: results }, () => [
        ...table(
          ['TENANT', 'OBJECTS', 'SIZE', 'REVISION', 'HAS ALL WRITES BEFORE'],
          found.map((each) => [
            each.tenantId,
            String(each.objects),
            describeBytes(each.bytes),
            String(each.revision),
            each.coveredUntil,
          ]),
        ),
        ...results.flatMap((each) =>
          ('problem' in each ? [each.problem] : each.warnings).map((text) => `${each.tenantId}: ${text}`),
        ),
        dryRun || found.length === 0 ? 'Nothing was copied.' : next,
      ]);
      return found.length < results.length ? exitCodes.failed : exitCodes.done;
    },
  );
}
