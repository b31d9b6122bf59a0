import { requestFor } from '../../../../client/api/request.ts';
import { submit, type WaitOptions, withWaiting } from '../../../options/waiting.ts';
import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineBackupVerify(define: Define): void {
  define<WaitOptions & { acceptCluster?: boolean }>(
    'verify <tenant>',
    (command) =>
      withWaiting(command, 'the backup is verified')
        .description(
          'run a restore drill: restore the newest backup in a separate task and compare it with the cluster',
        )
        .option('--accept-cluster', "after a mismatch, accept the cluster's data as correct")
        .addHelpText('after', examples('backup verify acme --wait')),
    async (context, options, tenantId) =>
      submit(
        context,
        options,
        tenantId,
        requestFor('proveBackup', {
          tenantId,
          ...(options.acceptCluster && { query: { accept: 'cluster' } }),
        }),
        {
          doing: 'Verifying the newest backup of',
          done: () => `The newest backup of "${tenantId}" is verified`,
        },
      ),
  );
}
