import type { ApiClient } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { TransientError } from '../../../contracts/lib/errors.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';
import type { Ask, Progress } from './plan.ts';

/** Transient errors: the request is retried later. */
const transientCodes = [
  'operation-under-way',
  'still-creating',
  'recovering',
  'conflict',
  'members-unhealthy',
];

/** The name may have been reused between the read and this call. */
const sameTenant = ({ id }: Progress) => ({ ifId: id });

/** Sends the desired spec. The API computes the difference and does nothing if there is none. */
export async function put(ask: Ask, before: Progress, api: ApiClient): Promise<Progress> {
  const { tenantId, spec } = ask.wanted;
  const { version: _, ...others } = spec;
  const { answer: __, ...progress } = before;
  try {
    const { status, body } = await api.exchange(
      requestFor('putTenant', {
        tenantId,
        query: sameTenant(progress),
        body: { spec: progress.split ? others : spec },
      }),
    );
    const { operationId } = body.operation;
    if (status === 202) return { ...progress, answer: 'accepted', operationId };
    // All other fields are as wanted: the version is sent next.
    return progress.split ? { ...progress, split: false } : { ...progress, answer: 'agreed', operationId };
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error;
    if (error.code === 'one-at-a-time' && !progress.split) return { ...progress, split: true };
    if (!transientCodes.includes(error.code)) throw error;
    // No operation runs that could be waited for: the same request is sent again a moment later.
    if (error.code !== 'operation-under-way' && error.code !== 'still-creating')
      throw new TransientError(error.message, { cause: error });
    return { ...progress, answer: 'busy' };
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
  await api.call('patchTenant', { tenantId, query: sameTenant(progress), body });
  return progress;
}
