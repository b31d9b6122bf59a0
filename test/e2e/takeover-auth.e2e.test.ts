import { afterAll, expect, test } from 'vitest';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { until } from './support/cloud/until.ts';
import { operating } from './support/scenarios/operating.ts';
import {
  previousCommit,
  type ReleasedDeployment,
  startRelease,
} from './support/scenarios/previous-release.ts';
import { rootClient } from './support/scenarios/tenant-users.ts';

let previous: ReleasedDeployment;
afterAll(() => previous?.dispose());

test('a tenant of release 0.8 is switched on, and its client loses no write', async ({ onTestFinished }) => {
  previous = await startRelease(previousCommit, {});
  const { cloud } = previous;
  const { version } = await cloud.create('acme', { auth: 'off' });
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, 'acme', 'app');
  await cloud.cloud.stacks.own.update(await previous.synthesized('next'));
  expect((await cloud.tenant('acme')).spec.auth).toBe('off');

  await cloud.ended(await operating(() => cloud, 'acme').change({ version }), 600_000);

  const app = new EtcdClient((await cloud.tenant('acme')).endpoints[0], { ca, cert, key });
  onTestFinished(() => app.close());
  const [written, errors]: string[][] = [[], []];
  let isWriting = true;
  const writing = (async () => {
    for (let number = 0; isWriting; number++) {
      const name = `app/${number}`;
      await app.call('put', { key: Buffer.from(name) }).then(
        () => written.push(name),
        (error) => errors.push(error.message),
      );
    }
  })();
  const goesOn = (count = written.length + 100) => until('more writes', () => written.length > count);
  await goesOn();
  const switched = await cloud.cli('update', 'acme', '--auth', 'on');
  await goesOn().finally(() => {
    isWriting = false;
  });
  await writing;

  expect(switched.stdout, switched.stderr).toContain('users are created for the certificates of app');
  await expect(app.call('userList', {})).rejects.toThrow(/permission denied/);
  console.log(`${written.length} writes were acknowledged, and ${errors.length} refused.`);
  // etcd refuses a request that it has accepted before the switch and applies after it (`isOpPermitted` in store.go).
  expect(errors.filter((text) => !/revision of auth store is old|user name is empty/.test(text))).toEqual([]);
  expect(errors.length).toBeLessThanOrEqual(2);
  const root = await rootClient(cloud, 'acme');
  onTestFinished(() => root.close());
  const { kvs } = await root.call('range', { key: Buffer.from('app/'), rangeEnd: Buffer.from('app0') });
  expect(kvs.map((each) => each.key.toString()).sort()).toEqual(written.sort());
}, 1_200_000);
