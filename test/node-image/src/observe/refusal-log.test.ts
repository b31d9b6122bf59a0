import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { RefusalLog } from '../../../../node-image/src/observe/refusal-log.ts';
import { RunDirectory } from '../../../../node-image/src/process/run-directory.ts';

const script = new URL('../../../../node-image/src/process/run-etcd.sh', import.meta.url).pathname;
const now = new Date('2027-01-01T12:00:01Z');
let directory: RunDirectory;
let log: RefusalLog;

beforeEach(() => {
  directory = new RunDirectory(mkdtempSync(join(tmpdir(), 'nanny-refusals-')));
  log = new RefusalLog(() => directory.read('etcd.refusals'));
});
afterEach(() => rmSync(directory.path, { recursive: true }));

/** Runs a program that logs these lines in the place of etcd. */
function afterLogging(...lines: object[]) {
  const file = join(directory.path, 'etcd.json');
  const text = lines.map(
    (line) => `${JSON.stringify({ level: 'warn', ts: '2027-01-01T12:00:00.123456Z', ...line })}\n`,
  );
  directory.write('etcd.json', text.join(''));
  execFileSync('/bin/sh', [script, directory.path, 'cat', file], { stdio: 'ignore' });
  return log.update(undefined, now);
}

const address = '10.0.3.17';
const handshake = (error: string, port = 'client') => ({
  msg: `rejected connection on ${port} endpoint`,
  'remote-addr': `${address}:5120`,
  error,
});
const login = (user: string) => ({
  msg: 'invalid authentication was requested',
  user,
  error: 'auth: authentication failed, invalid user ID or password',
});
const write = (key: string, error = 'auth: permission denied') => ({
  msg: 'failed to apply request',
  request: `header:<ID:7 username:"alice" auth_revision:5 > put:<key:"${key}" value_size:1 >`,
  error,
});

test.each([
  [
    handshake('transport: certificate serial 0f1c revoked'),
    { reason: 'revoked', address, serialNumber: 'f1c' },
  ],
  [
    handshake(
      'tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time',
    ),
    { reason: 'expired', address },
  ],
  [
    handshake('tls: failed to verify certificate: x509: certificate signed by unknown authority'),
    { reason: 'unknown-ca', address },
  ],
  [handshake("tls: client didn't provide a certificate"), { reason: 'no-certificate', address }],
  [login('al"ice\n'), { reason: 'wrong-password', user: 'al"ice\n' }],
  [login('\u001b'.repeat(5_000)), { reason: 'wrong-password', user: `${'\u001b'.repeat(64)}…` }],
  [{ msg: 'invalid auth token', 'token-fingerprint': 'ab12' }, { reason: 'invalid-token' }],
  [
    { msg: 'cannot find a user for permission check', 'user-name': 'bob' },
    { reason: 'unknown-user', user: 'bob' },
  ],
  [{ msg: 'cannot find a user for permission check', 'user-name': '' }, { reason: 'no-user' }],
  [write('/a'), { reason: 'write-denied', user: 'alice' }],
  [write('/a'.repeat(50_000)), { reason: 'write-denied', user: 'alice' }],
  [write('/a', 'auth: user name is empty'), { reason: 'no-user' }],
])('finds the refusal in line %#, without its key', (line, refusal) => {
  expect(afterLogging(line)).toEqual([{ ...refusal, at: '2027-01-01T12:00:00.123Z' }]);
});

test('peers, broken connections, other errors, old lines and keys that look like a refusal do not count', () => {
  const lines = [
    handshake('x509: certificate signed by unknown authority', 'peer'),
    handshake('read: connection reset by peer'),
    write('/a', 'lease not found'),
    write(',"error":"auth: permission denied"', 'lease not found'),
    { ...login('alice'), ts: '2027-01-01T10:00:00Z' },
  ];
  expect(afterLogging(...lines)).toEqual([]);
});

test('a flood does not grow the file, and what was read before it stays', () => {
  afterLogging(login('alice'));
  const users = afterLogging(...Array(1_050).fill(login('bob'))).map(({ user }) => user);
  expect(users).toEqual(['alice', 'bob']);
  expect(directory.read('etcd.refusals').split('\n')).toHaveLength(51);
});

test("a denied read is noticed when etcd's count changes, but not at the start of the nanny or of etcd", () => {
  expect([undefined, 7, 7, 0].flatMap((count) => log.update(count, now))).toEqual([]);
  expect(log.update(1, now)).toEqual([{ reason: 'read-denied', at: now.toISOString() }]);
});
