import { allItems } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { type LimitOptions, limitOption } from '../../options/limit.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';
import { operationLines } from '../../terminal/show-tenant.ts';

export function defineOperations(define: Define): void {
  define<LimitOptions>(
    'operations <tenant> [operation]',
    (command) =>
      limitOption(command, 'operations')
        .description('list operations and their steps, newest first')
        .addHelpText('after', examples('operations acme')),
    async (context, options, tenantId, operationId) => {
      const api = await context.api();
      if (operationId) {
        const operation = await api.call('getOperation', { tenantId, operationId });
        context.print(operation, () => operationLines([operation], context.world.now()));
        return;
      }
      const items = await allItems(api, requestFor('listOperations', { tenantId }), options.limit);
      context.print({ items }, () =>
        items.length === 0
          ? [`No operations on "${tenantId}" yet.`]
          : operationLines(items, context.world.now()),
      );
    },
  );
}
