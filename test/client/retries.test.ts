import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { type Answer, standIn } from './support/stand-in.ts';

const acme = { tenantId: 'acme' };
const done: Answer = [200, { items: [] }];
const running = { ...acme, operationId: 'o', kind: 'create', state: 'running', message: 'Launching' };
const problem = (status: number, code: string, headers = {}): Answer => [
  status,
  { code, detail: 'No.', requestId: 'request-17' },
  headers,
];

describe('retries', () => {
  test('a refused connection is tried again', async () => {
    let attempts = 0;
    const token = async () => {
      if (++attempts === 2) await once(server.listen(port, '127.0.0.1'), 'listening');
      return 't';
    };
    const { nanny, server, port } = await standIn([done], { token });
    await once(server.close(), 'close');
    expect([await nanny.call('listTenants'), attempts]).toEqual([{ items: [] }, 2]);
  });

  test('the next attempt waits as long as Retry-After says', async () => {
    const { nanny, received } = await standIn([problem(503, 'no-cells', { 'retry-after': '1' }), done]);
    await nanny.call('listTenants');
    expect(received[1]!.at - received[0]!.at).toBeGreaterThan(990);
  });

  test.each(['3600', new Date(Date.now() + 86_400_000).toUTCString()])(
    'a Retry-After of %s, beyond the time limit, ends the call with the error of the API',
    async (later) => {
      const { nanny } = await standIn([problem(503, 'no-cells', { 'retry-after': later })]);
      const error = await nanny.call('listTenants').catch((caught) => caught);
      expect(error).toMatchObject({ code: 'no-cells', attempts: 1 });
      expect(error.retryAfterSeconds).toBeGreaterThanOrEqual(3_600);
    },
  );

  test('a download is repeated while the backups catch up, for the time of its first request', async () => {
    const behind: Answer = [409, { code: 'backups-behind', detail: 'Not yet.', asOf: 'noon' }];
    const { nanny, received } = await standIn([behind, behind, done], { maxAttempts: 1 });
    await nanny.call('downloadBackup', acme);
    expect(received.map(({ line }) => line.split('?')[1])).toEqual([undefined, 'asOf=noon', 'asOf=noon']);
  });

  test('a conflict is not retried, even with Retry-After', async () => {
    const { nanny } = await standIn([problem(409, 'recovering', { 'retry-after': '1' }), done]);
    await expect(nanny.call('hibernateTenant', acme)).rejects.toMatchObject({
      code: 'recovering',
      retryAfterSeconds: 1,
      requestId: 'request-17',
      attempts: 1,
    });
  });

  test('all attempts of a write have one key, which the error names', async () => {
    const { nanny, keys } = await standIn(['reset'], { maxAttempts: 2 });
    const { code, idempotencyKey } = await nanny.call('takeBackup', acme).catch((caught) => caught);
    expect([code, typeof idempotencyKey]).toEqual(['unreachable', 'string']);
    expect(keys()).toEqual([idempotencyKey, idempotencyKey]);
  });

  test("a lost private key is replaced, but never by changing the caller's own idempotency key", async () => {
    const input = { ...acme, body: { user: 'app' } };
    const random = await standIn([problem(409, 'already-issued'), done]);
    await random.nanny.call('issueCredentials', input);
    expect(new Set(random.keys()).size).toBe(2);
    const own = await standIn([problem(409, 'already-issued'), done]);
    await expect(
      own.nanny.call('issueCredentials', input, { idempotencyKey: 'job-1' }),
    ).rejects.toMatchObject({
      code: 'already-issued',
    });
    expect(own.keys()).toEqual(['job-1']);
  });

  test("API Gateway's throttling has a code and a request ID", async () => {
    const { nanny } = await standIn([[429, { message: 'Too Many Requests' }, { 'apigw-requestid': 'abc=' }]]);
    await expect(nanny.call('getVersions', {}, { maxAttempts: 1 })).rejects.toMatchObject({
      code: 'throttled',
      status: 429,
      requestId: 'abc=',
      attempts: 1,
    });
  });
});

/** Each of these would last at least 30 seconds, and then end in another way. */
describe.each([
  ['a server that does not answer', ['hang'], {}],
  ['credentials that never come', [done], { token: () => new Promise<string>(() => {}) }],
] as const)('with %s', (_name, answers, options) => {
  const methods = {
    call: (nanny, limits) => nanny.call('takeBackup', acme, limits),
    list: (nanny, limits) => nanny.list('listTenants', {}, limits).next(),
    waitFor: (nanny, limits) => nanny.waitFor(running, limits),
  };

  test.each(Object.entries(methods))('%s ends at its time limit, or with its signal', async (_, run) => {
    const { nanny, received } = await standIn(answers, options);
    const late = run(nanny, { timeoutSeconds: 0.05 }).catch((caught) => caught);
    await expect
      .poll(() => Promise.race([late, undefined]), { timeout: 20_000 })
      .toMatchObject({ code: 'timeout' });
    await expect(run(nanny, { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
      code: 'aborted',
      cause: { name: 'TimeoutError' },
    });
    expect(received.length).toBeLessThanOrEqual(2);
  });
});

test('a signal that is already aborted sends nothing', async () => {
  const { nanny, received } = await standIn([done]);
  await expect(nanny.call('deleteTenant', acme, { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'aborted',
    attempts: 0,
  });
  expect(received).toEqual([]);
});

test('a signal ends the pause between two attempts', async () => {
  const { nanny, received } = await standIn([problem(503, 'unavailable', { 'retry-after': '100' }), done]);
  await expect(nanny.call('getVersions', {}, { signal: AbortSignal.timeout(200) })).rejects.toMatchObject({
    code: 'aborted',
  });
  expect(received.length).toBeLessThan(2);
});

test('a wait outlasts an outage, and reports each change of the operation once', async () => {
  const succeeded = { ...running, state: 'succeeded', message: 'Available' };
  const { nanny } = await standIn([[200, running], 'reset', [200, running], [200, succeeded]]);
  const messages: string[] = [];
  const ended = await nanny.waitFor(running, { onProgress: ({ message }) => messages.push(message) });
  expect([ended, messages]).toEqual([succeeded, ['Launching', 'Available']]);
});
