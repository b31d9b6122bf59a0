// The step that appoints the *shipping member*, whose nanny uploads the cluster's changes to S3 as deltas. The backup
// function has this step, and so has every function that retires members.

import { deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import { LeaseLostError } from '../../../../../contracts/lib/errors.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import { targetOf } from '../../../../engine/nanny-calls.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import { type Handlers, notYet } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import type { ShippingMember } from '../../../../model/record/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { lastOf } from '../catalogue/last.ts';
import { withGaps, withStream } from '../plan/stream-progress.ts';
import { currentShippedRange } from '../plan/suspect.ts';
import { shippingMemberOf, withBackups } from '../plan/turn.ts';

export interface StreamDeps {
  readonly cell: Cell;
  readonly nannies: Pick<NannyClient, 'backup'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
}

/** How many former shipping members the record keeps: about a day's worth. */
const maxShippedRanges = 20;
/** By then a new shipping member has stored its first delta. */
const caughtUpSeconds = 12;

export function streamHandlers(deps: StreamDeps) {
  const { cell, nannies } = deps;
  return {
    async 'ship-changes'(
      { member, chain, afterRevision, why, isReassignment },
      { tenant, observation, now },
    ) {
      const target = targetOf(tenant, member);
      if (target === undefined) return notYet(`${member} is no longer a voter`);
      const { number: incarnation } = tenant.incarnation;
      const prefix = deltaPrefix(tenant.cell, tenant.tenantId, incarnation);
      const order = { ship: true, chain, bucket: cell.backupBucket, prefix, afterRevision } as const;
      const fencingToken = tenant.fence;
      // A reassignment must not hold up the removal. If the nanny has missed the order, the backup function repeats it.
      await nannies.backup(target, fencingToken, order).catch((error: unknown) => {
        if (!isReassignment || error instanceof LeaseLostError) throw error;
      });
      // The sweep records the successor's progress, and queues the backup function if there is none.
      if (shippingMemberOf(tenant) !== undefined)
        await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: caughtUpSeconds });
      return {
        event: 'decided',
        message: `${member} ships the changes after revision ${afterRevision} to S3: ${why}.`,
        mutate: (stored) => {
          if (stored.incarnation.number !== incarnation) return undefined;
          // The predecessor's last progress is recorded first, because its entry is about to be replaced.
          const upToDate = withGapIfSkipped(withStream(stored, observation), afterRevision);
          return withShippingMember(upToDate, { member, chain, afterRevision }, now);
        },
      };
    },
  } satisfies Handlers;
}

interface Appointment {
  readonly member: string;
  /** The ID of the full snapshot from which the stream is uninterrupted. */
  readonly chain: string;
  readonly afterRevision: number;
}

function withShippingMember(
  tenant: TenantRecord,
  { member, chain, afterRevision }: Appointment,
  now: Date,
): TenantRecord {
  const since = now.toISOString();
  const predecessor = tenant.backups?.holder;
  // The backup is as current as the predecessor left it. A new stream is as current as the snapshot that it follows.
  const continuesStream = predecessor?.chain === chain;
  const upToDateAt = continuesStream ? predecessor.upToDateAt : (lastOf(tenant)?.startedAt ?? since);
  // `inVain` counts the moves without progress, each of which gives the next member more time.
  const wasStuck = predecessor?.problem !== undefined && predecessor.shippedRevision === afterRevision;
  const successor: ShippingMember = {
    member,
    incarnation: tenant.incarnation.number,
    chain,
    since,
    from: afterRevision,
    shippedRevision: afterRevision,
    upToDateAt,
    ...(wasStuck && { inVain: (predecessor.inVain ?? 0) + 1 }),
  };

  // If the predecessor's data is later found to be wrong, its range says which deltas are suspect.
  const earlierRanges = tenant.backups?.shipped ?? [];
  const lastRange = currentShippedRange(tenant);
  const shipped = (lastRange ? [...earlierRanges, lastRange] : earlierRanges).slice(-maxShippedRanges);
  return withBackups(tenant, { ...(shipped.length > 0 && { shipped }), holder: successor });
}

/** Records the gap if shipping continues after a later revision than it had reached. The last snapshot ends that gap. */
function withGapIfSkipped(tenant: TenantRecord, afterRevision: number): TenantRecord {
  const predecessor = shippingMemberOf(tenant);
  const lastFull = lastOf(tenant);
  if (predecessor === undefined || lastFull === undefined) return tenant;
  const { shippedRevision, upToDateAt: since } = predecessor;
  if (afterRevision <= shippedRevision) return tenant;
  return withGaps(tenant, [
    { cause: 'missing', afterRevision: shippedRevision, since, until: lastFull.contentAt },
  ]);
}
