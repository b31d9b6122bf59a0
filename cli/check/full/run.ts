import { allItems } from '../../../client/api/client.ts';
import type { TenantDocument, TimelineEvent } from '../../../client/api/documents.ts';
import { requestFor } from '../../../client/api/request.ts';
import type { Api } from '../../deployment/api.ts';
import type { AwsAccess } from '../../system/aws-access.ts';
import { CliError } from '../../system/errors.ts';
import type { AwsCredentials, World } from '../../system/world.ts';
import type { Parts } from '../deployed/reader.ts';
import type { Evidence } from './assumptions.ts';
import type { Verified, Workload } from './data/workload.ts';
import type { Inventory } from './inventory.ts';

/** One acceptance run, as its steps see it. */
export interface Run {
  readonly api: Api;
  apiWith(credentials: AwsCredentials): Api;
  readonly aws: AwsAccess;
  readonly deployment: {
    readonly name: string;
    /** Of the control-plane stack. */
    readonly outputs: Readonly<Record<string, string | undefined>>;
    readonly subscriptions: Parts['subscriptions'];
  };
  readonly inventory: Inventory;
  readonly workload: Workload;
  /** In seconds, by the ID of a step. */
  readonly publishedGaps: Readonly<Record<string, number>>;
  readonly world: Pick<World, 'now' | 'sleep' | 'output'>;
  /** `first` has a name of the greatest length and goes through most steps; its backup is restored into `restored`. */
  readonly tenants: { readonly first: string; readonly restored: string };
  /** Filled by the steps. */
  readonly evidence: Evidence;
  progress(line: string): void;
}

export interface CheckStep {
  readonly id: string;
  readonly title: string;
  /** No later step needs this one, so the run continues if it fails. */
  readonly isIndependent?: boolean;
  /** @returns the result, in words @throws CliError, CannotCheck */
  run(run: Run): Promise<string>;
}

export interface StepResult extends Partial<Verified> {
  readonly id: string;
  readonly title: string;
  readonly outcome: 'done' | 'failed' | 'left out';
  readonly says: string;
  readonly seconds: number;
  readonly publishedGapSeconds?: number | undefined;
}

export const tenantOf = (run: Pick<Run, 'api'>, tenantId: string): Promise<TenantDocument> =>
  run.api.call('getTenant', { tenantId });

/** Newest first. */
export const timelineOf = (run: Pick<Run, 'api'>, tenantId: string): Promise<TimelineEvent[]> =>
  allItems(run.api, requestFor('getTimeline', { tenantId }));

/**
 * Polls until `read` returns a value.
 * @throws CliError on timeout
 */
export async function until<T>(
  { world, pollMs = 2_000 }: Pick<Run, 'world'> & { readonly pollMs?: number },
  what: string,
  minutes: number,
  read: () => Promise<T | undefined | false>,
): Promise<T> {
  const end = world.now().getTime() + minutes * 60_000;
  for (;;) {
    const found = await read();
    if (found !== undefined && found !== false) return found;
    if (world.now().getTime() > end)
      throw new CliError(`Timed out after ${minutes} minutes waiting for ${what}.`, { code: 'timeout' });
    await world.sleep(pollMs);
  }
}

export const isHealthy = ({ phase, spec, members, remediation, operation }: TenantDocument): boolean =>
  phase === 'available' &&
  remediation === null &&
  operation === null &&
  members.length === spec.members &&
  members.every(({ healthy, role }) => healthy && role === 'voting');
