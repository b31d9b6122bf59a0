import { FakeAuthStore } from '../fake-auth-store.ts';

/** The users and roles in a copy of a database. Lists of permissions are replaced, never changed, so they are shared. */
export function copyOfUsers(store = new FakeAuthStore()): FakeAuthStore {
  const copy = new FakeAuthStore();
  copy.isEnabled = store.isEnabled;
  copy.revision = store.revision;
  for (const [name, user] of store.users) copy.users.set(name, { ...user, roles: new Set(user.roles) });
  for (const [name, permissions] of store.roles) copy.roles.set(name, permissions);
  return copy;
}
