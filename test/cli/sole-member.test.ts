import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const run = (line: string) => world.run(line.split(' '));

async function price(members: number, size: string): Promise<string> {
  const { out } = await run(`cost --defaults --members ${members} --size ${size} --json`);
  return `$${Math.round(JSON.parse(out).perTenant.usd)}`;
}

test.each(['create tiny', 'create acme --yes', 'scale acme', 'update acme'])(
  '%s --members 1 names the risk and the prices of nanny cost, and leaves the JSON alone',
  async (command) => {
    const { code, out, err } = await run(`${command} --members 1 --json`);
    expect([code, Object.keys(JSON.parse(out)).sort()]).toEqual([0, ['effects', 'operation', 'tenant']]);
    expect(err).toMatch(/Warning: A single member tolerates no failure.*nanny docs recovery-times/);
    expect(err).toContain(
      `${await price(1, 'small')} a month with one member of size small, and ${await price(3, 'small')} with three, or ${await price(3, 'mini')} with three of size mini`,
    );
  },
);

test('a larger size is not offered as the cheap alternative', async () => {
  const { err } = await run('create tiny --members 1 --size micro');
  expect(err).toContain(`${await price(3, 'micro')} with three.`);
});

test('three members, and other changes of a tenant with one, get no warning', async () => {
  expect((await run('create three')).err).not.toContain('Warning');
  await run('create tiny --members 1');
  await world.api.finishCreation('tiny');
  expect((await run('update tiny --size medium')).err).not.toContain('single member');
});
