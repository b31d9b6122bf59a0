import { type ConditionState, isFalse, isTrue } from '../../../model/record/condition.ts';
import type { ConditionInput } from '../../1-cluster/quorum/census.ts';
import { isPastTwoThirds, stillToChange } from './ca.ts';

/** Undefined until the tenant has a CA. */
export function authorityCurrent({ tenant, now }: ConditionInput): ConditionState | undefined {
  if (tenant.pki === undefined) return undefined;
  const { rollover } = tenant.pki;
  const until = tenant.pki.validUntil;
  if (rollover?.phase === 'grace') {
    const reason = rollover.refusal === undefined ? 'GraceOfClients' : 'ClientsKnowOldOnly';
    return isTrue(reason, stillToChange(tenant, now));
  }
  if (rollover !== undefined) {
    const message = `The CA is being rotated (${rollover.phase}).`;
    return isFalse('Rotating', message);
  }
  if (isPastTwoThirds(tenant, now)) {
    const message = `The certificate authority expires on ${until} and needs to be rotated.`;
    return isFalse('NearItsEnd', message);
  }
  const message = `The certificate authority is valid until ${until}.`;
  return isTrue('Valid', message);
}
