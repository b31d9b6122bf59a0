// Compares etcd's answers and the list of users with the states that the model allows.

import { accessBy, accessOf, keys, type State } from './model.ts';
import { call, type Etcd, type Site, type Watch } from './site.ts';

const promises = {
  1: 'we show what etcd enforces',
  2: 'nobody gains access unless a request names it',
  3: 'nobody loses access unless a request names it',
  4: 'a loss is complete when it is reported',
};

export const broken = (promise: keyof typeof promises, what: string): Error =>
  new Error(`Promise ${promise} (${promises[promise]}): ${what}`);

/** All that each name may do, such as `ann: read /a/key`. */
export const expectedAccess = (state: State, names: readonly string[]): string[] =>
  names.flatMap((name) => accessOf(state, name).map((access) => `${name}: ${access}`));

/** The same, as etcd answers. @param passwords all that were ever given, by user */
export async function probe(
  etcd: Etcd,
  passwords: ReadonlyMap<string, readonly string[]>,
): Promise<string[]> {
  const tries = [...passwords].flatMap(([name, given]) =>
    [
      ...accessBy({ '': 'write' }).map((access) => [
        access,
        etcd.permits(name, ...(access.split(' ') as ['read', string])),
      ]),
      ['administer', etcd.permits(name, 'administer')],
      ...given.map((password) => [`log in with ${password}`, etcd.logsIn(name, password)]),
    ].map(async ([access, works]) => ((await works) ? [`${name}: ${access}`] : [])),
  );
  return (await Promise.all(tries)).flat();
}

const without = (all: readonly string[], some: readonly string[]) =>
  all.filter((each) => !some.includes(each));

/** The states that explain what was found, and how the closest one differs. */
function compare(states: readonly State[], found: readonly string[], expectedOf: (state: State) => string[]) {
  const all = states.map((state) => {
    const expected = expectedOf(state);
    const [extra, missing] = [without(found, expected), without(expected, found)];
    return { state, extra, missing, count: extra.length + missing.length };
  });
  const [closest] = all.toSorted((a, b) => a.count - b.count);
  return { fitting: all.filter(({ count }) => count === 0).map(({ state }) => state), ...closest! };
}

/**
 * @param before what etcd answered before the step
 * @returns the states that explain etcd's answers
 * @throws Error if there is none
 */
export function judgeAccess(
  states: readonly State[],
  names: readonly string[],
  before: string[],
  found: string[],
) {
  const { fitting, extra, missing } = compare(states, found, (state) => expectedAccess(state, names));
  if (fitting.length > 0) return fitting;
  const gained = without(extra, before);
  if (gained.length > 0) throw broken(2, `etcd now allows ${gained.join(', ')}`);
  const lost = missing.filter((each) => before.includes(each));
  if (lost.length > 0) throw broken(3, `etcd now refuses ${lost.join(', ')}`);
  throw broken(1, `a success was reported, but etcd still allows [${extra}] and refuses [${missing}]`);
}

const lineOf = (name: string, owner: string | undefined, access: string[], roles: readonly string[]) =>
  `${name}${owner ? ` of ${owner}` : ''} with [${access}] and the roles [${roles.toSorted()}]`;

/** Like `judgeAccess`, for `GET .../users`. @returns an error instead of throwing it, because the list may follow later */
export async function judgeList(site: Site, states: readonly State[], names: readonly string[]) {
  const { auth, isApplied, users } = await call(site, 'GET', '/users');
  const lines = users
    .filter(({ name }) => names.includes(name))
    .map(({ name, owner, read, write, roles = [], existsInEtcd }) => {
      const grants = Object.fromEntries([
        ...read.map((each) => [each, 'read']),
        ...write.map((each) => [each, 'write']),
      ]);
      return `${lineOf(name, owner, accessBy(grants), roles)}${existsInEtcd ? '' : ', not in etcd'}`;
    });
  const found = [`authentication ${auth}`, ...(isApplied ? [] : ['not applied']), ...lines];
  const { fitting, extra, missing } = compare(states, found, (state) => [
    `authentication ${state.auth ? 'on' : 'off'}`,
    ...Object.entries(state.users).flatMap(([name, user]) =>
      user
        ? lineOf(name, site.listsNoOwners ? undefined : user.owner, accessBy(user.grants), user.roles)
        : [],
    ),
  ]);
  return fitting.length > 0
    ? fitting
    : broken(1, `the list has {${extra.join('; ')}} instead of {${missing.join('; ')}}`);
}

export interface Watcher {
  readonly watch: Watch;
  /** The access that it rests on, as `probe` names it. */
  readonly needs: readonly string[];
}

/** Watches every key that a client may read, with its certificate and with its login. The first watch is root's. */
export async function openWatches(etcd: Etcd, state: State, names: readonly string[]): Promise<Watcher[]> {
  const open = async (name: string, key: string, password?: string): Promise<Watcher> => ({
    watch: await etcd.watch(name, key, password),
    needs: [`${name}: read ${key}`, ...(password ? [`${name}: log in with ${password}`] : [])],
  });
  const ofRoot = await open('root', keys[0]!);
  const clients = names.filter((name) => state.users[name] ?? state.holders.includes(name));
  const others = clients.flatMap((name) => {
    const access = accessOf(state, name);
    const readable = keys.filter((key) => access.includes(`read ${key}`));
    const password = state.auth ? state.users[name]?.password : undefined;
    const withLogin = password && readable[0] ? [open(name, readable[0], password)] : [];
    return [...readable.map((key) => open(name, key)), ...withLogin];
  });
  return Promise.all([ofRoot, ...others]);
}

/** @returns how many watches had to end @throws Error if one of them is open */
export async function judgeWatches(
  [_root, ...others]: readonly Watcher[],
  found: string[],
  isAuthOn: boolean,
) {
  const lost = isAuthOn ? others.filter(({ needs }) => without(needs, found).length > 0) : [];
  for (const { watch, needs } of lost)
    if (await watch.isOpen())
      throw broken(4, `a watch still delivers without ${without(needs, found).join(', ')}`);
  return lost.length;
}
