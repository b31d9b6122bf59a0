import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { Pkcs10CertificateRequest } from '../../contracts/api/pki/x509.ts';
import { decodeLoosely } from '../system/text-file.ts';

/** A certificate, request or key that a file holds. */
export interface Block {
  /** As PEM has it, such as `CERTIFICATE` or `RSA PRIVATE KEY`; `CERTIFICATE REQUEST` also for NEW CERTIFICATE REQUEST. */
  readonly label: string;
  readonly der: Uint8Array;
}

/** Word processors turn several hyphens into one long dash. */
const dash = '[-\\u2010-\\u2015\\u2212]';
/** It matches only the innermost dashes, so that a run of them is not read again from each of its places. */
const boundary = new RegExp(`${dash}\\s*(BEGIN|END) ([A-Z0-9]+(?: [A-Z0-9]+){0,5})\\s*(?=${dash})`, 'g');

function armouredBlocks(text: string): Block[] {
  const blocks: Block[] = [];
  /** Where the content of each label has begun. */
  const open = new Map<string, number>();
  for (const { 0: line, 1: side, 2: label = '', index } of text.matchAll(boundary)) {
    const start = open.get(label);
    if (side === 'BEGIN') open.set(label, start ?? index + line.length);
    else if (start !== undefined) {
      const der = fromBase64(text.slice(start, index));
      blocks.push({ label: label.replace(/^NEW (?=CERTIFICATE REQUEST$)/, ''), der });
      open.clear();
    }
  }
  return blocks;
}

/**
 * Finds all PEM blocks, even if other text surrounds, indents or quotes them. A file in DER or plain base64 is one
 * block.
 */
export function blocksIn(bytes: Uint8Array): Block[] {
  if (isDer(bytes)) return [{ label: labelOf(bytes), der: bytes }];
  // PEM itself is ASCII, so the text around it may be in any code page.
  const text = decodeLoosely(bytes);
  const blocks = armouredBlocks(text);
  if (blocks.length > 0 || !/^[A-Za-z0-9+/=\s]{64,}$/.test(text)) return blocks;
  const der = fromBase64(text);
  return isDer(der) ? [{ label: labelOf(der), der }] : [];
}

/** Certificates, requests and keys are all a DER sequence of more than 127 bytes (ITU-T X.690, 8.1.3). */
const isDer = ([tag, length]: Uint8Array): boolean =>
  tag === 0x30 && length !== undefined && length > 0x80 && length < 0x85;

/** Line breaks may have been written as `\n`, by JSON or a shell. */
const fromBase64 = (text: string): Uint8Array =>
  Buffer.from(text.replaceAll(/\\[rn]/g, '').replaceAll(/[^A-Za-z0-9+/=]/g, ''), 'base64');

function labelOf(der: Uint8Array): string {
  const key = Buffer.from(der);
  const kinds: readonly (readonly [string, () => unknown])[] = [
    ['CERTIFICATE REQUEST', () => new Pkcs10CertificateRequest(der)],
    ['CERTIFICATE', () => new X509Certificate(der)],
    ['PUBLIC KEY', () => createPublicKey({ key, format: 'der', type: 'spki' })],
    ...(['pkcs8', 'pkcs1', 'sec1'] as const).map(
      (type) => ['PRIVATE KEY', () => createPrivateKey({ key, format: 'der', type })] as const,
    ),
  ];
  return kinds.find(([, read]) => isReadable(read))?.[0] ?? '';
}

function isReadable(read: () => unknown): boolean {
  try {
    read();
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ERR_MISSING_PASSPHRASE';
  }
}

export function toPem({ label, der }: Block): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
