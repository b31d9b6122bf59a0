import { hashSync } from 'bcryptjs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { etcdctl } from './support/cloud/clients.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { operating } from './support/scenarios/operating.ts';
import {
  previousCommit,
  type ReleasedDeployment,
  startRelease,
} from './support/scenarios/previous-release.ts';

/** The users and passwords that release 0.8 has stored, with members and control planes of both releases. */
let previous: ReleasedDeployment;
let cloud: TestCloud;

async function change(tenantId: string, users: object): Promise<void> {
  const { operation } = await cloud.api.call('changeUsers', { tenantId, body: { users } });
  expect(await cloud.ended(operation)).toMatchObject({ state: 'succeeded' });
}

/** Those of the logins that may read this key. A login is a user's certificate, or `user:password`. */
async function readers(tenantId: string, key: string, logins: readonly string[]): Promise<string[]> {
  const permitted = [];
  for (const login of logins) {
    const [user, password] = login.split(':');
    const body = { user, createUser: 'never' };
    const ctl = await etcdctl(cloud, tenantId, await cloud.api.call('issueCredentials', { tenantId, body }));
    const said = await ctl
      .run(...(password ? [`--user=${login}`] : []), 'get', key)
      .catch((error) => String(error))
      .finally(() => ctl.dispose());
    if (said === '') permitted.push(login);
    else expect(said).toMatch(/permission denied|authentication failed/);
  }
  return permitted;
}

const logins = ['app', 'app:secret', 'app:wrong', 'reader', 'former'];
const asStored = ['app', 'app:secret', 'reader'];

beforeAll(async () => {
  previous = await startRelease(previousCommit, {});
  cloud = previous.cloud;
  const users = {
    app: { write: ['/app/'], passwordHash: hashSync('secret', 4) },
    reader: { read: ['/app/'] },
    former: { read: [''] },
  };
  for (const tenantId of ['acme', 'sleeper']) {
    await cloud.create(tenantId, { members: 1 });
    await change(tenantId, users);
  }
  expect(await previous.cli('hibernate', 'sleeper', '--yes', '--wait')).toMatchObject({ code: 0 });
  for (const tenantId of ['acme', 'sleeper']) await change(tenantId, { former: null });
  await cloud.cloud.stacks.own.update(await previous.synthesized('next'));
}, 900_000);
afterAll(() => previous?.dispose());

test('they work after the upgrade, and a member of release 0.8 takes changes', async () => {
  expect(await readers('acme', '/app/key', logins)).toEqual(asStored);
  await change('acme', { guest: { read: ['/app/'] } });
  expect(await readers('acme', '/app/key', ['guest'])).toEqual(['guest']);
  await change('acme', { guest: null });
  expect(await readers('acme', '/app/key', [...logins, 'guest'])).toEqual(asStored);
}, 300_000);

test('a wake keeps them, and carries out a removal that release 0.8 had only recorded', async () => {
  expect(await cloud.cli('wake', 'sleeper', '--wait')).toMatchObject({ code: 0 });
  expect(await readers('sleeper', '/app/key', logins)).toEqual(asStored);
}, 300_000);

test('a member of this release keeps them, and gives a first password', async () => {
  const { version } = await cloud.tenant('acme');
  await cloud.ended(await operating(() => cloud, 'acme').change({ version }), 600_000);
  const list = () => cloud.api.call('getUsers', { tenantId: 'acme' });
  await until('the users to be read', async () => (await list()).note === null, { deadlineMs: 180_000 });
  expect(await readers('acme', '/app/key', logins)).toEqual(asStored);
  await change('acme', { reader: { passwordHash: hashSync('first', 4) } });
  expect(await readers('acme', '/app/key', ['reader', 'reader:first'])).toHaveLength(2);
}, 900_000);

test('after a rollback, release 0.8 keeps them and changes them through that member', async () => {
  await cloud.cloud.stacks.own.update(await previous.synthesizedAsPrevious('rolled-back'));
  await change('acme', { reader: { read: ['/other/'] } });
  expect(await readers('acme', '/app/key', logins)).toEqual(['app', 'app:secret']);
  expect(await readers('acme', '/other/key', ['reader:first'])).toHaveLength(1);
}, 600_000);
