import { expect, test } from 'vitest';
import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import { deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import { backup } from '../../../../contracts/tenant-record.ts';
import { upTo } from '../../../../fakes/sim/sim-bucket.ts';
import { createWorld } from '../../../api/world.ts';

const doubt = { at: '2026-01-01T00:00:00.000Z', problem: 'the data of maaaaaaaa was found to differ' };

/** A full snapshot of revision 1,000 with these marks, and deltas up to 1,500. */
async function worldWith(marks: Partial<Backup>) {
  const world = createWorld();
  await world.send('PUT', '/v1/tenants/acme');
  const { cell } = await world.finishCreation('acme');
  const full = backup('acme', '01B', { revision: 1_000, ...marks });
  world.bucket.put(full.key, upTo(full.revision));
  await world.store.putBackup(full);
  world.bucket.ship(deltaPrefix(cell, 'acme', 1), 1, upTo(1_500));
  return (path: string, body: object) => world.send('POST', `/v1/tenants/acme/${path}`, body);
}

test.each([
  ['a restore', 'restore', { to: 'newest' }],
  ['a dry run', 'restore', { to: 1_400, dryRun: true }],
  ['a clone', 'restore', { to: 'newest', into: 'copy' }],
  ['a download', 'credentials/download', { to: 1_400 }],
  ['an undo', 'credentials/data', { purpose: 'undo', points: [1_400, 1_500] }],
])('%s uses a suspect backup only if that is accepted', async (_what, path, body) => {
  const send = await worldWith({ doubtedChanges: [{ ...doubt, after: 1_200, to: 1_500 }] });
  expect((await send(path, body)).body).toMatchObject({
    status: 409,
    code: 'suspect-backup',
    detail: expect.stringMatching(/found to differ.*not suspect is revision 1200.*--accept-suspect/),
  });
  expect((await send(path, { ...body, acceptSuspect: true })).status).toBeLessThan(300);
});

test('the state that a refusal names can be restored', async () => {
  const send = await worldWith({ doubtedChanges: [{ ...doubt, after: 1_200, to: 1_500 }] });
  expect((await send('restore', { to: 1_200 })).body.estimate).toMatchObject({
    revision: 1_200,
    doubt: null,
  });
});

test('a refusal says if the suspect backup is the only one', async () => {
  const send = await worldWith({ doubted: doubt });
  expect((await send('restore', { to: { backup: '01B' } })).body.detail).toContain('no earlier state');
});
