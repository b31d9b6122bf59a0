import type { TrialOrder } from '../../../contracts/wire/admin.ts';
import type { RenewOrder } from '../../../contracts/wire/certificates.ts';
import type { NextPhase } from '../../model/record/certificates.ts';

/** Steps that rotate the CA and revoke certificates. */
export type CertificateStepDefinition =
  /** Creates the next CA and adds it to the bundle. */
  | { readonly kind: 'make-authority'; readonly reason: string }
  /** New certificates, and a restart of etcd if it trusts other CAs than `order` says. */
  | { readonly kind: 'renew-certificates'; readonly member: string; readonly order: RenewOrder }
  /** Stops etcd for a few seconds, while the nanny presents a certificate from the next CA to clients. */
  | { readonly kind: 'try-authority'; readonly member: string; readonly order: TrialOrder }
  /** Every member has the certificates of this phase, so the rotation advances to the next one (model/record/certificates.ts). */
  | { readonly kind: 'advance-authority'; readonly to: NextPhase }
  /** Restarts etcd, which never checks open connections again: a client with a revoked certificate may have one. */
  | { readonly kind: 'end-connections'; readonly member: string };
