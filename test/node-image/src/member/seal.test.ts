import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BoltWriter } from '../../../../contracts/bolt/writer.ts';
import { MemberSeal } from '../../../../node-image/src/member/seal.ts';

test.each([
  [
    'that etcd has applied, although its database lags behind',
    async () => ({ header: { revision: '9' } }),
    9,
  ],
  ['of the database if etcd does not answer', () => Promise.reject(new Error('down')), 1],
])('a seal has the revision %s', async (_what, call, revision) => {
  const database = join(mkdtempSync(join(tmpdir(), 'seal-')), 'db');
  const writer = new BoltWriter(database);
  writer.endBucket('key');
  writer.finish();
  writer.close();
  const saved = { incarnation: 1 };
  const update = async (change: object) => Object.assign(saved, change);
  const disk = { database, saved, update, space: async () => ({ freeBytes: 2 ** 30 }) };
  const seal = new MemberSeal(
    { disk, runDirectory: { read: () => '', remove() {} }, log: { warn() {} } } as never,
    {
      etcd: () => ({ call }),
      isCrashLooping: () => false,
      killEtcd() {},
      shipper: { pause() {} },
      times: {},
    } as never,
  );
  await seal.seal({ id: 'first' });
  expect(seal.view).toEqual({ id: 'first', revision });
});
