/** Restoring a deleted tenant. */
import { requestFor } from '../../client/api/request.ts';
import { endLeasesField, type Plan, restoreTarget, type Values } from './actions.ts';
import { type Field, namePattern } from './fields.ts';

export interface DeletedTenant {
  readonly tenantId: string;
  readonly id: string;
  readonly deletedAt: string;
  /** When its last backup expires. */
  readonly keptUntil: string;
  readonly snapshots: number;
  readonly isNameInUse: boolean;
}

export const isRestorable = ({ snapshots, keptUntil }: DeletedTenant, now: number): boolean =>
  snapshots > 0 && Date.parse(keptUntil) > now;

export const restoreFields = ({ tenantId, isNameInUse }: DeletedTenant): Field[] => [
  {
    name: 'into',
    label: 'Name of the new tenant',
    kind: 'text',
    pattern: namePattern,
    isAlwaysSent: true,
    ...(isNameInUse ? { hint: `Another tenant has the name "${tenantId}" now.` } : { value: tenantId }),
  },
  {
    name: 'to',
    label: 'Restore point',
    kind: 'text',
    placeholder: 'newest',
    hint: 'A revision, the ID of a snapshot, or a time with its zone, such as 2027-01-15T14:00Z.',
  },
  endLeasesField,
];

export function planRestoreDeleted({ tenantId, id }: DeletedTenant, values: Values): Plan {
  const [into, to] = [values.into || 'NEW', values.to || 'newest'];
  const [endLeases, acceptSuspect] = [values.endLeases === 'true', values.acceptSuspect === 'true'];
  const choices = { ...(endLeases && { endLeases }), ...(acceptSuspect && { acceptSuspect }) };
  return {
    call: requestFor('restoreLife', {
      tenantId,
      lifeId: id,
      body: { to: restoreTarget(to), dryRun: false, into, ...choices },
    }),
    words: [
      ...['restore', tenantId, '--from-deleted', id, '--to', to, '--into', into],
      ...(endLeases ? ['--end-leases'] : []),
      ...(acceptSuspect ? ['--accept-suspect'] : []),
    ],
  };
}
