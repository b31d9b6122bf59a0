import { createHash } from 'node:crypto';
import { zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { DamagedDeltaError, unpackDelta } from '../../../../contracts/delta/delta.ts';

function objectOf(hex) {
  const frame = zstdCompressSync(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  return Buffer.concat([frame, createHash('sha256').update(frame).digest()]);
}

test('a delta of format 1 is read', async () => {
  const { leases, liveLeases, records } = await unpackDelta(
    objectOf('454e4453 01 01 0000000000000007 3c 01 05 64 01 01 016b 0000000000000007 0176'),
  );
  expect({ leases, liveLeases }).toEqual({ leases: [{ id: '7', ttl: 60 }], liveLeases: undefined });
  expect(records.map((record) => ({ ...record, changes: [...record.changes] }))).toEqual([
    {
      revision: 5,
      seenAtMs: 100,
      changes: [{ kind: 'put', key: Buffer.from('k'), value: Buffer.from('v'), lease: '7' }],
    },
  ]);
});

test('an intact delta of a newer format does not count as damaged', async () => {
  const error = await unpackDelta(objectOf('454e4453 09')).catch((thrown) => thrown);
  expect(error.message).toContain('newer release');
  expect(error).not.toBeInstanceOf(DamagedDeltaError);
});
