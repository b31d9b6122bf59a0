import { expect, test } from 'vitest';
import { AwsError } from '../../local/aws/service.ts';
import { faultGroups } from './faults.ts';
import { inject } from './inject.ts';

const members = ['a', 'b', 'c'].map((name) => ({ name, zone: `zone-${name}` }));

/** Injects a fault that is scheduled for member b. @param refusals the error code with which a member refuses it */
function injected(name, running, refusals = {}) {
  const tasks = () =>
    [...running].map((member) => ({ tags: { 'etcd-nanny:member': member }, running: true }));
  const act = async ({ member }) => {
    if (refusals[member]) throw new AwsError(refusals[member], 'refused');
  };
  const fault = Object.values(faultGroups)
    .flat()
    .find((each) => each.name === name);
  return inject({ chaos: { tasks }, hurt: { act } }, 'soak', members, { fault, role: 'follower 1' });
}

test('a fault goes to the scheduled member, else to a replacement, else to another member', async () => {
  expect(await injected('pause', 'abcd')).toBe('pause on b');
  expect(await injected('pause', 'acd')).toBe('pause on d');
  expect(await injected('pause', 'abc', { b: 'NotRunning' })).toBe('pause on a');
  expect(await injected('partition --link', 'abc')).toBe('partition --link c on b');
});

test('without members only faults of members are skipped', async () => {
  expect(await injected('pause', '')).toBeUndefined();
  expect(await injected('partition --link', 'b')).toBeUndefined();
  expect(await injected('hold-zone', '')).toBe('hold-zone on zone-b');
});

test('a fault that this machine cannot inject is an error and is not skipped', async () => {
  await expect(injected('fill-disk', 'abc', { b: 'NotPermitted' })).rejects.toThrow('refused');
});
