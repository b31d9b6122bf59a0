import * as z from 'zod';
import { fnv1a } from '../lib/fnv1a.ts';

/**
 * CAs of the user that etcd trusts for clients, in addition to the tenant's own. Two allow a rotation. They are part of
 * the tenant's item, so their size is limited: a CA with an RSA key of 4096 bits has about 2,000 characters.
 */
export const clientCaLimits = { count: 2, characters: 2560 } as const;

/** Checks only the form. lambdas/pki/client-cas.ts checks the content of a request. */
export const clientCasSchema = z
  .array(
    z
      .string()
      .max(clientCaLimits.characters)
      .regex(
        /^\s*-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*$/,
        'must be one certificate in PEM, without a private key or any other text',
      ),
  )
  .max(clientCaLimits.count);

export const base64Of = (pem: string): string => pem.replaceAll(/-----[A-Z ]+-----|\s/g, '');

/** Go's encoding/pem skips a block that is indented or written on one line, so each certificate is wrapped again. */
export const clientCaBundle = (cas: readonly string[]): string =>
  cas
    .map((pem) => base64Of(pem).replaceAll(/.{1,64}/g, '$&\n'))
    .map((lines) => `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`)
    .join('');

/** Identifies a list in a member's record. Order and white space do not matter. */
export const clientCasHash = (cas: readonly string[]): number => fnv1a(cas.map(base64Of).toSorted().join());

/** Names each certificate by the end of its PEM text, which is part of its signature. */
export const clientCasText = (cas: readonly string[]): string =>
  cas.map((pem) => `certificate ending in ${base64Of(pem).slice(-10)}`).join(' and ') || 'none';
