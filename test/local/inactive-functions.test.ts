// @module-tag exhaustive

import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { dayMs, minuteMs } from '../../contracts/lib/time-units.ts';
import { callApi } from './support/signed.ts';
import { httpApi, lambda, type SmallCloud, startSmallCloud } from './support/small-cloud.ts';

const port = 4759;
let small: SmallCloud;

beforeAll(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const VpcConfig = { SubnetIds: ['subnet-1'], SecurityGroupIds: ['sg-1'] };
  small = await startSmallCloud(
    port,
    { inside: 'export const handler = async () => ({ ran: true });' },
    {
      ...lambda('Inside', { VpcConfig }, [{ Effect: 'Allow', Action: 'ec2:*', Resource: '*' }]),
      ...httpApi('Inside', ['$default']),
    },
  );
});
afterAll(async () => {
  vi.useRealTimers();
  await small?.stop();
});

async function statusAfter(ms: number): Promise<number> {
  vi.setSystemTime(Date.now() + ms);
  const { apiUrl, credentials } = small.cloud;
  return (await callApi(`${apiUrl}/x`, { method: 'GET', credentials })).status;
}

test('a VPC function that is invoked daily stays active', async () => {
  for (let day = 0; day < 16; day++) expect(await statusAfter(dayMs)).toBe(200);
});

test('a VPC function that was idle for 14 days fails until its network is restored', async () => {
  expect(await statusAfter(14 * dayMs)).toBe(500);
  expect(await statusAfter(minuteMs / 2)).toBe(500);
  expect(await statusAfter(minuteMs / 2)).toBe(200);
});
