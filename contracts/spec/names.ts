import * as z from 'zod';

/** Tenant names: DNS label that starts with a letter, 2 to 39 characters (Cloud Map label, ECS tag, S3 prefix). */
export const tenantIdSchema = z
  .string()
  .regex(
    /^[a-z][a-z0-9-]{1,38}$/,
    'must be 2 to 39 characters: a lower-case letter, then lower-case letters, digits or hyphens',
  );

export const ulidSchema = z.string().regex(/^[0-9A-HJKMNP-TV-Z]{26}$/, 'is not a valid id');

/** Member names are random and never reused: `m` and 8 characters of [a-z0-9]. */
export const memberNameSchema = z.string().regex(/^m[a-z0-9]{8}$/);

/** etcd member and cluster ids are uint64: lower-case hex strings, never numbers. */
export const etcdIdSchema = z.string().regex(/^[0-9a-f]{1,16}$/);

/** A certificate's serial number in lower-case hex, as produced by `serialNumber` in contracts/api/pki/certificates.ts. */
export const serialNumberSchema = z
  .string()
  .regex(/^[1-9a-f][0-9a-f]{0,39}$/, 'is not a hexadecimal serial number');

export const isoTimeSchema = z.iso.datetime();

/** Exact etcd version, `major.minor.patch`. */
export const etcdVersionSchema = z
  .string()
  .regex(/^\d+\.\d+\.\d+$/, 'must be an exact version such as 3.6.18');

/** The name or id of an Availability Zone, such as `us-east-1a`. The limit only bounds the size of a record. */
export const zoneNameSchema = z.string().max(64);
