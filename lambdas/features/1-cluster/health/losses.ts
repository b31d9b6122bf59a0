// Keeps the writes that recoveries have lost in the tenant's record, until an operator acknowledges the loss.

import * as z from 'zod';
import { plural } from '../../../../contracts/api/amounts.ts';
import type { Discarded } from '../../../../contracts/api/restore/discarded.ts';
import { unlessEmpty } from '../../../model/part.ts';
import {
  mostLosses,
  type WriteLoss,
  withHealthState,
  writeLossSchema,
} from '../../../model/record/health.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export const lossesOf = ({ health }: TenantRecord): readonly WriteLoss[] => health?.losses ?? [];

/**
 * Records the loss of the current incarnation. The record has room for only a few losses. If there are more, the two
 * oldest are merged into one that spans both.
 */
export function withWriteLoss(tenant: TenantRecord, discarded: Discarded | undefined): TenantRecord {
  if (discarded === undefined || discarded.extent === 'nothing') return tenant;
  const id = tenant.incarnation.number;
  const losses = [...lossesOf(tenant).filter((loss) => loss.id !== id), { id, discarded }];
  if (losses.length <= mostLosses) return withHealthState(tenant, { losses });
  const [{ discarded: first }, second, ...rest] = losses as [WriteLoss, WriteLoss];
  const { lastRevision, until, revisions } = second.discarded;
  const merged = {
    ...first,
    extent: 'unknown',
    lastRevision,
    until,
    revisions: first.revisions + revisions,
  } as const;
  return withHealthState(tenant, { losses: [{ ...second, discarded: merged }, ...rest] });
}

export const withoutLosses = (tenant: TenantRecord, acknowledged: readonly WriteLoss[]): TenantRecord =>
  withHealthState(tenant, {
    losses: unlessEmpty(lossesOf(tenant).filter((loss) => !acknowledged.includes(loss))),
  });

export function describeWriteLoss({ discarded }: WriteLoss): string {
  const { extent, afterRevision, lastRevision, revisions, since, until } = discarded;
  const period = since === null ? `before ${until}` : `between ${since} and ${until}`;
  if (revisions === 0)
    return `A recovery may have lost writes after revision ${afterRevision}, made ${period}.`;
  const count = `${extent === 'unknown' ? 'at least ' : ''}${plural(revisions, 'revision')}`;
  return `A recovery lost ${count} (after ${afterRevision}, up to ${lastRevision}), written ${period}.`;
}

export const lossDocumentSchema = writeLossSchema.extend({ message: z.string() });

export const lossDocument = (loss: WriteLoss) => ({ ...loss, message: describeWriteLoss(loss) });
