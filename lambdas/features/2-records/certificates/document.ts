import * as z from 'zod';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import type { Rollover } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { lastChange, oldClients } from './ca.ts';

export const authorityDocumentSchema = z.strictObject({
  validUntil: isoTimeSchema,
  /** null if no rotation is in progress. */
  rotation: z
    .strictObject({
      phase: z.enum(['wanted', 'trust', 'grace', 'leaves', 'retire']),
      since: isoTimeSchema,
      reason: z.string(),
      /** In phase `grace`: when the old CA is removed, because all of its client certificates have expired. */
      oldTrustedUntil: isoTimeSchema.nullable(),
      /**
       * Users with a client certificate from the old CA, and its latest expiry. Limited to the 50 that expire last.
       */
      oldClients: z.array(z.strictObject({ user: z.string(), until: isoTimeSchema })),
      /** Connected clients that trusted only the old CA. Restart them with the new ca.pem. */
      refusedBy: z
        .strictObject({ at: isoTimeSchema, addresses: z.array(z.string()), askedAgainAt: isoTimeSchema })
        .nullable(),
      /** In phase `grace`: members switch certificates by then, even if clients refuse them. */
      changeAtLatest: isoTimeSchema.nullable(),
    })
    .nullable(),
});

type AuthorityDocument = z.infer<typeof authorityDocumentSchema>;

function refusedBy(rollover: Rollover): NonNullable<AuthorityDocument['rotation']>['refusedBy'] {
  if (rollover.phase !== 'grace' || rollover.refusal === undefined) return null;
  const { at, addresses, next: askedAgainAt } = rollover.refusal;
  return { at, addresses, askedAgainAt };
}

export function authorityDocument(tenant: TenantRecord): AuthorityDocument | null {
  if (tenant.pki === undefined) return null;
  const { rollover } = tenant.pki;
  return {
    validUntil: tenant.pki.validUntil,
    rotation:
      rollover === undefined
        ? null
        : {
            phase: rollover.phase,
            since: rollover.since,
            reason: rollover.reason,
            oldTrustedUntil: rollover.phase === 'grace' ? rollover.until : null,
            oldClients: oldClients(tenant),
            refusedBy: refusedBy(rollover),
            changeAtLatest: rollover.phase === 'grace' ? lastChange(tenant).toISOString() : null,
          },
  };
}
