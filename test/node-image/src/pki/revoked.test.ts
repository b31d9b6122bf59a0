import 'reflect-metadata';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { X509Crl } from '@peculiar/x509';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { RevokedCertificates } from '../../../../node-image/src/pki/revoked.ts';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'nanny-withdrawn-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

/** Serial numbers in the file that etcd reads. */
const refused = (): string[] =>
  new X509Crl(readFileSync(join(dir, 'withdrawn.crl'))).entries.map(({ serialNumber }) => serialNumber);

test('there is a list before any certificate is revoked: without one etcd refuses every client', async () => {
  const withdrawn = new RevokedCertificates(dir);
  await withdrawn.open();
  expect([refused(), withdrawn.held.number]).toEqual([[], 0]);
});

test('no list takes a revocation back, whichever comes last, and over a restart', async () => {
  const withdrawn = new RevokedCertificates(dir);
  await withdrawn.open();
  await Promise.all([
    withdrawn.take({ number: 2, serialNumbers: ['5f01', 'ff'] }),
    withdrawn.take({ number: 1, serialNumbers: ['5f01'] }),
  ]);
  const again = new RevokedCertificates(dir);
  await again.open();
  expect([refused(), withdrawn.held.number, again.held.number]).toEqual([['5f01', 'ff'], 2, 2]);
});

test('a list whose number cannot be read stays in force until the control plane sends the present one', async () => {
  await new RevokedCertificates(dir).take({ number: 4, serialNumbers: ['5f01'] });
  writeFileSync(join(dir, 'withdrawn.json'), '{');
  const again = new RevokedCertificates(dir);
  await again.open();
  expect([refused(), again.held.number]).toEqual([['5f01'], 0]);
  await again.take({ number: 4, serialNumbers: ['5f01', '5f02'] });
  expect(refused()).toEqual(['5f01', '5f02']);
});

test('a list with the same number and other content is added', async () => {
  const withdrawn = new RevokedCertificates(dir);
  await withdrawn.take({ number: 2, serialNumbers: ['5f01'] });
  await withdrawn.take({ number: 2, serialNumbers: ['5f02'] });
  expect(refused().sort()).toEqual(['5f01', '5f02']);
});
