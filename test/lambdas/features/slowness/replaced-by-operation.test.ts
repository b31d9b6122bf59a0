import { expect, test } from 'vitest';
import { after, slow } from './support.ts';

test('no cut link is reported when a resize has replaced the member that was out of service', async () => {
  const wishes = [{ id: 0, kind: 'resize', size: 'medium', atS: 130, forS: 1 }];
  const { text } = await after([slow('follower', { forS: 131 })], { wishes, quietS: 400 });
  expect(text).toMatch(/The slow member \w+ has left/);
  expect(text).not.toContain('the leader cannot reach every member');
});
