import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { allItems } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { signedApiClient } from '../../../lambdas/adapters/tenant-api-client.ts';

/** A client of a server that answers each request with `respond`. */
async function clientOf(respond: (request: IncomingMessage) => readonly [status: number, body: unknown]) {
  const received: { line: string; body: string; authorization: string | undefined }[] = [];
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    received.push({
      line: `${method} ${url}`,
      body: await text(request),
      authorization: headers.authorization,
    });
    const [status, body] = respond(request);
    response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const api = signedApiClient({
    baseUrl: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    region: 'eu-west-1',
    credentials: { accessKeyId: 'KEY', secretAccessKey: 'secret' },
  });
  return { api, received };
}

test('a request is signed, has its parameters escaped, and omits what is undefined', async () => {
  const { api, received } = await clientOf(() => [202, { done: true }]);
  const request = requestFor('putTenant', {
    tenantId: 'a/b?c',
    query: { ifAbsent: undefined, ifId: 'x&y' },
    body: { spec: { members: 3 }, fast: undefined },
  });
  expect(await api.exchange(request)).toMatchObject({ status: 202, body: { done: true } });
  expect(received).toEqual([
    {
      line: 'PUT /v1/tenants/a%2Fb%3Fc?ifId=x%26y',
      body: '{"spec":{"members":3}}',
      authorization: expect.stringMatching(
        /^AWS4-HMAC-SHA256 Credential=KEY\/\d{8}\/eu-west-1\/execute-api\//,
      ),
    },
  ]);
});

test.each([
  [undefined, 250, ['limit=100', 'limit=100&cursor=100', 'limit=100&cursor=200']],
  [120, 120, ['limit=100', 'limit=20&cursor=100']],
])('a list of 250 items with the limit %s is read page by page', async (limit, count, queries) => {
  const all = Array.from({ length: 250 }, (_, n) => String(n));
  const { api, received } = await clientOf(({ url }) => {
    const query = new URLSearchParams(url!.split('?')[1]);
    const from = Number(query.get('cursor'));
    const end = from + Number(query.get('limit'));
    return [200, { items: all.slice(from, end), cursor: all[end] }];
  });
  expect(await allItems(api, requestFor('listDescribedTenants'), limit)).toEqual(all.slice(0, count));
  expect(received.map(({ line }) => line.split('?')[1])).toEqual(queries);
});

describe("the construct's client", () => {
  test.each([
    [409, { code: 'deleting', detail: 'It is being deleted.' }, { code: 'deleting', retryable: false }],
    [403, { message: 'Forbidden' }, { code: 'forbidden', retryable: false }],
    [404, 'no such page', { code: 'unexpected-answer', retryable: false }],
    [429, { message: 'Too Many Requests' }, { retryable: true }],
    [503, { code: 'unavailable', detail: 'Try again.' }, { retryable: true }],
  ])('reports the status %i with %j as %j, without retrying', async (status, body, error) => {
    const { api, received } = await clientOf(() => [status, body]);
    await expect(api.call('getTenant', { tenantId: 'acme' })).rejects.toMatchObject(error);
    expect(received).toHaveLength(1);
  });

  test('reports a lost connection as transient', async () => {
    const { api } = await clientOf(({ socket }) => {
      socket.destroy();
      return [200, {}];
    });
    await expect(api.call('getVersions')).rejects.toMatchObject({ retryable: true });
  });
});
