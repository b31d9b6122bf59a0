import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import type { Api } from '../../deployment/api.ts';
import { follow, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, UsageError } from '../../system/errors.ts';
import type { Define } from '../../terminal/define.ts';
import { operationsOf } from '../../terminal/show-tenant.ts';

export function defineCancel(define: Define): void {
  define<WaitOptions & { reason?: string }>(
    'cancel <tenant> [operation]',
    (command) =>
      withWaiting(command, 'the operation has ended')
        .description('cancel a pending or running operation')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText(
          'after',
          `${examples('cancel acme', 'cancel acme 01KCMZ5T0VQ3N8W4E6R7T8Y9ZA --wait')}\n` +
            notes(
              'A scale, resize or replacement that has started is rolled back. If a rollback would be unsafe, the request fails and explains why. You can omit the operation ID if the tenant has only one operation.',
            ),
        ),
    async (context, options, tenantId, named) => {
      const api = await context.api();
      const operationId = named ?? (await onlyOperationId(api, tenantId));
      const body = options.reason === undefined ? {} : { reason: options.reason };
      let changed = await api.call('cancelOperation', { tenantId, operationId, body });
      const { kind, endedAt } = changed.operation;
      if (options.wait && endedAt === undefined) {
        context.progress(`Rolling back the ${kind} of "${tenantId}"`);
        // A cancelled operation ends as failed.
        await follow(context, api, changed.operation, options).catch((error: unknown) => {
          if (!(error instanceof CliError) || error.code !== 'operation-failed') throw error;
        });
        const tenant = await api.call('getTenant', { tenantId });
        changed = { tenant, operation: await api.call('getOperation', { tenantId, operationId }) };
      }
      const { operation } = changed;
      context.print(changed, () => [
        operation.endedAt === undefined
          ? `The ${kind} of "${tenantId}" is being rolled back. Follow it: nanny operations ${tenantId} ${operationId}`
          : `The ${kind} of "${tenantId}" has ended: ${withoutFullStop(operation.message)}.`,
      ]);
    },
  );
}

async function onlyOperationId(api: Api, tenantId: string): Promise<string> {
  const tenant = await api.call('getTenant', { tenantId });
  const [first, ...others] = operationsOf(tenant);
  if (first === undefined) {
    const repair = tenant.remediation && ' (repairs cannot be cancelled; use nanny pause to stop automation)';
    throw new CliError(`Tenant "${tenantId}" has no operation to cancel${repair ?? ''}.`);
  }
  if (others.length === 0) return first.operationId;
  throw new UsageError(
    `Tenant "${tenantId}" has several operations. Specify one: ` +
      [first, ...others]
        .map(({ kind, operationId }) => `nanny cancel ${tenantId} ${operationId} (${kind})`)
        .join(', '),
  );
}
