import { minorOf } from '../../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../../contracts/lib/version-order.ts';
import { membersIn } from '../../../model/members.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** Which versions are allowed. */
export interface VersionGate {
  /** Lowest version that every member needs before a minor step up. */
  readonly upgrades: readonly {
    readonly from: string;
    readonly to: string;
    readonly floor: string;
    readonly reason: string;
  }[];
  /** Why no tenant may run this version; undefined if it is allowed. */
  readonly refusal: (version: string) => string | undefined;
}

export type VersionChange =
  | { readonly kind: 'same' | 'patch' | 'minor-up' | 'minor-down' }
  | { readonly kind: 'refused'; readonly reason: string };

/** The first version without the bug etcd#18667, as read in the sources of 3.5.35, 3.6.16 and 3.7.3. */
const withoutEtcd18667 = '3.7.3';

/**
 * Describes the bug in this version that can make members' data differ. etcd#18667: a transaction with a put and a read
 * at a compacted revision is applied by all members except the one that received it.
 */
export const divergenceOf = (version: string): string | undefined =>
  compareVersions(version, withoutEtcd18667) < 0
    ? `etcd#18667, which affects etcd ${version} and is fixed in ${withoutEtcd18667}`
    : undefined;

/** `3.6.16` → `3.6.0`: how etcd's downgrade names its target. */
export const minorZero = (version: string): string => `${minorOf(version)}.0`;

const numbers = (version: string): [number, number] => {
  const [major, minor] = version.split('.').map(Number);
  return [major ?? 0, minor ?? 0];
};

/**
 * Checks the change from the `running` versions to `wanted`. Minor versions must not be skipped. etcd itself does not
 * prevent that: a 3.7 learner joins a 3.5 cluster and then panics (tested with 3.7.1 and 3.5.30).
 */
export function versionChange(running: readonly string[], wanted: string, gate: VersionGate): VersionChange {
  const others = [...new Set(running)].filter((version) => version !== wanted).sort(compareVersions);
  const lowest = others[0];
  const highest = others.at(-1);
  if (lowest === undefined || highest === undefined) return { kind: 'same' };
  const refusal = gate.refusal(wanted);
  if (refusal !== undefined) return refused(`etcd ${wanted} is refused: ${refusal}`);
  const [major, minor] = numbers(wanted);
  for (const version of [lowest, highest]) {
    const [fromMajor, fromMinor] = numbers(version);
    if (fromMajor !== major || Math.abs(fromMinor - minor) > 1) {
      return refused(
        `etcd ${version} → ${wanted} is more than one minor step: go through each minor version in a separate operation`,
      );
    }
  }
  if (numbers(highest)[1] > minor) {
    return numbers(lowest)[1] < minor
      ? refused(`members run both ${lowest} and ${highest}: bring them to the same minor version first`)
      : { kind: 'minor-down' };
  }
  if (numbers(lowest)[1] === minor) return { kind: 'patch' };
  const rule = gate.upgrades.find(({ from, to }) => from === minorOf(lowest) && to === minorOf(wanted));
  if (rule === undefined)
    return refused(`there is no supported upgrade path from ${minorOf(lowest)} to ${minorOf(wanted)}`);
  return compareVersions(lowest, rule.floor) < 0
    ? refused(
        `${lowest} has to be at least ${rule.floor} before ${minorOf(wanted)}: ${rule.reason}. Patch it first.`,
      )
    : { kind: 'minor-up' };
}

const refused = (reason: string): VersionChange => ({ kind: 'refused', reason });

/** The version that the member was launched with or, if that is unknown, the one that it reported. */
export const versionOf = (member: Member): string | undefined =>
  member.made?.version ?? ('seen' in member ? member.seen?.version : undefined);

/**
 * The etcd version for a new member, which is usually that of the spec. If the spec wants a minor version that no voter
 * runs yet, it is the newest version among the voters. Only the function that performs upgrades may take the step to
 * another minor version, not one that replaces a dead member.
 * @param insteadOf a lost voter that the new member replaces, whose version is ignored. If only that voter ran the lower
 * minor version, etcd's cluster version may rise again before the new member joins, and etcd then refuses an older
 * member.
 */
export function versionForNewMember(tenant: TenantRecord, insteadOf?: string): string {
  const { version } = tenant.spec;
  const others = membersIn(tenant, 'voting').filter(({ name }) => name !== insteadOf);
  const running = others.flatMap((member) => versionOf(member) ?? []);
  if (running.length === 0 || running.some((each) => minorOf(each) === minorOf(version))) return version;
  return running.sort(compareVersions).at(-1)!;
}

/** Whether etcd `version` cannot open data that etcd `writer` has written. It can open that of any lower minor version. */
export const isTooNew = (writer: string, version: string): boolean =>
  minorOf(writer) !== minorOf(version) && compareVersions(writer, version) > 0;
