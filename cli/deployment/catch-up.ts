import { type RequestFor, withQuery } from '../../client/api/request.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { Api } from './api.ts';

interface Waiting {
  readonly world: Pick<World, 'sleep'>;
  readonly api: Api;
  readonly progress?: (line: string) => void;
  readonly signal?: AbortSignal;
}

const pauseMs = 2_000;

/** Repeats a request for a restore point while the backups fetch its writes. The API refuses it if they never arrive. */
export async function callOnceBackedUp<T>(waiting: Waiting, request: RequestFor<T>): Promise<T> {
  const { world, api, progress, signal } = waiting;
  for (let asOf: string | undefined; ; await world.sleep(pauseMs)) {
    if (signal?.aborted) throw new CliError('Interrupted. Nothing was changed.', { code: 'interrupted' });
    try {
      return await api.call(withQuery(request, { asOf }));
    } catch (error) {
      if (!(error instanceof CliError) || error.asOf === undefined) throw error;
      if (asOf === undefined)
        progress?.('Waiting for the backups to fetch the latest writes from the cluster');
      asOf = error.asOf;
    }
  }
}
