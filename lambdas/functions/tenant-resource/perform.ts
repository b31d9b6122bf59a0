import type { ApiClient } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { TransientError } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';
import type { Ask, Progress } from './plan.ts';

/** An operation runs that can be waited for. */
const busyCodes = ['operation-under-way', 'still-creating'];
/** The same request is sent again a moment later. */
const transientCodes = ['recovering', 'conflict', 'members-unhealthy'];

/** The name may have been reused between the read and this call. */
const sameTenant = ({ id }: Progress) => ({ ifId: id });

/** Sends the next request of the API's plan, which is refused as a whole if a later request would be. */
export async function put(
  { wanted: { tenantId, spec, keepUsers } }: Ask,
  before: Progress,
  { api, log }: { readonly api: ApiClient; readonly log: Log },
): Promise<Progress> {
  const { answer: _, ...progress } = before;
  const query = sameTenant(progress);
  let isReached = false;
  try {
    const wish = { action: 'declare', spec, keepUsers } as const;
    const { requests } = await api.call('planTenant', { tenantId, query, body: wish });
    isReached = requests.length === 0;
    // If nothing differs, the answer to the whole spec names the operation that still works on it.
    const next = { spec: requests[0]?.spec ?? spec };
    const { status, body } = await api.exchange(
      requestFor('putTenant', { tenantId, query: sameTenant(progress), body: next }),
    );
    for (const { code, message } of body.effects) log.info(message, { tenantId, effect: code });
    const effects = [
      ...(progress.effects ?? []),
      ...body.effects.map(({ code, message }) => `${code}: ${message}`),
    ];
    const answer = status === 200 && isReached ? 'agreed' : 'accepted';
    return { ...progress, answer, operationId: body.operation.operationId, effects };
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error;
    // The tenant has a value that no request can set now, such as a version that is no longer offered.
    if (isReached && error.code === 'invalid-request') return { ...progress, answer: 'agreed' };
    if (busyCodes.includes(error.code)) return { ...progress, answer: 'busy' };
    throw transientCodes.includes(error.code) ? new TransientError(error.message, { cause: error }) : error;
  }
}

export async function remove(ask: Ask, before: Progress, api: ApiClient): Promise<Progress> {
  const tenantId = ask.kind === 'delete' ? ask.physicalId : ask.wanted.tenantId;
  const { answer: _, ...progress } = before;
  try {
    const query = { finalBackup: `${ask.wanted.finalBackup}` as const, ...sameTenant(progress) };
    const { operation } = await api.call('deleteTenant', { tenantId, query });
    return { ...progress, answer: 'accepted', operationId: operation.operationId };
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error;
    if (error.code === 'not-found' || error.code === 'other-tenant') return progress;
    if (error.code === 'deletion-protected') return { ...progress, answer: 'protected' };
    throw error;
  }
}

export async function unprotect(ask: Ask, before: Progress, api: ApiClient): Promise<Progress> {
  const tenantId = ask.kind === 'delete' ? ask.physicalId : ask.wanted.tenantId;
  const { answer: _, ...progress } = before;
  const body = { spec: { deletionProtection: false } };
  await api.call('putTenant', { tenantId, query: sameTenant(progress), body });
  return progress;
}
