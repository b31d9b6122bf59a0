import { expect, test } from 'vitest';
import { changedValues } from '../../console/model/fields.ts';
import { settingSections } from '../../console/model/setting-sections.ts';
import { addUser, editUser, removeUser } from '../../console/model/users.ts';
import { tenantDocument } from './documents.ts';

const base = tenantDocument('acme');
const user = { owner: 'request', read: [], write: [], roles: [], otherAccess: [] };
const users = [
  { ...user, name: 'app', write: ['/app/'], read: ['/shared/'] },
  { ...user, name: 'ledger', write: ['/ledger/'], roles: ['root'] },
  { ...user, name: 'scraper' },
  { ...user, name: 'guest', owner: 'etcd', roles: ['guests'], otherAccess: ['reads "/public/"'] },
];
const tenant = { ...base, spec: { ...base.spec, auth: 'on' as const } };

test('the settings show the state of authentication, and each user with its permissions', () => {
  const { rows } = settingSections(tenant, { users, note: null }).find(({ title }) => title === 'Access')!;
  expect(rows.map(({ name, text }) => [name, text])).toEqual([
    ['Authentication', 'On'],
    ['Users', expect.stringContaining('root')],
    ['User app', 'reads and writes "/app/"; reads "/shared/"'],
    ['User ledger', 'administrator, with the role root'],
    ['User scraper', 'no keys'],
    ['User guest', 'reads "/public/" (roles: guests)\nMade in etcd itself.'],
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
