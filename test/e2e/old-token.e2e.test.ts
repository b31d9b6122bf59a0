import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { newClusters } from './support/scenarios/new-clusters.ts';
import { invalidToken, loggedIn } from './support/scenarios/old-token.ts';
import { makeUsers, wrongWithUsers } from './support/scenarios/tenant-users.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(() => cloud?.dispose());

describe.each(['3.5', '3.6', '3.7'])('a token of etcd %s is refused at once by every member', (minor) => {
  const tenantId = `v${minor.replace('.', '')}`;
  const { ways, whole } = newClusters(() => cloud, tenantId);
  beforeAll(async () => {
    const [version] = await offered(cloud, minor);
    await cloud.create(tenantId, { members: 3, version, recovery: 'auto', quorumLossConfirmSeconds: 10 });
    await makeUsers(cloud, tenantId);
    await whole();
  });
  afterAll(() => cloud.cli('delete', tenantId, '--yes', '--no-final-backup', '--wait'));

  test.each(['a recovery from the surviving member', 'a restore in place'])('after %s', async (way) => {
    // The token's Raft index is then one that a new cluster would not reach by itself.
    const ctl = await etcdctl(cloud, tenantId);
    for (let count = 0; count < 40; count++) await ctl.run('put', 'k/token', 'x');
    ctl.dispose();
    const read = await loggedIn(cloud, tenantId, 'alice', 'wonder-1');
    expect(await read()).toEqual(Array(3).fill(undefined));
    await ways[way]();
    await whole();
    expect(await read()).toEqual(Array(3).fill(invalidToken));
    expect(await wrongWithUsers(cloud, tenantId)).toEqual([]);
  });
});
