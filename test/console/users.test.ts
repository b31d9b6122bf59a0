import { expect, test } from 'vitest';
import { changedValues } from '../../console/model/fields.ts';
import { settingSections } from '../../console/model/setting-sections.ts';
import { addUser, editUser, removeUser } from '../../console/model/users.ts';
import { tenantDocument } from './documents.ts';

const base = tenantDocument('acme');
const users = { scraper: {}, app: { write: ['/app/'], read: ['/shared/'] } };
const tenant = { ...base, spec: { ...base.spec, auth: 'on' as const, users } };

test('the settings show the state of authentication, and each user with its permissions', () => {
  const { rows } = settingSections(tenant).find(({ title }) => title === 'Access')!;
  expect(rows.map(({ name, text }) => [name, text])).toEqual([
    ['Authentication', 'On'],
    ['Users', expect.stringContaining('root')],
    ['User app', 'reads and writes "/app/"; reads "/shared/"'],
    ['User scraper', 'no keys'],
  ]);
});

test('saving an unchanged user keeps every prefix, whatever its characters', () => {
  const permissions = { write: [' ', '"a"', 'a, b', 'back\\slash', 'line\n'], read: [''] };
  const { fields, plan } = editUser('app', permissions);
  const values = changedValues(fields!({ tenant, versions: undefined }), {});
  expect(plan('acme', values).call.body).toEqual({ users: { app: permissions } });
});

test('while authentication is off, the dialogs for users say that they restrict nothing', () => {
  const open = { ...tenant, spec: { ...tenant.spec, auth: 'off' as const } };
  for (const { notice } of [addUser, editUser('app', {}), removeUser('app')])
    expect([notice!(tenant), notice!(open)]).toEqual([null, expect.stringContaining('can do everything')]);
});
