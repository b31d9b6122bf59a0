// Where a client keeps its keys, and how its settings follow the permissions of its user.

import { meaningOfPermissions, type Permissions, permissionsText } from '../../spec/users.ts';

export interface KeyLayout {
  /** The client's default path. A user needs access to all keys that begin with it. */
  readonly usual: string;
  /** `preferred`: the client has a mode that only reads. */
  readonly writes: 'always' | 'preferred' | 'never';
  /** Another path for a user who has only this prefix, if the client can be configured to stay within it. */
  readonly pathWithin: (prefix: string) => string | undefined;
  /** Prefixes that cover one instance under the usual path, and the setting that selects the instance. */
  readonly instance?: { readonly prefix: RegExp; readonly setting: string };
}

/** Clients normalize their path, so a prefix with an empty or a dot segment would not contain their keys. */
const isNormalized = (path: string): boolean =>
  /^\/?[^/]+(\/[^/]+)*\/?$/.test(path) && !/(^|\/)\.\.?(\/|$)|[\\${}\p{Cc}]/u.test(path);

/** For a client that puts a slash before and after its path. */
function directoryWithin(prefix: string): string | undefined {
  if (!prefix.startsWith('/') || !isNormalized(prefix)) return undefined;
  return prefix.endsWith('/') ? prefix : `${prefix}/`;
}

/**
 * For a client that lists all keys that begin with its path, without a slash at the end. The usual path with a slash is
 * almost certainly a mistake, and another path would hide the keys that exist.
 */
function nameWithin(prefix: string, usual: string): string | undefined {
  if (prefix === `${usual}/` || !isNormalized(prefix)) return undefined;
  return prefix.endsWith('/') ? `${prefix}${usual.replace('/', '')}` : prefix;
}

export const keyLayouts = {
  // It uses /<namespace>/<scope>/ (`_base_path` in patroni/dcs/__init__.py).
  patroni: {
    usual: '/service/',
    writes: 'always',
    pathWithin: directoryWithin,
    instance: { prefix: /^\/service\/[^/]+\/?$/, setting: "Patroni's scope" },
  },
  // physical/etcd/etcd3.go
  vault: { usual: '/vault/', writes: 'always', pathWithin: directoryWithin },
  // `init_loaded_configuration` in apisix/core/config_etcd.lua (apisix#4143). A data plane only reads (cli/etcd.lua).
  apisix: { usual: '/apisix', writes: 'preferred', pathWithin: (prefix) => nameWithin(prefix, '/apisix') },
  // It turns a key back into a name by dropping one segment (`Domain` in plugin/etcd/msg/path.go).
  coredns: {
    usual: '/skydns/',
    writes: 'never',
    pathWithin: (prefix) => (/^\/[^/]+\/?$/.test(prefix) ? directoryWithin(prefix) : undefined),
    instance: { prefix: /^\/skydns\/./, setting: "CoreDNS's zones" },
  },
  // Its library removes a leading slash (`normalize` in kvtools/etcdv3).
  traefik: {
    usual: 'traefik',
    writes: 'never',
    pathWithin: (prefix) => (prefix.startsWith('/') ? undefined : nameWithin(prefix, 'traefik')),
  },
  // `BaseKeyPrefix` in pkg/kvstore is a constant.
  cilium: { usual: 'cilium/', writes: 'always', pathWithin: () => undefined },
} satisfies Record<string, KeyLayout>;

/** The keys that a client's settings name. */
export interface KeyPath {
  readonly path: string;
  readonly isReadOnly?: boolean;
}

/** A user, as `GET .../users` lists it. */
export interface UserAccess extends Permissions {
  readonly roles?: readonly string[];
  readonly otherAccess?: readonly string[];
}

export type PathChoice = { readonly keys: KeyPath; readonly note?: string } | { readonly problem: string };

/**
 * Keeps the usual path whenever the user may use it, because a client that moves no longer finds its data.
 * @param client the name of the format
 */
export function choosePath(client: string, layout: KeyLayout, user: string, access: UserAccess): PathChoice {
  const { usual, writes, instance } = layout;
  const { roles = [], otherAccess = [] } = access;
  const { read, write } = meaningOfPermissions(access);
  const hasOtherAccess = roles.length + otherAccess.length > 0;
  const isReadOnly = writes === 'never' || (writes === 'preferred' && write.length === 0 && !hasOtherAccess);
  const prefixes = isReadOnly ? [...read, ...write] : write;
  const keys = { path: usual, isReadOnly };
  const quoted = JSON.stringify(usual);
  if (roles.includes('root') || prefixes.some((prefix) => usual.startsWith(prefix))) return { keys };
  if (hasOtherAccess)
    return { keys, note: `User "${user}" has permissions from etcdctl. Check that they cover ${quoted}.` };

  const held = `User "${user}" (${permissionsText(access)})`;
  if (instance && prefixes.some((prefix) => instance.prefix.test(prefix)))
    return { keys, note: `${held} may use only a part of ${quoted}, which ${instance.setting} must match.` };
  const [path, ...others] = new Set(prefixes.flatMap((prefix) => layout.pathWithin(prefix) ?? []));
  if (path !== undefined && others.length === 0) {
    const note = `${held} may not use ${quoted}, so the settings use the path ${JSON.stringify(path)}.`;
    return { keys: { path, isReadOnly }, note };
  }
  const why = path === undefined ? 'no path' : 'more than one path';
  const verb = isReadOnly ? 'read' : 'write';
  return {
    problem: `${held} has ${why} that ${client} can use. Choose a user who may ${verb} the prefix ${quoted}.`,
  };
}
