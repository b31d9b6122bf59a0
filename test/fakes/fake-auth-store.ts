import { EtcdError } from '../../node-image/src/etcd/errors.ts';

const refusal = (text) => new EtcdError('etcd-refused', `etcdserver: ${text}`, { retryable: false });
const isSameRange = (a, b) => a.key.equals(b.key) && a.rangeEnd.equals(b.rangeEnd);

/** The users and roles of one etcd cluster, behind the calls of `EtcdClient` (server/auth/store.go). */
export class FakeAuthStore {
  isEnabled = false;
  revision = 1;
  /** Name → `{ roles, hasPassword, hashedPassword }`. */
  readonly users = new Map();
  /** Name → permissions. */
  readonly roles = new Map();

  #user(name) {
    if (!this.users.has(name)) throw refusal('user name not found');
    return this.users.get(name);
  }

  #role(name) {
    if (!this.roles.has(name)) throw refusal('role name not found');
    return this.roles.get(name);
  }

  readonly #reads = {
    userList: () => ({ users: [...this.users.keys()] }),
    authStatus: () => ({ enabled: this.isEnabled, authRevision: String(this.revision) }),
  };

  readonly #changes = {
    authEnable: () => {
      if (!this.#user('root').roles.has('root')) throw refusal('root user does not have root role');
      this.isEnabled = true;
    },
    authDisable: () => {
      this.isEnabled = false;
    },
    userAdd: ({ name, options }) => {
      if (this.users.has(name)) throw refusal('user name already exists');
      this.users.set(name, { roles: new Set(), hasPassword: !options?.noPassword });
    },
    userDelete: ({ name }) => this.#user(name) && this.users.delete(name),
    userChangePassword: ({ name, hashedPassword }) => {
      if (this.#user(name).hasPassword) this.#user(name).hashedPassword = hashedPassword;
    },
    userGrantRole: ({ user, role }) => this.#role(role) && this.#user(user).roles.add(role),
    userRevokeRole: ({ user, role }) => this.#user(user).roles.delete(role),
    roleAdd: ({ name }) => {
      if (this.roles.has(name)) throw refusal('role name already exists');
      this.roles.set(name, []);
    },
    roleDelete: ({ name }) => {
      this.#role(name);
      this.roles.delete(name);
      for (const { roles } of this.users.values()) roles.delete(name);
    },
    roleGrantPermission: ({ name, permission }) =>
      this.roles.set(name, [
        ...this.#role(name).filter((each) => !isSameRange(each, permission)),
        permission,
      ]),
    roleRevokePermission: ({ name, ...range }) =>
      this.roles.set(
        name,
        this.#role(name).filter((each) => !isSameRange(each, range)),
      ),
  };

  async call(name, request = {}) {
    if (name in this.#reads) return this.#reads[name](request);
    this.#changes[name](request);
    if (name !== 'authEnable') this.revision += 1;
    return {};
  }

  async stored() {
    const text = (bytes) => bytes.toString('latin1');
    return {
      isAuthEnabled: this.isEnabled,
      authRevision: this.revision,
      users: [...this.users].map(([name, { roles, hasPassword, hashedPassword = btoa('unknown') }]) => ({
        name,
        roles: [...roles],
        passwordHash: hasPassword ? atob(hashedPassword) : '',
      })),
      roles: [...this.roles].map(([name, permissions]) => ({
        name,
        grants: permissions.map(({ type, key, rangeEnd }) => ({
          type,
          key: text(key),
          rangeEnd: text(rangeEnd),
        })),
      })),
    };
  }

  /** Such as `write /app/`. */
  permissionsOf(user) {
    return [...this.#user(user).roles]
      .flatMap((role) => this.#role(role))
      .map(({ type, key }) => `${type === 0 ? 'read' : 'write'} ${key[0] === 0 ? '*' : key}`);
  }
}
