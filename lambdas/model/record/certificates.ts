import * as z from 'zod';
import {
  isoTimeSchema,
  memberNameSchema,
  serialNumberSchema,
  tenantIdSchema,
  ulidSchema,
} from '../../../contracts/spec/names.ts';

/** Identifies a public key (adapters/pki/fingerprint.ts). */
const keyHashSchema = z.string().regex(/^[0-9a-f]{32}$/);

/** A client certificate that was issued, or accepted from another tenant. Neither it nor its key is stored. */
export const clientRecordSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** The tenant's id. A deleted tenant with the same name had a different CA. */
  id: ulidSchema,
  serialNumber: serialNumberSchema,
  /** The fingerprint of the tenant's CA that signed it. Absent in older records. */
  issuer: z.string().optional(),
  /** Absent in older records. */
  keyHash: keyHashSchema.optional(),
  user: z.string(),
  issuedAt: isoTimeSchema,
  notAfter: isoTimeSchema,
  /** ARN of the caller. */
  requestedBy: z.string(),
  /** The certificate has no common name. */
  commonName: z.literal(false).optional(),
  /** Its client needs no keys, as Prometheus does not. */
  noKeys: z.literal(true).optional(),
  /** The same for the certificates that one renewer obtains in succession. */
  series: z.string().max(8).optional(),
  /** Its renewer has not got its client to use it yet, so it ends no warning. */
  pending: z.literal(true).optional(),
  /** The renewers, as `host:directory`, whose clients use it. */
  holders: z.array(z.string().max(64)).optional(),
  /** Its expiry causes no warning. */
  dismissed: z.literal(true).optional(),
});

export type ClientRecord = z.infer<typeof clientRecordSchema>;

/** Ciphertext of KMS, base64. */
const ciphertextSchema = z.string();

const validity = { validFrom: isoTimeSchema, validUntil: isoTimeSchema };

/**
 * Users with a valid client certificate, and when each user's last certificate expires, rounded to the hour. Only the
 * latest `maxClientsKept` are kept. Certificates issued before this list existed are not in it.
 */
const clientsSchema = z.record(z.string(), isoTimeSchema);

export const maxClientsKept = 50;

/** The next CA and its keys. It replaces the current CA in phase `leaves`. */
const nextAuthoritySchema = z.strictObject({
  /** PEM. */
  certificate: z.string(),
  caKey: ciphertextSchema,
  controlPlaneCertificate: z.string(),
  controlPlaneKey: ciphertextSchema,
  ...validity,
  clientsUntil: isoTimeSchema.optional(),
  clients: clientsSchema.optional(),
  unlistedUntil: isoTimeSchema.optional(),
});

const common = {
  /** When this phase began. */
  since: isoTimeSchema,
  reason: z.string(),
  /** The old CA is removed without waiting for clients, so their certificates stop working immediately. */
  immediately: z.boolean(),
  /** The next CA existed before `retireOldNow` was requested, so another rotation follows this one. */
  again: z.literal(true).optional(),
  /** The number of the revocation list when the next CA was created. That list holds only certificates of the old CA. */
  oldList: z.int().optional(),
};
/** SHA-256 of the certificates (DER), hex. */
const between = { old: z.string(), next: z.string() };

/** Connected clients refused a certificate of the next CA, because their processes trust only the old one. */
const refusalSchema = z.strictObject({
  at: isoTimeSchema,
  /** When the next trial may begin. */
  next: isoTimeSchema,
  /** Number of consecutive refused trials. */
  times: z.int().min(1),
  addresses: z.array(z.string().max(64)),
});

/**
 * The phases of a CA rotation. Members trust a CA before it signs anything, and until nothing that it signed is in use
 * (S10):
 *
 * - `wanted`: an operator requested the rotation, or the CA is past two thirds of its validity period.
 * - `trust`: the bundle holds both CAs. Every etcd is restarted, because etcd does not reload its CA file.
 * - `grace`: clients get certificates from the next CA, with both CAs in their bundle. Members keep certificates from
 *   the old CA, because a client that has not fetched a new certificate yet trusts no other. When all client
 *   certificates of the old CA have expired, each member presents a certificate from the next CA for a few seconds
 *   (`tried`). A process that read its CA file before the rotation refuses it, whatever its own certificate is. In that
 *   case nothing changes, and the trial is repeated later (`refusal`).
 * - `leaves`: no client depends on the old CA. Members and the control plane get certificates from the next CA.
 * - `retire`: the bundle holds only the next CA. Every etcd is restarted to drop the old one.
 *
 * etcd reloads its own certificate for each handshake, so only `trust` and `retire` need a restart. The members restart in
 * place, because replacing them would copy the data twice.
 *
 * Cross-signing the next CA would only postpone the problem: a client that is never restarted would be locked out without
 * warning when the old CA expires. Older CAs also have a path length of 0, and cannot sign another CA.
 */
export const rolloverSchema = z.discriminatedUnion('phase', [
  z.strictObject({ phase: z.literal('wanted'), ...common }),
  z.strictObject({ phase: z.literal('trust'), ...common, ...between, authority: nextAuthoritySchema }),
  z.strictObject({
    phase: z.literal('grace'),
    ...common,
    ...between,
    authority: nextAuthoritySchema,
    until: isoTimeSchema,
    /** Members whose clients have all accepted the next CA. */
    tried: z.array(memberNameSchema).optional(),
    refusal: refusalSchema.optional(),
  }),
  z.strictObject({ phase: z.literal('leaves'), ...common, ...between }),
  z.strictObject({ phase: z.literal('retire'), ...common, ...between }),
]);

export type Rollover = z.infer<typeof rolloverSchema>;

/** The maximum size of the revocation list, which is stored in the tenant's record and read for each connection. */
export const maxRevoked = 500;

/** Revoked client certificates that have not expired yet. */
const revokedSchema = z.strictObject({
  /** Grows with each revocation. */
  number: z.int().min(1),
  /** When the list last changed. */
  since: isoTimeSchema,
  /** Serial number → expiry time. An expired certificate is removed from the list. */
  certificates: z.record(serialNumberSchema, isoTimeSchema),
  /** The keys that are not signed again, each with the expiry time of its last certificate. At most `maxRevoked`. */
  keys: z.record(keyHashSchema, isoTimeSchema).optional(),
});

export const pkiSchema = z.strictObject({
  /** PEM. More than one certificate while a rotation is in progress: the one that signs members' certificates first. */
  caBundle: z.string(),
  /** PKCS#8 PEM, encrypted under the context `{tenant, purpose: 'ca'}`. */
  caKey: ciphertextSchema,
  /** The certificate with which functions call the nanny's admin API. */
  controlPlaneCertificate: z.string(),
  /** PKCS#8 PEM, encrypted under the context `{tenant, purpose: 'control-plane'}`. */
  controlPlaneKey: ciphertextSchema,
  /** Of the CA that signs members' certificates. */
  ...validity,
  /**
   * No client certificate of this CA is valid after this time, to the full hour. Absent: the certificates were not
   * counted, so each may last for the longest possible time (a year).
   */
  clientsUntil: isoTimeSchema.optional(),
  clients: clientsSchema.optional(),
  /** The table has lost items, so certificates of this CA that are valid until then may be missing from the list. */
  unlistedUntil: isoTimeSchema.optional(),
  /** Grows when a new client certificate has to make the descriptor due. */
  issued: z.int().optional(),
  revoked: revokedSchema.optional(),
  rollover: rolloverSchema.optional(),
});

export type Pki = z.infer<typeof pkiSchema>;

export type NextPhase = 'grace' | 'leaves' | 'retire' | 'done';

/** Each save of the tenant's record costs more with each entry. Further certificates follow as these are dealt with. */
export const maxWatched = 10;

const watchedSchema = clientRecordSchema
  .pick({
    serialNumber: true,
    issuedAt: true,
    notAfter: true,
    commonName: true,
    series: true,
  })
  .extend({ user: z.string().max(64), holder: z.string().max(64).optional() });
export type Watched = z.infer<typeof watchedSchema>;

/** A summary of the client records, so that a warning needs no query (expiry.ts). */
export const expiriesSchema = z.strictObject({
  at: isoTimeSchema,
  /** The state of the CAs and the revocation list at that time. */
  basis: z.string().max(128),
  /** The long-lived certificates whose warnings begin first. */
  certificates: z.array(watchedSchema).max(maxWatched),
  /** The ids of client CAs whose expiry causes no warning. */
  dismissedCas: z.array(z.string().max(32)).optional(),
});
export type Expiries = z.infer<typeof expiriesSchema>;
