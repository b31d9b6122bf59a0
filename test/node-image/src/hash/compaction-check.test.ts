import { expect, test } from 'vitest';
import { CompactionCheck } from '../../../../node-image/src/hash/compaction-check.ts';

const hashed = (hash, compactRevision = 5) => ({ hash, hashRevision: 9, compactRevision });

function newRunDirectory() {
  const files = new Map();
  return { read: (name) => files.get(name) ?? '', write: (name, text) => files.set(name, text) };
}

/** Runs the check of member 1, whose own hash is 7, for five minutes. */
async function check(peers, { leader = '1', runDirectory = newRunDirectory() } = {}) {
  const raised = [];
  const compactions = new CompactionCheck({
    own: () => [hashed(7)],
    ofNanny: async (url) => peers[url - 2],
    raiseCorrupt: async (etcdId) => raised.push(etcdId),
    runDirectory,
    log: { error() {}, warn: expect.fail },
  });
  const view = { members: ['1', '2', '3'].map((etcdId) => ({ etcdId, clientUrls: [etcdId] })) };
  for (let ms = 0; ms < 300_000; ms += 1_000)
    await compactions.next({ at: new Date(ms).toISOString(), self: { etcdId: '1', leader }, view });
  return { raised };
}

test.each([
  ['all agree', [[hashed(7)], [hashed(7)]], []],
  ['a follower differs', [[hashed(7)], [hashed(8)]], ['3']],
  ['the leader differs', [[hashed(8)], [hashed(8)]], ['1']],
  ['there is no majority', [[hashed(8)], []], ['0']],
  ['a new member has no hash', [[hashed(7)], []], []],
  ['a member has missed the compaction before', [[hashed(7)], [hashed(8, 2)]], []],
])('%s', async (_what, peers, raised) => {
  expect(await check(peers)).toEqual({ raised });
});

test('a follower compares nothing', async () => {
  expect((await check([[hashed(8)], [hashed(8)]], { leader: '2' })).raised).toEqual([]);
});

test('a difference that has had its alarm is neither raised by a later nanny, nor shown to another leader', async () => {
  const runDirectory = newRunDirectory();
  const hashes = [hashed(7)];
  const follower = new CompactionCheck({ own: () => hashes, runDirectory });
  follower.noteAlarms({ alarms: [{ alarm: 'CORRUPT' }] });
  expect((await check([[hashed(7)], [hashed(8)]], { runDirectory })).raised).toEqual([]);
  const next = { hash: 3, hashRevision: 20, compactRevision: 9 };
  hashes.push(next);
  expect(follower.own()).toEqual([next]);
});
