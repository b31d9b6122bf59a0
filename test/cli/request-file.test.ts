import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readPassword } from '../../cli/credentials/password.ts';
import { readRequestFile } from '../../cli/options/request-file.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';

const pki = createPki({ clock: { now: () => new Date() } });
const dir = mkdtempSync(join(tmpdir(), 'nanny-request-'));
const file = join(dir, 'client.csr');
let csr: string;
let key: string;
let other: string;
let certificate: string;

beforeAll(async () => {
  ({ csr, key } = await pki.createClientKey('alice'));
  ({ csr: other } = await pki.createClientKey('bob'));
  ({ certificate } = await pki.createAuthority('acme'));
});
afterAll(() => rmSync(dir, { recursive: true }));

const derOf = (pem: string): Buffer => Buffer.from(pem.replaceAll(/-----[^-]+-----|\s/g, ''), 'base64');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each<[string, () => string | Buffer]>([
  ['PEM', () => csr],
  ['DER', () => derOf(csr)],
  ['base64 without its armour', () => derOf(csr).toString('base64')],
  ['UTF-8 with a byte-order mark', () => `\ufeff${csr}`],
  ['UTF-16 with a byte-order mark', () => utf16(`\ufeff${csr}`)],
  ['UTF-16, big-endian', () => utf16(`\ufeff${csr}`).swap16()],
  ['line ends of Windows', () => csr.replaceAll('\n', '\r\n')],
  ['line ends of old Macs', () => csr.replaceAll('\n', '\r')],
  ['NEW CERTIFICATE REQUEST', () => csr.replaceAll('CERTIFICATE REQUEST', 'NEW CERTIFICATE REQUEST')],
  ['text around it', () => `Dear all,\n\nSubject: CN = alice\n${csr}\nCheers`],
  ['text around it in a code page', () => Buffer.from(`Für Jörg:\n${csr}`, 'latin1')],
  ['indented, as in YAML', () => `request: |\n${csr.replaceAll(/^/gm, '  ')}`],
  ['quoted, as in a mail', () => csr.replaceAll(/^(?=.)/gm, '> ')],
  ['in JSON', () => JSON.stringify({ csr })],
  ['dashes of a word processor', () => csr.replaceAll('-----', '—–')],
  ['beside its key', () => `${key}${csr}`],
  ['twice the same', () => csr + csr],
])('a request is read: %s', async (_name, content) => {
  writeFileSync(file, content());
  expect(await readRequestFile(file)).toBe(csr);
});

test.each<[string, () => string | Buffer, RegExp]>([
  ['two requests', () => csr + other, /holds 2 certificate requests: .*Nothing was sent/],
  ['a certificate', () => certificate, /holds a certificate, not a certificate request/],
  ['a certificate in DER', () => derOf(certificate), /holds a certificate, not a certificate request/],
  ['a key', () => key, /holds a private key, not .*openssl req -new -key/],
  ['a key in DER', () => derOf(key), /holds a private key, not/],
  [
    'a key with a passphrase in DER',
    () =>
      createPrivateKey(key).export({ format: 'der', type: 'pkcs8', cipher: 'aes-256-cbc', passphrase: 'x' }),
    /holds a private key, not/,
  ],
  [
    'a public key',
    () => new X509Certificate(certificate).publicKey.export({ format: 'pem', type: 'spki' }),
    /holds a public key, not a certificate request/,
  ],
  ['half a request', () => csr.replace(/\n.{40}/, '\n'), /is damaged.*Nothing was sent/],
  ['something else', () => 'AWS_SECRET_ACCESS_KEY=abc', /holds no certificate request/],
  ['nothing', () => '', /holds no certificate request/],
])(
  'a file without exactly one request is refused, and the message says what it holds: %s',
  async (_name, content, message) => {
    writeFileSync(file, content());
    await expect(readRequestFile(file)).rejects.toThrow(message);
  },
);

test.each<[string, string | Buffer]>([
  ['plain', 'pässword'],
  ['with a line end', 'pässword\n'],
  ['with line ends of Windows', 'pässword\r\n\r\n'],
  ['with a byte-order mark', '\ufeffpässword'],
  ['in UTF-16', utf16('\ufeffpässword\r\n')],
])('a password is read: %s', async (_name, content) => {
  writeFileSync(file, content);
  expect(await readPassword(file)).toBe('pässword');
});

test('a password in another code page is refused, not misread', async () => {
  writeFileSync(file, Buffer.from('pässword', 'latin1'));
  await expect(readPassword(file)).rejects.toThrow(/cannot be read: it is neither UTF-8/);
});
