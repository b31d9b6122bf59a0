import type { Handlers } from '../../../../engine/step-handler.ts';
import { asDeleting } from '../changes.ts';

export function beginRemovalHandlers() {
  return {
    async 'begin-removal'(_step, { now }) {
      return {
        event: 'decided',
        message: 'No write is left to save. The tenant is removed, and its backups are kept.',
        mutate: (tenant) => asDeleting(tenant, tenant.operation!, now),
      };
    },
  } satisfies Handlers;
}
