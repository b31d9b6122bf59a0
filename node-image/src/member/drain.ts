import { messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import type { DrainOrder } from '../../../contracts/wire/admin.ts';
import type { EtcdSupervisor } from '../process/supervisor.ts';
import type { MemberService } from './service.ts';

export interface DrainDeps {
  readonly supervisor: Pick<EtcdSupervisor, 'stopping'>;
  readonly service: Pick<MemberService, 'restart'>;
  readonly log: Log;
  readonly timing: Timing;
}

/**
 * Stops etcd, which closes its connections. That also precedes a removal, which would otherwise fail the requests in flight
 * (`raft: stopped`). Resolves when etcd has stopped. If the task still runs after `seconds`, etcd is started again.
 * @throws ControlPlaneError
 */
export async function drain({ seconds }: DrainOrder, deps: DrainDeps): Promise<void> {
  const { supervisor, service, log, timing } = deps;
  log.info('Stopping etcd, so that its clients connect again', { seconds });
  const stopped = Promise.withResolvers<void>();
  const meanwhile = async () => {
    stopped.resolve();
    await timing.sleep(seconds * 1_000, supervisor.stopping);
    if (!supervisor.stopping.aborted) log.info('Starting etcd again');
  };
  const restarted = service.restart({ meanwhile });
  // The control plane removes the member and then stops its task, so etcd may never restart.
  restarted.catch((error) => log.info(`etcd did not come back: ${messageOf(error)}`));
  await Promise.race([stopped.promise, restarted]);
}
