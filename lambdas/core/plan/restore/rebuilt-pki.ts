import { certificatesIn, withUnlisted } from '../../model/ca.ts';
import type { Pki } from '../../model/pki.ts';
import { withRevokedOf } from '../../model/revoked.ts';

/**
 * The certificate state of a record that is rebuilt from its descriptor. The table's outdated record may have had
 * revocations and a rotation of its own since, and certificates may have been issued that neither of them lists.
 */
export function rebuiltPki(described: Pki, inTable: Pki | undefined, now: Date): Pki {
  const [kept, other] =
    inTable && hasLaterCa(inTable, described) ? [inTable, described] : [described, inTable];
  return withUnlisted(withRevokedOf(kept, other, now), now);
}

/** Whether a later CA signs for the members, and no CA is trusted besides that `other` has retired. */
const hasLaterCa = (pki: Pki, other: Pki): boolean =>
  (pki.validFrom ?? '') > (other.validFrom ?? '') &&
  certificatesIn(pki.caBundle)
    .slice(1)
    .every((certificate) => certificatesIn(other.caBundle).includes(certificate));
