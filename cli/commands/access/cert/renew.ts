import { resolve } from 'node:path';
import type { RenewalOptions } from '../../../credentials/renewal.ts';
import { duration, durationOption, timeout } from '../../../options/values.ts';
import { clockTime } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { CliError, exitCodes, UsageError } from '../../../system/errors.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

/** A rotation of the CA or a revocation is noticed within this time. */
const checkMs = 5 * 60_000;
const retryMs = 60_000;

export function defineCertRenew(define: Define): void {
  define<CommonOptions & RenewalOptions & { watch?: boolean }>(
    'renew <dir>',
    (command) =>
      command
        .description('renew the client certificate in a directory if that is due')
        .option('--watch', 'keep running: check every 5 minutes, and retry failures every minute')
        .option('--exec <command>', 'run this shell command after each renewal, until it succeeds')
        .addOption(
          durationOption('--exec-timeout <time>', 'kill that command after this time', '2m', timeout),
        )
        .option('--force', 'renew now')
        .option(
          '--tenant <tenant>',
          'the tenant, for an empty directory or after a move to another deployment',
        )
        .option('--user <name>', 'for an empty directory or a certificate without a common name: the user')
        .option(
          '--ttl <time>',
          'lifetime of new certificates (default: unchanged, or 7d for the first)',
          duration,
        )
        .option('--accept-new-ca', "continue if the tenant no longer trusts the certificate's CA")
        .addHelpText(
          'after',
          examples(
            'cert renew ./app --tenant acme --user app',
            'cert renew ./app --watch --exec "systemctl reload app"',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'A renewal is due after half of the lifetime, when the CA changes, and after a revocation. The key stays the same unless the certificate is revoked or has expired.',
            'The command of --exec gets NANNY_CERT_DIR, and NANNY_CA_CHANGED (true or false).',
          ),
        ),
    async (context, options, dir) => {
      const { world } = context;
      if (options.execTimeout < 1 || options.execTimeout > 3_600)
        throw new UsageError('--exec-timeout must be from 1s to 1h.', ['execTimeout']);
      // It loads the certificate library, which would delay every command.
      const { renewIfDue } = await import('../../../credentials/renewal.ts');
      const check = async (isFirst: boolean): Promise<void> => {
        const wanted = { ...options, force: isFirst && options.force };
        const result = await renewIfDue(world, await context.api(), resolve(world.cwd, dir), wanted);
        const { tenantId, user, renewed, notAfter, renewAt } = result;
        if (!isFirst && renewed === null) return;
        context.print(result, () => [
          `${renewed ? `Renewed (${renewed})` : 'Not due'}: the certificate of "${user}" for "${tenantId}" is valid until ${clockTime(notAfter, world.now())}. Next renewal: ${clockTime(renewAt, world.now())}.`,
        ]);
      };
      if (!options.watch) return check(true);
      for (let isFirst = true; ; isFirst = false) {
        const waitMs = await check(isFirst).then(
          () => checkMs,
          (error: unknown) => {
            if (!(error instanceof CliError) || error.exitCode === exitCodes.wrongUse) throw error;
            context.progress(`${error.message} nanny tries again in a minute.`);
            return retryMs;
          },
        );
        await world.sleep(waitMs);
      }
    },
  );
}
