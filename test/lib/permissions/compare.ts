import { type Permission, permissionName } from '../../../local/iam/usage.ts';

/** Permissions that no end-to-end suite uses, and why they are kept. An omitted field matches anything. */
export interface UnusedPermissions {
  readonly roles?: readonly string[];
  readonly sid: string;
  readonly actions?: readonly string[];
  /** Part of the resource as the template writes it. */
  readonly resource?: string;
  readonly reason: string;
}

/** Maps a permission to some of the suites that use it. */
export type UsedPermissions = Readonly<Record<string, readonly string[]>>;

export interface Comparison {
  /** Used, but not (or no longer) granted by the templates. */
  readonly missing: readonly string[];
  /** Granted, never used, and without a recorded reason. */
  readonly unexplained: readonly string[];
  /** Entries with a reason that match no permission, or only permissions that are used. */
  readonly stale: readonly string[];
}

export function comparePermissions(
  given: readonly Permission[],
  used: UsedPermissions,
  explained: readonly UnusedPermissions[],
): Comparison {
  const names = new Set(given.map(permissionName));
  const unused = given.filter((right) => !(permissionName(right) in used));
  const stale = explained.flatMap((entry) => {
    const about = given.filter((right) => covers(entry, right));
    const inUse = about.filter((right) => permissionName(right) in used).map(permissionName);
    if (about.length === 0) return [`${label(entry)}: the templates give no such right`];
    // An entry may match used permissions as long as it also matches an unused one.
    return inUse.length === about.length
      ? [`${label(entry)}: all of it is used, by ${used[inUse[0]!]?.join(', ')}`]
      : [];
  });
  return {
    missing: Object.keys(used).filter((name) => !names.has(name)),
    unexplained: unused
      .filter((right) => !explained.some((entry) => covers(entry, right)))
      .map(permissionName),
    stale,
  };
}

const covers = (entry: UnusedPermissions, right: Permission): boolean =>
  entry.sid === right.sid &&
  (entry.roles?.includes(right.role) ?? true) &&
  (entry.actions?.includes(right.action) ?? true) &&
  (entry.resource === undefined || right.resource.includes(entry.resource));

const label = ({ sid, roles = ['any role'], actions = [] }: UnusedPermissions): string =>
  [sid, ...actions, `of ${roles.join(', ')}`].join(' ');

const advice: Readonly<Record<keyof Comparison, string>> = {
  unexplained:
    'Granted, but not recorded as used. Run one suite that makes the call, with "npm run e2e -- <suite>", and then "npm run iam:used". ' +
    'If no suite can make it, give the reason in test/lib/permissions/unused.ts:',
  missing:
    'Recorded as used, but not granted. "npm run iam:used" names the suites that could use it, and removes it ' +
    'when they have passed without it:',
  stale: 'These reasons are no longer needed. Remove them from test/lib/permissions/unused.ts:',
};

/** One paragraph for each kind of difference, which says what to do about it. */
export const problemsOf = (comparison: Comparison): string[] =>
  (Object.keys(advice) as (keyof Comparison)[])
    .filter((kind) => comparison[kind].length > 0)
    .map((kind) => [advice[kind], ...comparison[kind]].join('\n  '));
