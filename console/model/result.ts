import type { Reply } from '../../client/api/client.ts';
import type { ApiRequest } from '../../client/api/request.ts';
import type { Operation } from './types.ts';

/** What has come of an accepted request. */
export function resultText(title: string, call: ApiRequest, { status, body }: Reply): string {
  const { operation } = body as { operation?: Operation | null };
  if (operation && operation.endedAt === undefined) return `${title}: started.`;
  const changesSpec = call.method === 'PATCH' && 'spec' in (call.body as object);
  if (changesSpec && status === 200) return `${title}: nothing to change.`;
  return `${title}: ${changesSpec ? 'saved' : 'done'}.`;
}
