import { expect, test } from 'vitest';
import { migrating } from './world.ts';

test('a retry gets the attempt that it has begun, but no fence once that attempt is cancelled', async () => {
  const { api, waiting, post, attempt } = await migrating();
  await waiting();
  const begin = (key: string) =>
    api.send(
      'POST',
      '/migration/attempts',
      { kind: 'cutover', limitSeconds: 300 },
      { 'idempotency-key': key },
    );
  const [first, again] = [await begin('one'), await begin('one')];
  expect([again.status, again.body.upload.key]).toEqual([200, first.body.upload.key]);
  expect(again.body.tenant.migration.attempt).toEqual(first.body.tenant.migration.attempt);
  expect((await begin('two')).body.code).toBe('operation-under-way');

  await post('cancel', { reason: 'a test', fenceIsLifted: true });
  expect((await begin('one')).body.detail).toMatch(/cutover has failed/);
  expect(await attempt()).toMatchObject({ number: 1, state: 'failed' });
});
