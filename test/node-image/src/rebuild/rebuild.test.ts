import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { BoltReader } from '../../../../contracts/bolt/reader.ts';
import { BoltRevision } from '../../../../contracts/bolt/stream-revision.ts';
import { BoltWriter } from '../../../../contracts/bolt/writer.ts';
import { int64, message } from '../../../../contracts/etcd/codec.ts';
import { rebuild } from '../../../../contracts/rebuild/rebuild.ts';
import { TrailingHash } from '../../../../contracts/restore/trailing-hash.ts';
import { calls, keyValue } from '../../../../node-image/src/etcd/messages.ts';
import { changesOf } from '../support/deltas.ts';

// That etcd itself agrees with these files, by HashKV, is tested in test/e2e/nanny-backup and nanny-revisions.

const folder = mkdtempSync(join(tmpdir(), 'rebuild-'));
afterAll(() => rmSync(folder, { recursive: true }));
let files = 0;
const newFile = () => join(folder, `${files++}.snap`);

function bucketOf(file, name) {
  const reader = new BoltReader(file);
  try {
    return [...reader.entries(name)];
  } finally {
    reader.close();
  }
}

const empty = newFile();
const writer = new BoltWriter(empty);
writer.endBucket('key');
writer.finish();
writer.close();

const put = (key, value = 'v', lease = '0') => ({
  kind: 'put',
  key: Buffer.from(key),
  value: Buffer.from(value),
  lease,
});
const del = (key) => ({ kind: 'delete', key: Buffer.from(key) });
const live = (...ids) => calls.leaseList.response.encode({ header: {}, leases: ids.map((id) => ({ id })) });

/** Each delta is `{ revisions, leases?, liveLeases? }`; a revision is a list of changes. */
async function restore(deltas, options = {}) {
  const output = newFile();
  const result = await rebuild({
    snapshot: empty,
    compact: 'end',
    output,
    signal: new AbortController().signal,
    async *deltas(from) {
      let revision = from;
      for (const { revisions, ...rest } of deltas) {
        const records = revisions.map((changes) => ({
          revision: ++revision,
          seenAtMs: 0,
          changes: changesOf(changes),
        }));
        yield { leases: [], ...rest, records };
      }
    },
    ...options,
  });
  return { ...result, output };
}

const history = (file) =>
  bucketOf(file, 'key').map(({ key, value }) => {
    const kv = keyValue.decode(value);
    return key.length > 17
      ? `delete ${kv.key}`
      : `${kv.key}=${kv.value} ${kv.createRevision} ${kv.modRevision} ${kv.version}`;
  });
const storedLease = message({ id: int64(1), ttl: int64(2) });
const leasesOf = (file) => bucketOf(file, 'lease').map(({ value }) => storedLease.decode(value));

test('a database file is read as it was written, whatever the sizes of its keys and values', () => {
  const sizes = fc.tuple(fc.integer({ min: 4, max: 12_000 }), fc.constantFrom(0, 100, 5_000, 40_000));
  fc.assert(
    fc.property(fc.array(sizes, { maxLength: 120, size: 'max' }), (list) => {
      const entries = list.map(([keyBytes, valueBytes], n) => {
        const key = Buffer.alloc(keyBytes);
        key.writeUInt32BE(n);
        return { key, value: Buffer.alloc(valueBytes, n) };
      });
      const file = newFile();
      const writer = new BoltWriter(file);
      for (const { key, value } of entries) writer.add(key, value);
      writer.endBucket('b');
      writer.finish();
      writer.close();
      const flat = (all) => Buffer.concat(all.flatMap(({ key, value }) => [key, value]));
      const read = bucketOf(file, 'b');
      expect(read.length).toBe(entries.length);
      expect(flat(read).equals(flat(entries))).toBe(true);
    }),
    { seed: 1, numRuns: 30 },
  );
});

test.each(['3.4', '3.5', '3.6', '3.7'])(
  'a snapshot of etcd %s keeps its users and its version',
  async (minor) => {
    const snapshot = newFile();
    writeFileSync(
      snapshot,
      gunzipSync(readFileSync(join(import.meta.dirname, `../../../fixtures/snapshots/${minor}.db.gz`))),
    );
    const { output, revision } = await restore([{ revisions: [[put('new')]] }], { snapshot });
    for (const name of ['auth', 'authUsers', 'authRoles', 'cluster']) {
      expect(bucketOf(output, name)).toEqual(bucketOf(snapshot, name));
    }
    const [hash, reader] = [new TrailingHash(), new BoltRevision()];
    for (const each of [hash, reader]) each.update(readFileSync(output));
    hash.finish();
    expect(reader.finish()).toBe(revision);
  },
);

describe('the history in a restored snapshot', () => {
  const revisions = [
    [put('a', '1')],
    [put('a', '2'), put('b', '1')],
    [del('a')],
    [put('a', '3')],
    [del('b')],
  ];

  test('has the revisions and versions that etcd gave, and is compacted where asked', async () => {
    const all = ['a=1 2 2 1', 'a=2 2 3 2', 'b=1 3 3 1', 'delete a', 'a=3 5 5 1', 'delete b'];
    expect(history((await restore([{ revisions }], { compact: 0 })).output)).toEqual(all);
    expect(history((await restore([{ revisions }], { compact: 3 })).output)).toEqual(all.slice(1));
    const end = await restore([{ revisions }]);
    expect(history(end.output)).toEqual(['a=3 5 5 1', 'delete b']);
    expect(end).toMatchObject({ revision: 6, keys: 1, replayed: 5 });
  });

  test('is the same whether it comes from a snapshot or from deltas', async () => {
    const whole = history((await restore([{ revisions }])).output);
    for (let cut = 0; cut <= revisions.length; cut += 1) {
      const { output: snapshot } = await restore([{ revisions: revisions.slice(0, cut) }]);
      expect(history((await restore([{ revisions: revisions.slice(cut) }], { snapshot })).output)).toEqual(
        whole,
      );
    }
  });

  test('takes no space for values that were overwritten', async () => {
    const value = 'x'.repeat(200_000);
    const { output } = await restore([{ revisions: Array.from({ length: 200 }, () => [put('k', value)]) }]);
    expect(statSync(output).size).toBeLessThan(2 * value.length);
  });

  test('is refused if a delta deletes a key that the snapshot does not have', async () => {
    await expect(restore([{ revisions: [[del('a')]] }])).rejects.toThrow('deletes the key "a"');
  });
});

describe('a lease', () => {
  const granted = { leases: [{ id: '7', ttl: 5 }], liveLeases: live('7'), revisions: [[put('k', 'v', '7')]] };

  test('that was revoked is gone, and one whose keys were only deleted stays', async () => {
    const revoked = await restore([granted, { liveLeases: live(), revisions: [[del('k')]] }]);
    expect(leasesOf(revoked.output)).toEqual([]);
    const kept = await restore([granted, { liveLeases: live('7'), revisions: [[del('k')]] }]);
    expect(leasesOf(kept.output)).toEqual([{ id: '7', ttl: '5' }]);
  });

  test('of the full snapshot is gone too if it was revoked later', async () => {
    const { output: snapshot } = await restore([granted, { revisions: [[del('k')]] }]);
    expect(leasesOf(snapshot).length).toBe(1);
    const later = await restore([{ liveLeases: live(), revisions: [[put('other')]] }], { snapshot });
    expect(leasesOf(later.output)).toEqual([]);
  });

  test('with keys stays, even if it had expired before the delta was closed', async () => {
    const ended = { leases: [{ id: '-3', ttl: 0 }], liveLeases: live(), revisions: [[put('j', 'v', '-3')]] };
    expect(leasesOf((await restore([granted, ended])).output)).toEqual([
      { id: '7', ttl: '5' },
      { id: '-3', ttl: '60' },
    ]);
  });

  const unanswered = { leases: [{ id: '7', ttl: 0 }], revisions: [[put('k', 'v', '7')]] };

  test.each([
    ['etcd did not answer', [unanswered]],
    ['etcd only listed it', [{ ...unanswered, liveLeases: live('7') }]],
    ['it was revoked later', [unanswered, { liveLeases: live(), revisions: [[put('other')]] }]],
  ])('without a TTL lasts a day if %s, and is counted', async (_why, deltas) => {
    const { output, unknownTtls } = await restore(deltas);
    expect(leasesOf(output)).toEqual([{ id: '7', ttl: '86400' }]);
    expect(unknownTtls).toBe(1);
  });

  test('has the TTL that any delta or the snapshot knows, whether before or after one without it', async () => {
    const { output: snapshot } = await restore([granted]);
    const results = [
      await restore([granted, unanswered]),
      await restore([granted, { ...unanswered, liveLeases: live() }]),
      await restore([unanswered], { snapshot }),
      await restore([unanswered, { ...granted, revisions: [[put('other')]] }]),
    ];
    for (const result of results) {
      expect(leasesOf(result.output)).toEqual([{ id: '7', ttl: '5' }]);
      expect(result).not.toHaveProperty('unknownTtls');
    }
  });
});

describe('with new lease IDs', () => {
  const leases = [
    { id: '8', ttl: 80 },
    { id: '-7', ttl: 70 },
    { id: '9', ttl: 90 },
  ];
  const revisions = [[put('a', '1', '8'), put('plain')], [put('b', '1', '-7')], [put('a', '2', '8')]];
  const ttlsOfKeys = (file) =>
    bucketOf(file, 'key').map(({ value }) => {
      const { key, lease } = keyValue.decode(value);
      return `${key} ${leasesOf(file).find(({ id }) => id === lease)?.ttl}`;
    });
  const idsOf = (file) => leasesOf(file).map(({ id }) => id);

  test('no old ID is left, and every key keeps its TTL and its history, whether from the snapshot or from deltas', async () => {
    const usual = await restore([{ leases, revisions }]);
    for (let cut = 0; cut <= revisions.length; cut += 1) {
      const { output: snapshot } = await restore([{ leases, revisions: revisions.slice(0, cut) }]);
      const { output, ...counts } = await restore([{ revisions: revisions.slice(cut) }], {
        snapshot,
        newLeaseIdsFrom: 'x',
      });
      expect(counts).toMatchObject({ revision: 4, keys: 3, leases: 3, reissuedLeases: 3 });
      expect(history(output)).toEqual(history(usual.output));
      expect(ttlsOfKeys(output)).toEqual(['plain undefined', 'b 70', 'a 80']);
      expect(new Set([...idsOf(output), ...idsOf(usual.output)]).size).toBe(6);
      const reader = new BoltReader(output);
      expect(() => reader.verify()).not.toThrow();
      reader.close();
    }
  });

  test('the same seed gives the same file, and another seed other IDs', async () => {
    const from = async (newLeaseIdsFrom) =>
      (await restore([{ leases, revisions }], { newLeaseIdsFrom })).output;
    const [first, again, other] = [await from('x'), await from('x'), await from('y')];
    expect(readFileSync(again).equals(readFileSync(first))).toBe(true);
    expect(new Set([...idsOf(first), ...idsOf(other)]).size).toBe(6);
  });
});

describe("Patroni's keys", () => {
  const leases = [{ id: '7', ttl: 30 }];
  const reissue = { newLeaseIdsFrom: 'x' };
  const keysOf = (file) => history(file).flatMap((line) => /^(.*?)=/.exec(line)?.[1] ?? []);
  const revisions = [
    [put('/a/db/leader', 'n2', '7'), put('/a/db/members/n1', '{}', '7')],
    [put('/a/db/initialize', '7301'), put('/a/db/sync', '{"leader":"n1","sync_standby":"n2"}')],
    [put('/a/db/failover', '{"member":"n2"}'), put('/a/db/config', '{}')],
    [put('/a/db/leader', 'n1', '7')],
  ];

  test('that choose the primary are left out with new lease IDs, whether from the snapshot or from deltas', async () => {
    for (let cut = 0; cut <= revisions.length; cut += 1) {
      const { output: snapshot } = await restore([{ leases, revisions: revisions.slice(0, cut) }]);
      const restored = await restore([{ revisions: revisions.slice(cut) }], { snapshot, ...reissue });
      expect(restored).toMatchObject({ revision: 5, keys: 3, leases: 1 });
      expect(keysOf(restored.output)).toEqual(['/a/db/members/n1', '/a/db/initialize', '/a/db/config']);
    }
  });

  test('stay if the leases keep their IDs', async () => {
    expect(await restore([{ leases, revisions }])).toMatchObject({ keys: 6 });
  });

  test('can be written again by the deltas of the new cluster', async () => {
    const { output: snapshot } = await restore([{ leases, revisions }], reissue);
    const later = await restore([{ revisions: [[put('/a/db/leader', 'n3')]] }], {
      snapshot,
      bumpRevision: 1_000,
    });
    expect(later).toMatchObject({ revision: 1_006, keys: 4 });
    expect(history(later.output)).toContain('/a/db/leader=n3 1006 1006 1');
  });

  test.each([
    ['without a marker', [put('/b/leader', 'n1', '7')]],
    ['below the folder of a marker', [put('/b/initialize', '1'), put('/b/members/leader', 'n1', '7')]],
    ['whose marker is no system identifier', [put('/b/initialize', 'yes'), put('/b/leader', 'n1', '7')]],
    [
      'whose marker was deleted',
      [put('/b/initialize', '1'), put('/b/leader', 'n1', '7'), del('/b/initialize')],
    ],
    ['without a lease', [put('/b/initialize', '1'), put('/b/leader', 'n1', '7'), put('/b/leader', 'n1')]],
    ['that name no node', [put('/b/initialize', '1'), put('/b/sync', 'on'), put('/b/failover', '{}')]],
  ])('are not confused with similar keys %s', async (_what, changes) => {
    const deltas = [{ leases, revisions: changes.map((change) => [change]) }];
    const [usual, reissued] = [await restore(deltas), await restore(deltas, reissue)];
    expect(history(reissued.output)).toEqual(history(usual.output));
  });
});

describe('with endLeases', () => {
  const leases = [
    { id: '7', ttl: 5 },
    { id: '8', ttl: 5 },
  ];
  const revisions = [
    [put('lock', 'v', '7'), put('detached', '1', '7'), put('attached', '1')],
    [put('detached', '2'), put('attached', '2', '7')],
    [put('last', 'v', '7')],
  ];

  test('no lease is left, nor a key whose latest version has one, whether from the snapshot or from deltas', async () => {
    for (let cut = 0; cut <= revisions.length; cut += 1) {
      const { output: snapshot } = await restore([{ leases, revisions: revisions.slice(0, cut) }]);
      const ended = await restore([{ revisions: revisions.slice(cut) }], { snapshot, endLeases: true });
      expect(ended).toMatchObject({ revision: 4, keys: 1, leases: 0, endedLeases: { leases: 2, keys: 3 } });
      expect(history(ended.output)).toEqual(['detached=2 2 3 2', 'delete last']);
      expect(leasesOf(ended.output)).toEqual([]);
    }
  });

  test('the result keeps its revision, and later deltas apply to it', async () => {
    const { output: snapshot } = await restore([{ leases, revisions }], { endLeases: true });
    const later = await restore([{ revisions: [[put('lock', 'new')]] }], { snapshot, bumpRevision: 1_000 });
    expect(later).toMatchObject({ revision: 1_005, keys: 2, leases: 0 });
    expect(history(later.output)).toContain('lock=new 1005 1005 1');
  });
});
