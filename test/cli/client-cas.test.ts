import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createClientCa } from '../../cli/credentials/create-client-ca.ts';
import { ecdsaSha256, generateKeys, toPem } from '../../contracts/api/pki/certificates.ts';
import * as x509 from '../../contracts/api/pki/x509.ts';
import { clientCaBundle } from '../../contracts/spec/client-cas.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { type CliWorld, createCliWorld } from './world.ts';

const clock = { now: () => new Date() };
const ca = await createClientCa({ clock }, 'mine');
const isCa = new x509.BasicConstraintsExtension(true);

async function selfSigned(extensions: x509.Extension[], keys?: Awaited<ReturnType<typeof generateKeys>>) {
  const signingAlgorithm = keys === undefined ? ecdsaSha256 : { name: 'RSASSA-PKCS1-v1_5' };
  const options = { name: 'CN=test', keys: keys ?? (await generateKeys()), signingAlgorithm, extensions };
  return toPem(await x509.X509CertificateGenerator.createSelfSigned(options));
}
const rsa = (modulusLength: number) =>
  crypto.subtle.generateKey(
    { name: 'RSASSA-PKCS1-v1_5', modulusLength, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256' },
    true,
    ['sign', 'verify'],
  );

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
});
afterEach(() => world.close());

const stored = async () => (await world.api.store.get('acme'))?.spec.clientCas;
const file = (name: string, content: string | Buffer): string => {
  writeFileSync(join(world.dir, name), content);
  return name;
};
const put = (clientCas: unknown) =>
  fetch(`${world.url}/v1/tenants/acme`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', authorization: 'test' },
    body: JSON.stringify({ spec: { clientCas } }),
  });

const withTrailingData = Buffer.concat([new X509Certificate(ca.certificate).raw, Buffer.alloc(3)]);

test.each<[string, string[], RegExp]>([
  ['a private key', [ca.key], /contains a private key/],
  ['a certificate with its key', [ca.certificate + ca.key], /contains a private key/],
  ['two certificates in one entry', [ca.certificate + ca.certificate], /must be one certificate/],
  ['a damaged certificate', [ca.certificate.replace(/\n.*\n/, '\n')], /is damaged/],
  ['trailing data', [clientCaBundle([withTrailingData.toString('base64')])], /is damaged/],
  ['a leaf', [await selfSigned([new x509.BasicConstraintsExtension(false)])], /is not a CA certificate/],
  ['a weak key', [await selfSigned([isCa], await rsa(1024))], /unsupported key/],
  [
    'a CA for servers only',
    [await selfSigned([isCa, new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth])])],
    /lack clientAuth/,
  ],
  ["a tenant's CA", [(await createPki({ clock }).createAuthority('b')).certificate], /is the CA of a tenant/],
  ['a long text', [ca.certificate.replace('\n', `\n${'A'.repeat(4096)}`)], /at most 2560 characters/],
  ['the same CA twice', [ca.certificate, ca.certificate.trim()], /is listed twice/],
  ['three CAs', Array(3).fill(ca.certificate), /must be at most 2/],
])('the API refuses %s as a client CA, and does not repeat the text', async (_what, cas, message) => {
  const answer = await put(cas);
  const text = await answer.text();
  expect([answer.status, await stored()]).toEqual([400, undefined]);
  expect(text).toMatch(message);
  expect(text).not.toContain('BEGIN');
});

test('the API stores an RSA CA as it was sent, and members get it in the form that Go reads', async () => {
  const clean = await selfSigned([isCa], await rsa(2048));
  const pasted = `  ${clean.replaceAll('\n', ' ')}\r\n`;
  expect((await put([pasted])).status).toBe(202);
  expect(await stored()).toEqual([pasted]);
  expect(clientCaBundle([pasted])).toBe(clean);
});

test('--client-ca sends only the certificate of a file that also holds the key, and none removes it', async () => {
  await world.run(['create', 'acme', '--client-ca', file('both.pem', ca.key + ca.certificate)]);
  expect(await stored()).toEqual([ca.certificate]);
  expect(world.requests.map(({ body }) => body).join()).not.toContain('PRIVATE');
  await world.api.finishCreation('acme');
  expect((await world.run(['get', 'acme'])).out).toMatch(/Client CAs +certificate ending in \S{10}$/m);
  const { json } = await world.run(['resize', 'acme', '--client-ca', 'none', '--yes', '--json']);
  expect(json.operation.message).toMatch(/clientCas certificate ending in \S{10} → none$/);
  expect(await stored()).toEqual([]);
});

test('--client-ca names what is wrong with a file, and sends nothing', async () => {
  const expired = await createClientCa({ clock: { now: () => new Date('2001-01-01') } }, 'old');
  for (const [name, message] of [
    [file('key.pem', ca.key), "holds a private key, not the CA's certificate"],
    [file('old.pem', expired.certificate), 'expired on 2011-01-01'],
    [file('empty.pem', ''), 'holds no certificate'],
    ['missing.pem', 'missing.pem cannot be read'],
  ] as const) {
    expect((await world.run(['create', 'acme', '--client-ca', name])).err).toContain(message);
  }
  expect(world.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
});

const sh = (script: string) => execFileSync('bash', ['-ec', script], { cwd: world.dir, stdio: 'pipe' });
const ec = (options = '') =>
  `openssl ecparam -name prime256v1 -genkey -noout | openssl ec ${options} -out ca-key.pem`;

test.each([
  ['explicit curve parameters', ec('-param_enc explicit'), ''],
  ['a compressed public key', ec('-conv_form compressed'), ''],
  ['a negative serial number', ec(), '-set_serial -5'],
  ['extension', ec(), '-addext authorityInfoAccess=critical,OCSP\\;URI:http://ca.example.com'],
])('a CA that etcd cannot read (%s) is refused with a command that fixes it', async (cause, key, options) => {
  sh(`${key}; openssl req -x509 -key ca-key.pem -subj /CN=own -days 30 -out ca.pem ${options}`);
  const read = (name: string) => readFileSync(join(world.dir, name), 'utf8');
  const answer = await put([read('ca.pem')]);
  const [{ message }] = (await answer.json()).problems;
  expect([answer.status, message]).toEqual([400, expect.stringContaining(cause)]);
  sh(message.split('To fix it: ')[1]);
  expect((await put([read('fixed-ca.pem')])).status).toBe(202);
});

test('other white space, another order and the case of a DNS name change nothing', async () => {
  const other = (await createClientCa({ clock }, 'other')).certificate;
  const send = (clientCas: string[], dnsNames: string[]) =>
    world.api.send('PUT', '/v1/tenants/acme', { spec: { clientCas, dnsNames } });
  await send([ca.certificate, other], ['a.example.com', 'b.example.com']);
  await world.api.finishCreation('acme');
  const again = await send(
    [other.replaceAll('\n', '\r\n'), ` ${ca.certificate.trim()}`],
    ['B.Example.com', 'a.example.COM'],
  );
  expect([again.status, again.body.tenant.operation]).toEqual([200, null]);
});
