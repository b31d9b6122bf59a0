import { beforeAll, expect, test } from 'vitest';
import { type RequestName, requestRules } from '../../../lambdas/api-kit/refusals.ts';
import type { TenantDocument } from '../../../lambdas/api-kit/tenant-document.ts';
import { clientsAuthority } from '../../../lambdas/features/2-records/certificates/ca.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import type { World } from '../../fakes/sim/world.ts';
import { all, operation, record, since } from '../engine/activity-examples.ts';
import { created } from '../features/membership/support.ts';
import { started } from '../features/repair/world.ts';
import { frozenApi } from './frozen.ts';
import { apiOver } from './over-world.ts';
import { signed } from './world.ts';

type Sent = readonly [method: string, path: string, body?: object];

/** Valid requests for each entry, so that only the tenant's state can be a reason to refuse them. */
const requests: Record<RequestName, readonly Sent[]> = {
  update: [
    ['PATCH', '', { spec: { labels: { team: 'a' } } }],
    ['POST', '/pause'],
    ['POST', '/resume'],
  ],
  scale: [['PATCH', '', { spec: { members: 5 } }]],
  resize: [['PATCH', '', { spec: { size: 'large' } }]],
  upgrade: [['PATCH', '', { spec: { version: '3.6.14' } }]],
  replace: [['POST', '/members/mabcdefgh/replace']],
  backup: [['POST', '/backups']],
  drill: [['POST', '/drill']],
  restore: [['POST', '/restore', { to: 'newest' }]],
  clone: [
    ['POST', '/restore', { to: 'newest', into: 'copy' }],
    ['POST', '/restore', { to: 'newest', dryRun: true }],
  ],
  hibernate: [['POST', '/hibernate']],
  wake: [['POST', '/wake']],
  connect: [['GET', '/connection']],
  issue: [['POST', '/credentials', { user: 'alice' }]],
  revoke: [['POST', '/credentials/withdraw', { certificate: 'a certificate' }]],
  rotateCa: [['POST', '/ca/rotate']],
  finishRotation: [['POST', '/ca/rotate', { finish: true }]],
  retireCa: [['POST', '/ca/rotate', { retireOldNow: true }]],
  delete: [['DELETE', '']],
};

let world: World;
let healthy: TenantRecord;
beforeAll(async () => {
  world = await started();
  const api = await apiOver(world);
  await api.ended(await api.ask('POST', '/backups'));
  healthy = (await world.store.get('acme'))!;
  const [stored] = (await world.store.listOperations('acme', { limit: 1 })).items;
  const { endedAt: _, ...open } = stored!;
  world.store.getOperation = async (tenantId, operationId) => {
    const { operation, remediation, deferred = [] } = (await world.store.get(tenantId)) ?? {};
    const found = [operation, remediation, ...deferred].find((each) => each?.operationId === operationId);
    return found && { ...open, operationId, kind: found.kind, state: 'running' };
  };
});

/** Gives an example a CA, backups and, if its cluster runs and is published, a voting member. */
function completed(example: TenantRecord, activity: string): TenantRecord {
  const { id, cell, pki, backups, members } = healthy;
  const hasVoter = !['creating', 'migrating', 'publishing', 'hibernated', 'failed'].includes(activity);
  const voter = { ...Object.values(members)[0]!, name: 'mabcdefgh' };
  // The same CA stands in for the next one, so that no certificate is left behind.
  const authority = clientsAuthority(pki!);
  const { rollover: given } = example.pki ?? {};
  const rollover = given && { authority, next: world.pki.fingerprint(authority.certificate), ...given };
  return {
    ...{ backups, ...example, id, cell },
    ...(activity !== 'migrating' && { pki: { ...pki!, ...example.pki, ...(rollover && { rollover }) } }),
    members: { ...record('available').members, ...example.members, ...(hasVoter && { [voter.name]: voter }) },
  };
}

const rotation = (rollover: object) => ({ pki: { rollover: { since, reason: 'a test', ...rollover } } });
const deferred = (kind: string) => ({
  deferred: [{ operationId: '01J0000000000000000000000D', kind, since }],
});
const further: [name: string, situation: string, ...parts: object[]][] = [
  ['serving', 'deletion protection', { spec: { ...record('available').spec, deletionProtection: true } }],
  ['serving', 'no snapshot', { backups: {} }],
  ['serving', 'a rotation that waits for its window', deferred('rotate-ca'), rotation({ phase: 'wanted' })],
  [
    'serving',
    'a rotation that waits for clients',
    rotation({ phase: 'grace', until: '2099-01-01T00:00:00.000Z' }),
  ],
  [
    'changing',
    'an immediate rotation',
    operation('rotate-ca'),
    rotation({ phase: 'wanted', immediately: true }),
  ],
  ['changing', 'a scale and a deferred upgrade', operation('scale'), deferred('patch')],
];
const cases = [
  ...all,
  ...further.map(([name, situation, ...parts]) => ({
    name,
    situation,
    tenant: record('available', ...parts),
  })),
];

test.each(cases)(
  'the routes answer as the tenant document predicts while $name: $situation',
  async ({ name, tenant }) => {
    const { app } = frozenApi(world, completed(tenant, name));
    // The examples are incomplete, so the responses are not validated against the OpenAPI document.
    async function send<T>([method, path, body]: Sent) {
      const json = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
      const response = await app.request(`/v1/tenants/acme${path}`, { method, ...json }, signed());
      return { status: response.status, body: (await response.json()) as T };
    }
    const { body: document } = await send<TenantDocument>(['GET', '']);
    expect(document.activity).toBe(name);

    async function compare(
      sent: Sent,
      predicted: TenantDocument['requests'][RequestName],
      mayRepeat = false,
    ) {
      const { status, body } = await send<{
        code?: string;
        detail?: string;
        operation?: { operationId: string };
      }>(sent);
      const what = `${JSON.stringify(sent)}: ${body.detail}`;
      const isRepeated = mayRepeat && (body.operation?.operationId ?? '') in document.cancellations;
      if (predicted.accepted || isRepeated) expect.soft(status, what).toBeLessThan(300);
      else
        expect
          .soft([status, body.code, body.detail], what)
          .toEqual([409, predicted.code, expect.stringContaining(predicted.reason!)]);
    }
    for (const request of Object.keys(requests) as RequestName[])
      for (const sent of requests[request])
        await compare(
          sent,
          document.requests[request],
          ['delete', 'rotateCa', 'finishRotation'].includes(request),
        );
    for (const [id, predicted] of Object.entries(document.cancellations))
      await compare(['POST', `/operations/${id}/cancel`], predicted);
  },
);

test.each(Object.entries(requestRules))(
  'the examples both accept and refuse %s, in words that name no route or internal term',
  (_, rule) => {
    const refusals = cases.map(({ name, tenant }) => rule(completed(tenant, name)));
    const reasons = refusals.map((refusal) => refusal?.reason);
    expect(new Set(reasons.map(Boolean)).size).toBe(2);
    expect(reasons.join()).not.toMatch(/\/v1\/|nanny |withdraw|patch|01J0|undefined/);
    expect(refusals.map((refusal) => refusal?.advice).join()).not.toMatch(/\/v1\/|[a-z][A-Z]/);
  },
);

test('a refusal suggests cancelling only an operation that can be cancelled', async () => {
  const world = await created();
  const api = await apiOver(world);
  const follow = async () => {
    const { detail } = (await api.send('POST', '/hibernate')).body;
    const [, operationId] = /nanny cancel acme (\w+)/.exec(detail) ?? [];
    return operationId ? (await api.send('POST', `/operations/${operationId}/cancel`)).status : detail;
  };
  const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
  expect(await follow()).toBe(200);
  await api.ended(scale);
  await api.ask('POST', '/ca/rotate', { retireOldNow: true });
  await world.until(async () => (await world.store.get('acme')).pki.rollover.phase !== 'wanted');
  expect(await follow()).toMatch(/Try again when it has ended\.$/);
});
