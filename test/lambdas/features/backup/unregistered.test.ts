import { expect, test } from 'vitest';
import { receiptKey } from '../../../../contracts/backup/receipt.ts';
import { unregisteredBackups } from '../../../../lambdas/features/2-records/backup/plan/unregistered.ts';

const backupId = '01MAR9XH2FXXAS2PWNCQV33E4F';
const key = `c1/acme/2/full/${backupId}.snap`;
const receipt = {
  key,
  member: 'm1',
  revision: 40,
  bytes: 900,
  sha256: 'a'.repeat(64),
  contentAt: '2026-01-01T00:00:05.000Z',
};
const published = { key, bytes: 900 };
const objectOf = (each) => ({ key: receiptKey(each), bytes: 0 });

const found = (objects, { backups = [], tenant = {} } = {}) =>
  unregisteredBackups(
    { backups, objects, deltas: {} },
    { tenantId: 'acme', members: {}, spec: { version: '3.6.18' }, ...tenant },
  );

test('a published backup with a receipt and no manifest gets a manifest', () => {
  expect(found([published, objectOf(receipt)])).toMatchObject([{ ...receipt, backupId, incarnation: 2 }]);
});

test('the receipt of the last attempt counts', () => {
  const later = { ...receipt, revision: 50, sha256: 'b'.repeat(64), contentAt: '2026-01-01T00:01:00.000Z' };
  expect(found([published, objectOf(later), objectOf(receipt)])).toMatchObject([later]);
});

test.each([
  ['that was never published', [objectOf(receipt)], {}],
  ['of another size than its receipt', [{ key, bytes: 901 }, objectOf(receipt)], {}],
  ['that has a manifest', [published, objectOf(receipt)], { backups: [{ key }] }],
  [
    'of a member with corrupt data',
    [published, objectOf(receipt)],
    { tenant: { backups: { suspectMembers: ['m1'] } } },
  ],
  [
    'of a deleted tenant with the same name',
    [published, objectOf(receipt)],
    { tenant: { firstIncarnation: 3 } },
  ],
])('a backup %s is not registered', (_, objects, options) => {
  expect(found(objects, options)).toEqual([]);
});
