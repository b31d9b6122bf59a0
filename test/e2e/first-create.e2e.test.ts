import { afterAll, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { askAws, type Truth } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';

let cloud: TestCloud;
let aws: Truth;
beforeAll(async () => {
  cloud = await testCloud();
  aws = askAws(cloud);
});
afterAll(() => {
  aws?.close();
  return cloud?.dispose();
});

test('registrations that fail after they were accepted are repeated, and the tenant is available only then', async () => {
  const fault = await cloud.cliBelow('chaos', 'fail-dns', '--tenant', 'late', '--times', '3');
  expect(fault).toMatchObject({ code: 0 });
  const creating = cloud.cli('create', 'late', '--wait');
  const tenant = await until(
    'late to be available',
    async () => {
      const found = await cloud.tenant('late').catch(() => undefined);
      return found?.phase === 'available' && found;
    },
    { deadlineMs: 120_000, everyMs: 50 },
  );
  expect(await aws.instances('late')).toEqual(
    Object.fromEntries(tenant.members.map(({ name, ip }) => [name, ip])),
  );
  const calls = cloud.cloud.faults
    .calls({ event: 'late' })
    .filter(({ operation }) => operation === 'RegisterInstance');
  expect(calls.map(({ outcome }) => outcome)).toEqual(Array(6).fill('ok'));
  const { code, stderr } = await creating;
  expect(stderr).toMatch(/Cloud Map failed to change the DNS record of m\w+: INTERNAL_FAILURE/);
  expect(code).toBe(0);
});
