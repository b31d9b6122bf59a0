/** How the suites that have passed change the record of used permissions. */
import type { UsedPermissions } from './compare.ts';

/** The record names at most this many suites for each permission. */
const maxRecorded = 3;
/** These make a wide range of calls. They stand in for the suites that the record may have omitted. */
const broadSuites = ['iam', 'journey'];

/** A suite that has passed. */
export interface Pass {
  readonly suite: string;
  /** Whether it ran all of its cases. */
  readonly isComplete: boolean;
  /** The names of the permissions that its calls needed. */
  readonly permissions: readonly string[];
}

/** The suites that must pass without a permission before it leaves the record. */
export function couldUse(recorded: readonly string[], allSuites: readonly string[]): string[] {
  const existing = recorded.filter((suite) => allSuites.includes(suite));
  const namesAll = recorded.length < maxRecorded && existing.length === recorded.length;
  return namesAll ? existing : [...new Set([...existing, ...broadSuites])];
}

/**
 * Adds each pass to the permissions that it used. An entry keeps its earlier suites until all that could use the
 * permission have passed with all of their cases. It is removed if no suite remains.
 * @param passes in the order in which the record should prefer them
 */
export function updated(
  before: UsedPermissions,
  passes: readonly Pass[],
  allSuites: readonly string[],
): UsedPermissions {
  const hasPassedInFull = (name: string) =>
    passes.some(({ suite, isComplete }) => suite === name && isComplete);
  const names = new Set([...Object.keys(before), ...passes.flatMap(({ permissions }) => permissions)]);
  const entries = [...names].sort().flatMap((name) => {
    const recorded = before[name] ?? [];
    const kept = couldUse(recorded, allSuites).every(hasPassedInFull) ? [] : recorded;
    const users = passes.filter(({ permissions }) => permissions.includes(name)).map(({ suite }) => suite);
    const suites = [...new Set([...kept, ...users])].slice(0, maxRecorded);
    return suites.length > 0 ? [[name, suites.sort()] as const] : [];
  });
  return Object.fromEntries(entries);
}
