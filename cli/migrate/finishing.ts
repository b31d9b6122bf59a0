import { shortTime } from '../../client/text/spans.ts';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { CliError } from '../system/errors.ts';
import { interruptionOf } from '../system/interruption.ts';
import type { LeaseFollower } from './leases.ts';
import type { Migrating, Run } from './run.ts';
import type { StoppedOptions } from './stopped-source.ts';
import type { TenantOptions } from './tenant-client.ts';
import type { SourceWatch, Survey } from './watch.ts';

export const watchMs = 500;
export interface FinishOptions extends TenantOptions, StoppedOptions {
  readonly sourceStopped?: boolean;
}

export interface Ending {
  /** The user or the old tenant's control plane has confirmed it. */
  readonly isStopped: boolean;
  /** The source had taken no write when it was last seen. */
  readonly isChecked: boolean;
}

/** One run of `finish`. */
export interface Finishing {
  readonly run: Run;
  /** The new tenant. */
  readonly tenant: Migrating;
  readonly options: FinishOptions;
  /** Takes over to the tenant what happens to the leases on the source. */
  readonly follower: LeaseFollower;
}

export interface Watching extends Finishing {
  readonly watch: SourceWatch;
}

/** Sleeps between two checks. @throws CliError after `--timeout` or Ctrl-C */
export function pacer({ context: { world }, options, tenantId }: Run): (state: string) => Promise<void> {
  const [begin, interruption] = [world.now().getTime(), interruptionOf(world)];
  return async (state) => {
    const waitedMs = world.now().getTime() - begin;
    if (interruption.aborted || waitedMs > options.timeout * 1_000) {
      const code = interruption.aborted ? 'interrupted' : 'timeout';
      throw new CliError(
        `${state} after ${shortTime(waitedMs)}. To continue: nanny migrate finish ${tenantId}`,
        { code },
      );
    }
    await world.sleep(watchMs);
  };
}

export const notFinished = ({ tenantId }: Run): string =>
  `The grace of the leases runs on. To continue: nanny migrate finish ${tenantId}`;

/** Asks the source's members once, and follows its leases. @throws CliError if it has taken a write */
export async function observe({ watch, follower }: Watching, tenant: EtcdClient): Promise<Survey> {
  const survey = await watch.survey();
  const withQuorum = survey.answers.find(({ refusesWrites }) => refusesWrites !== undefined);
  if (withQuorum) await follower.follow(withQuorum.member, tenant);
  return survey;
}
