import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { lambda, permission, type SmallCloud, startSmallCloud } from './support/small-cloud.ts';

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;
const source = 'export const handler = async () => "ran";';
const VpcConfig = { SubnetIds: ['subnet-1'], SecurityGroupIds: ['sg-1'] };
let small: SmallCloud;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  small = await startSmallCloud(
    0,
    { inside: source, outside: source },
    {
      ...lambda('Inside', { FunctionName: 'inside', VpcConfig }, [
        { Effect: 'Allow', Action: 'ec2:*', Resource: '*' },
      ]),
      ...lambda('Outside', { FunctionName: 'outside' }),
      InsidePermission: permission('Inside', 'events'),
      OutsidePermission: permission('Outside', 'events'),
    },
  );
});
afterEach(async () => {
  vi.useRealTimers();
  await small?.stop();
});

async function invokeAfter(ms: number, name: string): Promise<unknown> {
  vi.setSystemTime(Date.now() + ms);
  const result = await small.cloud.functions.invoke(name, {}, { service: 'events.amazonaws.com', sourceArn: '' });
  return result.ok ? result.payload : result.error.errorType;
}

test('a VPC function that was idle for 14 days fails until its network is restored', async () => {
  expect(await invokeAfter(14 * dayMs, 'inside')).toBe('ResourceNotReadyException');
  expect(await invokeAfter(minuteMs / 2, 'inside')).toBe('ResourceNotReadyException');
  expect(await invokeAfter(minuteMs / 2, 'inside')).toBe('ran');
  expect(await invokeAfter(0, 'outside')).toBe('ran');
});

test('a VPC function that is invoked daily stays active', async () => {
  for (let day = 0; day < 16; day++) expect(await invokeAfter(dayMs, 'inside')).toBe('ran');
});
