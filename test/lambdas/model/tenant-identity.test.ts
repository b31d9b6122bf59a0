import { expect, test } from 'vitest';
import { withAddedFields } from '../../../lambdas/adapters/earlier-formats/added-fields.ts';
import { randomIds } from '../../../lambdas/adapters/random-ids.ts';
import type { TimelineEvent } from '../../../lambdas/model/operation.ts';
import { isOf, ownPart } from '../../../lambdas/model/tenant-identity.ts';

const created = Date.parse('2026-11-22T12:00:00.000Z');
const idsAt = (ms: number) => randomIds({ now: () => new Date(ms) });
const event = (eventId: string, operationId?: string): TimelineEvent => ({
  eventId,
  tenantId: 'acme',
  at: '2026-11-22T12:00:00.000Z',
  kind: 'done',
  message: 'x',
  ...(operationId && { operationId }),
});

test('a record without an id finds its own creation, even if that operation began a moment before the record', () => {
  const id = withAddedFields({ createdAt: new Date(created).toISOString(), schedule: {} }).id;
  const creation = idsAt(created - 3).ulid();
  expect(isOf(id, event(idsAt(created + 5).ulid(), creation))).toBe(true);
  expect(isOf(id, event(idsAt(created - 30_000).ulid()))).toBe(false);
});

test('the last events of a deletion belong to the deleted tenant, even if its name is in use again when they are written', () => {
  const deletion = idsAt(created - 30_000).ulid();
  const ids = idsAt(created);
  const id = ids.ulid();
  const own = event(ids.ulid(), ids.ulid());
  const late = event(idsAt(created + 10).ulid(), deletion);
  const old = event(idsAt(created - 40_000).ulid());
  expect(ownPart({ items: [late, own], cursor: 'more' }, id)).toEqual({ items: [own], cursor: 'more' });
  // Everything after `old` belongs to deleted tenants, so there is no next page.
  expect(ownPart({ items: [own, old], cursor: 'more' }, id)).toEqual({ items: [own] });
  expect(ownPart({ items: [own, old], cursor: 'more' }, undefined).items).toHaveLength(2);
});
