import type { Input } from '../../client/api/request.ts';
import type { Api } from '../deployment/api.ts';
import { CliError } from '../system/errors.ts';

const hasCode = (error: unknown, ...codes: string[]): error is CliError =>
  error instanceof CliError && codes.includes(error.code);

/**
 * Sends a request about the backups of a name. If no tenant has the name, it is repeated for the last deleted one.
 * @param deletedId the deleted tenant that the user has chosen
 * @param send gets the ID of a deleted tenant, or undefined for the current one
 */
export async function fromBackupsOf<T>(
  api: Api,
  tenantId: string,
  deletedId: string | undefined,
  send: (lifeId: string | undefined) => Promise<T>,
): Promise<T> {
  try {
    return await send(deletedId);
  } catch (error) {
    if (deletedId !== undefined || !hasCode(error, 'not-found') || !(await isUnused(api, tenantId)))
      throw error;
  }
  return send('last').catch((error: unknown) => {
    if (!hasCode(error, 'forbidden', 'not-allowed')) throw error;
    const message = `There is no tenant "${tenantId}", and the backups of a deleted tenant need a separate permission. ${error.message}`;
    throw new CliError(message, { code: error.code });
  });
}

const isUnused = (api: Api, tenantId: string): Promise<boolean> =>
  api.call('getTenant', { tenantId }).then(
    () => false,
    (error: unknown) => hasCode(error, 'not-found'),
  );

/** Restores a tenant that exists. A clone into another team takes the route for administrators. */
export async function restoreLiving(api: Api, input: Input<'restoreTenant'>) {
  try {
    return await api.call('restoreTenant', input);
  } catch (refusal) {
    if (!hasCode(refusal, 'other-team')) throw refusal;
    return api.call('cloneIntoTeam', input).catch((error: unknown) => {
      throw hasCode(error, 'forbidden') ? refusal : error;
    });
  }
}
