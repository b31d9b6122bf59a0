import { expect, test } from 'vitest';
import { readFleet } from '../../cli/console/fleet.ts';
import { tenantDocument } from './documents.ts';

test('a page that returns after minutes gets no status from before', async () => {
  let [now, items] = [0, [tenantDocument('acme'), tenantDocument('gone')]];
  const fleet = readFleet(
    async () => ({ items }),
    () => now,
  );
  const { changeToken } = await fleet.changesSince('');
  [now, items] = [300_000, [tenantDocument('acme', { phase: 'hibernated' })]];
  expect(await fleet.changesSince(changeToken)).toMatchObject({
    rows: [{ tenantId: 'acme', status: 'hibernated' }],
    isComplete: true,
  });
});
