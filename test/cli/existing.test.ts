import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { suggestions } from '../../cli/terminal/suggestions.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const members = async () => (await world.api.store.get('acme'))?.spec.members;
const shrink = ['create', 'acme', '--members', '1'];

describe('nanny create on a tenant that exists', () => {
  test('shows what it would change, and asks', async () => {
    const questions: string[] = [];
    const answering = (answer: boolean) => async (question: string) => {
      questions.push(question);
      return answer;
    };
    const declined = await world.run(shrink, { ask: answering(false) });
    expect([declined.code, await members()]).toEqual([1, 3]);
    expect(declined.err).toContain('Tenant "acme" already exists. Changes: members 3 → 1');
    expect(declined.err).toContain('Nothing was changed.');
    const agreed = await world.run(shrink, { ask: answering(true) });
    expect([agreed.code, await members()]).toEqual([0, 1]);
    expect(questions).toEqual(['Change it?', 'Change it?']);
  });

  test('applies changes that need no confirmation without a terminal', async () => {
    const more = ['--members', '5', '--monthly-backups', '3', '--deletion-protection', '--label', 'a=b'];
    const { code, err } = await world.run(['create', 'acme', ...more]);
    expect([code, await members()]).toEqual([0, 5]);
    expect(err).toContain('members 3 → 5');
  });

  test('does not ask with --yes', async () => {
    const ask = () => Promise.reject(new Error('asked'));
    expect((await world.run([...shrink, '--yes'], { ask })).code).toBe(0);
    expect(await members()).toBe(1);
  });

  test('does not ask when nothing would change', async () => {
    const { code, err } = await world.run(['create', 'acme', '--members', '3', '--version', '3.6']);
    expect([code, err]).toEqual([0, '']);
  });
});

test('nanny apply does not change a tenant that was created after it had listed the tenants', async () => {
  const file = join(world.dir, 'tenants.yaml');
  writeFileSync(file, 'tenants: {late: {members: 1}}');
  world.hooks.before = async (method) => {
    if (method === 'PUT') await world.api.send('PUT', '/v1/tenants/late', { spec: { members: 3 } });
    if (method === 'PUT') await world.api.finishCreation('late');
    return undefined;
  };
  expect((await world.run(['apply', '-f', file])).code).toBe(1);
  expect((await world.api.store.get('late'))?.spec.members).toBe(3);
});

describe('commands that nanny suggests', () => {
  test('reach the same deployment as the command before', async () => {
    const refused = await world.run(['delete', 'acme', '--url', world.url]);
    expect([refused.code, refused.err]).toEqual([
      2,
      expect.stringContaining(`nanny --url ${world.url} delete acme --yes`),
    ]);
    const copied = ['--url', world.url, 'delete', 'acme', '--yes'];
    expect((await world.run(copied, { env: {} })).code).toBe(0);
  });

  test('are not confused with a command that a message names as a cause', () => {
    const shown = suggestions(['approve', 'chaos'], { state: '/tmp/second' });
    expect(shown('its task has stopped (Stopped by nanny chaos): nanny approve acme')).toBe(
      'its task has stopped (Stopped by nanny chaos): nanny --state /tmp/second approve acme',
    );
  });

  test('have no --url when the user gave none', async () => {
    expect((await world.run(['delete', 'acme'])).err).toContain('To confirm: nanny delete acme --yes');
  });
});
