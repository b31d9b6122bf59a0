import { expect, test } from 'vitest';
import { ulidOf } from '../../contracts/lib/ulid.ts';
import { upgradeEvent } from '../../lambdas/adapters/earlier-formats/event.ts';
import { upgradeRecord } from '../../lambdas/adapters/earlier-formats/record.ts';
import { tenantRecord } from '../contracts/tenant-record.ts';

test.each([
  ['Read access to the data (top) requested by alice', 'data-read'],
  ['Client certificate 5f0c was issued for app', 'certificate-issued'],
  ['Tasks launched: m00000001.', undefined],
])('a stored event "%s" has the code %s', (message, code) => {
  expect(upgradeEvent({ message }).code).toBe(code);
});

test('a record gets the time of its operation from the ID, and the dates of its CA from its creation', () => {
  const [createdAt, since] = ['2026-11-22T10:00:00.000Z', '2026-12-01T08:00:00.000Z'];
  const operation = { operationId: ulidOf(Date.parse(since), 'ab'), kind: 'resize' };
  expect(upgradeRecord(tenantRecord('acme', { createdAt, operation, pki: {} }))).toMatchObject({
    operation: { since },
    pki: { validFrom: createdAt, validUntil: '2036-11-21T10:00:00.000Z' },
  });
});

test('a record of today is not copied', () => {
  const record = tenantRecord('acme');
  expect(upgradeRecord(record)).toBe(record);
});
