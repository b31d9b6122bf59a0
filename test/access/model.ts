// What the promises of docs/guides/access-control.md allow after each step. This file imports nothing from the product.
// Where the promises leave a choice, a step has several results, and the next observation selects among them.

import type { Edit, Grants, Request, Step } from './steps.ts';

export interface User {
  /** Those of the user's own role. */
  readonly grants: Grants;
  readonly hasOwnRole: boolean;
  /** Its other roles. */
  readonly roles: readonly string[];
  readonly password?: string | undefined;
  readonly owner: 'declaration' | 'request' | 'etcd';
}

export interface State {
  readonly auth: boolean;
  readonly users: Readonly<Record<string, User | undefined>>;
  /** `maybe`: the control plane has never managed the deleted user, and need not remember it. */
  readonly removed: Readonly<Record<string, 'yes' | 'maybe' | undefined>>;
  /** The names that hold a valid certificate. */
  readonly holders: readonly string[];
  /** The users that root has changed since the last sweep, as they were before. */
  readonly unswept: Readonly<Record<string, User | undefined>>;
  readonly isAuthUnswept: boolean;
}

export const firstState: State = {
  auth: true,
  users: {},
  removed: {},
  holders: [],
  unswept: {},
  isAuthUnswept: false,
};

const allKeys: Grants = { '': 'write' };
export const roleGrants: Readonly<Record<string, Grants>> = { root: allKeys, team: { '/t/': 'write' } };

/** One key for each prefix that a step can name, and one that only a user with all keys reaches. */
export const keys = ['/a/key', '/b/key', '/t/key', '/z/key'];

export function allows(all: readonly Grants[], level: 'read' | 'write', key: string): boolean {
  const held = all.flatMap((grants) => Object.entries(grants));
  return held.some(([prefix, has]) => key.startsWith(prefix) && (has === 'write' || level === 'read'));
}

/** Such as `read /a/key`. */
export const accessBy = (...all: readonly Grants[]): string[] =>
  (['read', 'write'] as const).flatMap((level) =>
    keys.filter((key) => allows(all, level, key)).map((key) => `${level} ${key}`),
  );

/** All that etcd must let this name do. */
export function accessOf({ auth, users }: State, name: string): string[] {
  if (!auth) return [...accessBy(allKeys), 'administer'];
  if (users[name] === undefined) return [];
  const { grants, roles, password } = users[name];
  return [
    ...accessBy(grants, ...roles.map((role) => roleGrants[role]!)),
    ...(roles.includes('root') ? ['administer'] : []),
    ...(password === undefined ? [] : [`log in with ${password}`]),
  ];
}

export const isSwept = (state: State): boolean =>
  !state.isAuthUnswept && Object.keys(state.unswept).length === 0;

export const swept = (state: State): State => ({ ...state, unswept: {}, isAuthUnswept: false });

/** The states that may follow a step that was accepted. None: it had to be refused. A refusal changes nothing. */
export function after(state: State, step: Step): State[] {
  if (step.by === 'root') return afterEdit(state, step);
  if (step.by !== 'operator') return afterRequest(state, step);
  const hasNewCa = step.kind === 'clone' || step.kind === 'undelete';
  return [hasNewCa ? { ...state, holders: [] } : state];
}

const put = (state: State, name: string, user: User): State => ({
  ...state,
  users: { ...state.users, [name]: user },
  removed: { ...state.removed, [name]: undefined },
});

function drop(state: State, name: string, isKnown: boolean): State {
  const mark = isKnown ? 'yes' : (state.removed[name] ?? 'maybe');
  return {
    ...state,
    users: { ...state.users, [name]: undefined },
    removed: { ...state.removed, [name]: mark },
  };
}

const requested = (grants: Grants, password?: string): User => ({
  grants,
  hasOwnRole: true,
  roles: [],
  password,
  owner: 'request',
});

const isSame = (a: Grants, b: Grants): boolean => accessBy(a).join() === accessBy(b).join();

const restrictsAnybody = ({ users, unswept }: State): boolean =>
  Object.entries(users).some(
    ([name, user]) => user && user.owner !== 'etcd' && !(name in unswept) && user.grants[''] !== 'write',
  );

/** The user that a certificate or a password may create. */
function created(state: State, name: string, grants: Grants | undefined, password?: string): State[] {
  const isRefused = state.removed[name] === 'yes' || (grants === undefined && restrictsAnybody(state));
  return isRefused ? [] : [put(state, name, requested(grants ?? allKeys, password))];
}

/** A request for a declared user may take it over, or leave it to the declaration. */
function changed(state: State, name: string, user: User): State[] {
  const wasDeclared = [state.users[name], state.unswept[name]].some((each) => each?.owner === 'declaration');
  const owners = wasDeclared ? (['request', 'declaration'] as const) : (['request'] as const);
  return owners.map((owner) => put(state, name, { ...user, hasOwnRole: true, owner }));
}

function afterRequest(state: State, request: Request): State[] {
  if (request.kind === 'auth') return afterSwitch(state, request.isOn);
  // A bare PUT keeps the fields that it omits. The other clients know that the field has disappeared.
  if (request.kind === 'declare' && request.by === 'api' && !request.users) return [state];
  if (request.kind === 'declare') return afterDeclaration(state, request.users ?? {});
  const { user: name } = request;
  const user = state.users[name];
  switch (request.kind) {
    case 'certificate':
      return afterCertificate(state, request);
    case 'set':
      return changed(state, name, requested(request.grants, request.password ?? user?.password));
    case 'also-read': {
      const held = user ?? requested({});
      const added = { ...held, grants: { [request.prefix]: 'read' as const, ...held.grants } };
      const results = allows([held.grants], 'read', request.prefix) ? [added, held] : [added];
      return results.flatMap((each) => changed(state, name, each));
    }
    case 'password': {
      if (user === undefined) {
        const isAllowed = created(state, name, undefined).length > 0;
        return (isAllowed ? [allKeys, {}] : []).flatMap((each) =>
          created(state, name, each, request.password),
        );
      }
      const next = { ...user, password: request.password };
      return [put(state, name, next), ...changed(state, name, next)];
    }
    case 'remove':
      return [drop(state, name, user !== undefined)];
  }
}

function afterCertificate(
  before: State,
  { user: name, grants, password }: Extract<Request, { kind: 'certificate' }>,
): State[] {
  const state = { ...before, holders: [...new Set([...before.holders, name])] };
  const user = state.users[name];
  if (user !== undefined) {
    // The client of a certificate without a common name may bring the first password of a managed user.
    const mayGetPassword = password !== undefined && user.password === undefined && user.owner !== 'etcd';
    return mayGetPassword ? [state, put(state, name, { ...user, password })] : [state];
  }
  const needsNoUser = !state.auth || state.isAuthUnswept || name in state.unswept;
  const mayStayAway = needsNoUser || state.removed[name] === 'maybe';
  return [...(mayStayAway ? [state] : []), ...created(state, name, grants, password)];
}

/** The holders of certificates keep working when authentication is turned on, unless they were removed. */
function afterSwitch(state: State, auth: boolean): State[] {
  const isTurnedOn = auth && (!state.auth || state.isAuthUnswept);
  const lacking = state.holders.filter((name) => !state.users[name] && state.removed[name] !== 'yes');
  const isCertain = (name: string) => isSwept(state) && !restrictsAnybody(state) && !state.removed[name];
  return (isTurnedOn ? lacking : []).reduce(
    (states, name) =>
      states.flatMap((each) => [put(each, name, requested(allKeys)), ...(isCertain(name) ? [] : [each])]),
    [{ ...state, auth }],
  );
}

function afterDeclaration(state: State, listed: Readonly<Record<string, Grants>>): State[] {
  const names = new Set([...Object.keys(state.users), ...Object.keys(listed)]);
  return [...names].reduce(
    (states, name) => states.flatMap((each) => declared(each, name, listed[name])),
    [state],
  );
}

function declared(state: State, name: string, grants: Grants | undefined): State[] {
  const [user, known] = [state.users[name], name in state.unswept ? state.unswept[name] : state.users[name]];
  if (grants === undefined) {
    if (user?.owner === 'declaration') return [drop(state, name, true)];
    return user && known?.owner === 'declaration' ? [state, drop(state, name, true)] : [state];
  }
  const exact = put(state, name, { ...requested(grants, user?.password), owner: 'declaration' });
  // A declaration that repeats what the control plane knows of a user need not be a request for that user.
  const isRepeated = known !== undefined && known.owner !== 'etcd' && isSame(known.grants, grants);
  if (!isRepeated) return [exact];
  return [exact, state, ...(user ? [put(state, name, { ...user, owner: 'declaration' })] : [])].filter(
    (each) => each.users[name]?.owner !== 'request',
  );
}

function afterEdit(before: State, edit: Edit): State[] {
  if (edit.kind === 'auth') return [{ ...before, auth: edit.isOn, isAuthUnswept: true }];
  const { user: name } = edit;
  const user = before.users[name];
  const state = { ...before, unswept: { [name]: user, ...before.unswept } };
  if (edit.kind === 'add') {
    const added: User = { ...requested({}, edit.password), hasOwnRole: false, owner: 'etcd' };
    // The control plane may take a user that was deleted and added between two sweeps for its own.
    const owners = new Set([added.owner, state.unswept[name]?.owner ?? added.owner]);
    return [...owners].map((owner) => put(state, name, { ...added, owner }));
  }
  if (user === undefined) return [state];
  if (edit.kind === 'delete') return [drop(state, name, (state.unswept[name]?.owner ?? 'etcd') !== 'etcd')];
  return edited(user, edit).map((each) => put(state, name, each));
}

function edited(user: User, edit: Edit): User[] {
  const withGrants = (grants: Grants) => [user.hasOwnRole ? { ...user, grants } : user];
  switch (edit.kind) {
    case 'passwd':
      // etcd ignores the password of a user that was added without one (`UserChangePassword` in server/auth/store.go).
      return [{ ...user, password: edit.password }, ...(user.password === undefined ? [user] : [])];
    case 'grant-role':
      return [{ ...user, roles: [...new Set([...user.roles, edit.role])].sort() }];
    case 'revoke-role':
      return [{ ...user, roles: user.roles.filter((role) => role !== edit.role) }];
    case 'revoke-own-role':
      return [user.owner, 'etcd' as const].map((owner) => ({
        ...user,
        grants: {},
        hasOwnRole: false,
        owner,
      }));
    case 'grant-permission':
      return withGrants({ ...user.grants, [edit.prefix]: edit.level });
    case 'revoke-permission':
      return withGrants(
        Object.fromEntries(Object.entries(user.grants).filter(([each]) => each !== edit.prefix)),
      );
    default:
      return [user];
  }
}
