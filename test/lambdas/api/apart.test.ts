// @module-tag exhaustive

import * as fc from 'fast-check';
import { handle } from 'hono/aws-lambda';
import { expect, test } from 'vitest';
import { tombstoneOf } from '../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';
import { backup } from '../../contracts/tenant-record.ts';
import { upTo } from '../../fakes/sim/sim-bucket.ts';
import { createWorld } from './world.ts';

const names = ['amber', 'birch', 'cedar', 'dunes'] as const;
type Name = (typeof names)[number];
const authority = {
  kind: 'jwt',
  tenantsClaim: 'tenants',
  adminScope: 'etcd-nanny/admin',
  livesScope: 'etcd-nanny/lives',
  roleScopePrefix: 'etcd-nanny/',
  usersClaim: 'etcd_users',
} as const;
const owner = 'etcd-nanny/owner';
const withLives = `${owner} ${authority.livesScope}`;

/** Ways in which HTTP lets a client write the same path. */
const spellings: Readonly<Record<string, (name: string) => string>> = {
  plain: (name) => name,
  'an encoded letter': (name) => `%${name.charCodeAt(0).toString(16)}${name.slice(1)}`,
  'encoded twice': (name) => `%25${name.charCodeAt(0).toString(16)}${name.slice(1)}`,
  'in capitals': (name) => name.toUpperCase(),
  'by way of another one': (name) => `amber/../${name}`,
  'by way of another one, encoded': (name) => `amber%2f..%2f${name}`,
  'behind an empty segment': (name) => `/${name}`,
  'with parameters': (name) => `${name};v=1`,
};

/** Bodies for the routes that need one; `into` and `issuedFor` also name a tenant. */
const bodyOf = (path: string, other: Name): unknown => {
  if (path.endsWith('/credentials') || path.endsWith('/withdraw')) return { user: 'alice' };
  if (path.endsWith('/accept')) return { issuedFor: other, certificate: 'x' };
  if (path.startsWith('/v1/lives/')) return { to: 'newest', dryRun: true };
  if (path.endsWith('/restore')) return { to: 'newest', into: other };
  if (path.endsWith('/fleet/patch')) return { version: '3.6.18' };
  if (path.endsWith('{tenantId}')) return { spec: { deletionProtection: false } };
  return undefined;
};

const request = fc.record({
  rights: fc.subarray([...names]),
  /** Whether the caller may access the data of deleted tenants. */
  lives: fc.boolean(),
  endpoint: fc.constantFrom(...endpoints),
  name: fc.constantFrom(...names),
  other: fc.constantFrom(...names),
  spelling: fc.constantFrom(...Object.keys(spellings)),
  /** Whether the path arrives decoded, as from an HTTP API of API Gateway. */
  decoded: fc.boolean(),
});
const event = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('request' as const), request }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('reuse' as const), name: fc.constantFrom(...names) }),
  },
);

test('a caller reads and changes only permitted tenants and learns no other name, however it spells a path and however often names are reused', async () => {
  let [served, refused, remembered] = [0, 0, 0];
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  const run = fc.asyncProperty(fc.array(event, { minLength: 5, maxLength: 25 }), async (events) => {
    const world = createWorld({ authority, maxTenants: 50, maxTenantsPerCell: 50 });
    const admin = { sub: 'admin', iss: 'https://i', scope: authority.adminScope };
    const lives = new Map<Name, number>();
    const former: { name: Name; secret: string }[] = [];
    const lastLife = new Map<Name, string>();
    const secretOf = (name: Name) => `word-${names.indexOf(name)}-${lives.get(name)}-`;

    async function send(
      method: string,
      rawPath: string,
      rawQueryString: string,
      body: unknown,
      claims: object,
    ) {
      const http = { method, path: rawPath, sourceIp: '127.0.0.1', protocol: 'HTTP/1.1', userAgent: '' };
      const text = body === undefined ? undefined : JSON.stringify(body);
      const raw = {
        version: '2.0',
        routeKey: 'ANY /v1/{proxy+}',
        rawPath,
        rawQueryString,
        headers: { host: 'api.example.com', ...(text && { 'content-type': 'application/json' }) },
        requestContext: {
          requestId: 'r',
          domainName: 'api.example.com',
          http,
          authorizer: { jwt: { claims, scopes: null } },
        },
        isBase64Encoded: false,
        ...(text && { body: text }),
      };
      const answer = await handle(world.app)(raw as never, {} as never);
      return answer as { statusCode: number; body: string; headers: Record<string, string> };
    }
    async function make(name: Name): Promise<void> {
      lives.set(name, (lives.get(name) ?? 0) + 1);
      expect((await send('PUT', `/v1/tenants/${name}`, '', {}, admin)).statusCode).toBe(202);
      await world.finishCreation(name);
      const said = await send('POST', `/v1/tenants/${name}/pause`, '', { reason: secretOf(name) }, admin);
      expect(said.statusCode).toBe(202);
      const number = (await world.store.get(name))!.firstIncarnation!;
      await world.write(name, (tenant) => ({ ...tenant, incarnation: { ...tenant.incarnation, number } }));
      const full = backup(name, `${secretOf(name)}full`, { incarnation: number });
      world.bucket.put(full.key, upTo(full.revision));
      await world.store.putBackup(full);
    }
    for (const name of names) await make(name);

    for (const one of events) {
      if (one.kind === 'reuse') {
        const tenant = await world.store.get(one.name);
        former.push({ name: one.name, secret: secretOf(one.name) });
        if (tenant) {
          lastLife.set(one.name, tenant.id);
          await world.store.putTombstone(tombstoneOf(tenant, world.deps.clock.now()));
          await world.store.remove(one.name, tenant.recordVersion);
        }
        world.advance(60_000);
        await make(one.name);
        continue;
      }
      const { rights, lives: ofLives, endpoint, name, other, spelling, decoded } = one.request;
      const isOfLives = endpoint.path.startsWith('/v1/lives/');
      const isOfTenant = endpoint.path.includes('{tenantId}');
      const raw = endpoint.path
        .replace('{tenantId}', spellings[spelling]!(name))
        .replace('{member}', 'maaaaaaaa')
        .replace('{lifeId}', lastLife.get(name) ?? '01J00000000000000000000001')
        .replace('{operationId}', '01J00000000000000000000001');
      const method = endpoint.method.toUpperCase();
      const before = new Map(
        await Promise.all(names.map(async (each) => [each, await world.store.get(each)] as const)),
      );
      const logged = world.logged.length;
      const scope = ofLives ? withLives : owner;
      const claims = { sub: 'u', iss: 'https://i', tenants: rights, scope };
      const body = method === 'GET' ? undefined : bodyOf(endpoint.path, other);
      const query = /\/(tenants|operations|timeline)$/.test(endpoint.path) ? 'limit=1' : '';
      const answer = await send(method, decoded ? decodeURIComponent(raw) : raw, query, body, claims);

      const { cursor = '' } = JSON.parse(answer.body || '{}') as { cursor?: string };
      const place = Buffer.from(cursor, 'base64url').toString();
      const told = JSON.stringify([answer, place, world.logged.slice(logged)]);
      // Names that the caller itself has sent may come back.
      const asked = new Set<string>([
        ...rights,
        ...(isOfTenant ? [name, 'amber'] : []),
        ...(body ? [other] : []),
      ]);
      for (const each of names) {
        if (!asked.has(each))
          expect([one.request, told]).toEqual([one.request, expect.not.stringContaining(each)]);
        if (rights.includes(each)) continue;
        expect([one.request, await world.store.get(each)]).toEqual([one.request, before.get(each)]);
        expect(told).not.toContain(secretOf(each));
      }
      for (const { name: owned, secret } of former) {
        const mayKnow = isOfLives && ofLives && rights.includes(owned);
        if (!mayKnow) expect([one.request, told]).toEqual([one.request, expect.not.stringContaining(secret)]);
      }
      if (isOfLives && !ofLives) expect([one.request, answer.statusCode >= 400]).toEqual([one.request, true]);
      if (isOfTenant && !rights.includes(name))
        expect([one.request, answer.statusCode >= 400]).toEqual([one.request, true]);
      if (answer.statusCode < 400) served += 1;
      else refused += 1;
    }

    // Whatever was sent before, each present owner sees only its own tenant, on every page of each list.
    for (const name of names) {
      const reads = endpoints.filter(({ method, path }) => method === 'get' && path.includes('{tenantId}'));
      for (const { path } of reads) {
        const below = path.replace('{tenantId}', name).replace('{operationId}', '01J00000000000000000000001');
        const { body } = await send('GET', below, '', undefined, {
          sub: 'u',
          iss: 'https://i',
          tenants: name,
          scope: owner,
        });
        for (const { secret } of former)
          expect([path, body]).toEqual([path, expect.not.stringContaining(secret)]);
        for (const each of names.filter((other) => other !== name))
          expect(body).not.toContain(secretOf(each));
      }
      const claims = { sub: 'u', iss: 'https://i', tenants: name, scope: withLives };
      const { body } = await send('GET', `/v1/lives/${name}`, '', undefined, claims);
      for (const one of former) expect(body.includes(one.secret)).toBe(one.name === name);
      remembered += former.filter((one) => one.name === name).length;
    }
  });
  await fc.assert(run, { numRuns: 40, seed: 14 });
  expect(Math.min(served, refused)).toBeGreaterThan(10);
  expect(remembered).toBeGreaterThan(10);
}, 120_000);
