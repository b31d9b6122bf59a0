import { expect, test } from 'vitest';
import type { JoinAnswer } from '../../../contracts/wire/join.ts';
import type { Member } from '../../../lambdas/model/record/member.ts';
import { isHealthy, World } from '../../fakes/sim/world.ts';

const csrs = { peer: 'csr', server: 'csr', admin: 'csr', client: 'csr' };
const [first, second] = ['AAAA', 'BBBB'].map(
  (content) => `-----BEGIN CERTIFICATE-----\n${content}\n-----END CERTIFICATE-----\n`,
) as [string, string];

test('a member gets the client CAs that it was launched with, and a change replaces every member', async () => {
  const world = new World();
  await world.createTenant('acme');
  await world.until(() => isHealthy(world, 'acme'));
  const tenant = async () => (await world.store.get('acme'))!;
  const casOfMembers = async () => {
    const members = Object.values((await tenant()).members) as Extract<Member, { state: 'voting' }>[];
    return Promise.all(
      members.map(async ({ name, taskArn, ip }) => {
        const { body } = await world.callJoin(
          'join',
          { tenantId: 'acme', memberName: name, csrs, hasData: true },
          { session: taskArn.split('/').at(-1)!, sourceIp: ip },
        );
        const { certificates } = body as Extract<JoinAnswer, { answer: 'boot' }>;
        expect(certificates.caBundle).not.toMatch(/AAAA|BBBB/);
        return certificates.clientCas;
      }),
    );
  };
  const change = (clientCas: string[]) => world.changeSpec('acme', 'resize', { clientCas });
  const tasksWhenSettled = async () => {
    await world.until(async () => (await tenant()).operation === undefined);
    return world.ecs.tasks.size;
  };

  await change([first]);
  expect(await casOfMembers()).toEqual(Array(3).fill(undefined));
  expect(await tasksWhenSettled()).toBe(6);
  expect(await casOfMembers()).toEqual(Array(3).fill(first));
  await change([first.replaceAll('\n', '\r\n')]);
  expect(await tasksWhenSettled()).toBe(6);
  await change([second]);
  expect(await casOfMembers()).not.toContain(second);
  expect(await tasksWhenSettled()).toBe(9);
  expect(await casOfMembers()).toEqual(Array(3).fill(second));
  await change([]);
  expect(await tasksWhenSettled()).toBe(12);
  expect(await casOfMembers()).toEqual(Array(3).fill(undefined));
});
