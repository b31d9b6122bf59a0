import * as z from 'zod';
import { fnv1a } from '../lib/fnv1a.ts';

/**
 * CAs of the user that etcd trusts for clients, in addition to the tenant's own. Two allow a rotation. They are part of
 * the tenant's item, so their size is limited: a CA with an RSA key of 4096 bits has about 2,000 characters.
 */
export const clientCaLimits = { count: 2, characters: 2560 } as const;

const form = /^\s*-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*$/;

/** Checks only the form. contracts/api/pki/client-cas.ts checks the content of a request. */
const listOf = (pem: z.ZodString) =>
  z
    .array(
      pem
        .max(clientCaLimits.characters)
        .regex(form, 'must be one certificate in PEM, without a private key or any other text'),
    )
    .max(clientCaLimits.count);

export const clientCasSchema = listOf(z.string());

/** A certificate is stored as it was sent, unless only its white space exceeds the limit. */
export const clientCasInput = listOf(
  z
    .string()
    .overwrite((pem) =>
      pem.length > clientCaLimits.characters && form.test(pem) ? clientCaBundle([pem]) : pem,
    ),
);

export const base64Of = (pem: string): string => pem.replaceAll(/-----[A-Z ]+-----|\s/g, '');

/** Go's encoding/pem skips a block that is indented or written on one line, so each certificate is wrapped again. */
export const clientCaBundle = (cas: readonly string[]): string =>
  cas
    .map((pem) => base64Of(pem).replaceAll(/.{1,64}/g, '$&\n'))
    .map((lines) => `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`)
    .join('');

/** Order and white space do not matter. */
export const meaningOfCas = (cas: readonly string[]): string[] => cas.map(base64Of).toSorted();

/** Identifies a list in a member's record. */
export const clientCasHash = (cas: readonly string[]): number => fnv1a(meaningOfCas(cas).join());

/** Names each certificate by the end of its PEM text, which is part of its signature. */
export const clientCasText = (cas: readonly string[]): string =>
  cas.map((pem) => `certificate ending in ${base64Of(pem).slice(-10)}`).join(' and ') || 'none';
