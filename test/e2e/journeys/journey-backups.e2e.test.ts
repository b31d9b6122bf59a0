import { expect, test } from 'vitest';
import { wrongWithUsers } from '../support/scenarios/tenant-users.ts';
import { journey } from '../support/stage.ts';

/** One tenant with users is restored, loses its record and then a member, and has its backups damaged. */
const stage = journey('journey-backups');

test('after the restores, the rebuild and the replacement of a member, the users have the same permissions', async () => {
  expect(await wrongWithUsers(stage.cloud, stage.tenantId)).toEqual([]);
});
