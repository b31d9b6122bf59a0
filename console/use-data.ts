import { useEffect, useState } from 'preact/hooks';
import { ApiError, api, apiUntil } from './client.ts';
import { dataRoute, serverRoutes } from './model/server-routes.ts';
import type { DataResults } from './model/wire.ts';

export interface DataState<T> {
  readonly data?: T;
  readonly problem?: string;
  /** The code of that problem, if it is an error response. */
  readonly code?: string;
  /** Set while the command runs; empty until it has reported progress. */
  readonly progress?: string;
}

interface Tenant {
  readonly tenantId: string;
  readonly id: string;
}

const progressMs = 1_000;

/**
 * Runs a command of cli/console/data.ts once for each `body` and `round`, and not at all without a body. It never
 * polls, because each run downloads a snapshot and is recorded on the timeline.
 */
export function useData<Command extends keyof DataResults>(
  { tenantId, id }: Tenant,
  command: Command,
  body: object | undefined,
  round = 0,
): DataState<DataResults[Command]> {
  type T = DataResults[Command];
  const key = JSON.stringify([id, command, body, round]);
  const [state, setState] = useState<DataState<T> & { key?: string }>({});
  useEffect(() => {
    if (body === undefined) return;
    const left = new AbortController();
    const job = crypto.randomUUID();
    const timer = setInterval(async () => {
      const reported = await api.call(serverRoutes.progress({ query: { job } })).catch(() => {});
      if (reported?.line) show({ progress: reported.line });
    }, progressMs);
    const show = (next: DataState<T>) => !left.signal.aborted && setState({ key, ...next });
    const end = () => {
      clearInterval(timer);
      left.abort();
    };
    apiUntil(left.signal)
      .call(dataRoute(command)({ tenantId, query: { job, ifId: id }, body }))
      .then(
        (data) => show({ data }),
        (error) =>
          show({
            problem: error instanceof ApiError ? error.message : 'The console has stopped responding.',
            ...(error instanceof ApiError && { code: error.code }),
          }),
      )
      .finally(end);
    return () => {
      end();
      setState({});
    };
  }, [key]);
  if (body === undefined) return {};
  return state.key === key ? state : { progress: '' };
}
