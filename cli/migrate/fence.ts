import { fenceOf } from '../../contracts/api/migration/fence.ts';
import { alarmActions, alarmTypes } from '../../contracts/etcd/alarms.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { alarmsOf } from '../../node-image/src/etcd/alarms.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import { describeBytes } from '../output/format.ts';
import { grpcOverheadBytes, type SourceFacts } from './check.ts';
import { takeRisk } from './risks.ts';
import type { Migrating, Run } from './run.ts';
import { refusal, type Source } from './source.ts';
import { type SourceMember, unlessOfEtcd } from './source-member.ts';

/*
 * Under the alarm CORRUPT etcd refuses puts, deletions, compactions, and grants and revocations of leases, so its revision
 * stands still (`applierV3Corrupt`). Reads, watches and renewals of leases continue.
 */

/**
 * Before 3.6, each alarm that is raised or cleared replaces the whole applier (`applierV3backend.Alarm` in 3.5's
 * server/etcdserver/apply.go). So a change of NOSPACE ends the fence, and the fence ends the check of permissions.
 */
const hasOneApplier = (version: string): boolean => compareVersions(version, '3.6.0') < 0;

/** What each put of a request adds to its cost (`kvOverhead` in quota.go). */
const putBytes = 256;

/** The database does not grow under the fence, but a request that would not fit raises NOSPACE (`quotaAlarmer.check`). */
export async function whyFenceCannotHold(
  { version, reached }: Source,
  facts: SourceFacts,
): Promise<string | undefined> {
  if (!hasOneApplier(version)) return undefined;
  const needed = facts.maxRequestKiB * 1024 + grpcOverheadBytes + facts.maxTxnOps * putBytes;
  const start = `In etcd ${version}, a change of the alarm NOSPACE ends the fence`;
  const advice = 'Compact and defragment the source or raise its --quota-backend-bytes';
  const otherwise = 'Or stop it after "prepare", and cut over with --from-snapshot.';
  for (const { member } of reached) {
    const status = await member.status();
    if (alarmsOf(status.errors).some(({ alarm }) => alarm === 'NOSPACE'))
      return `${start}, and the source has that alarm. ${advice}, and disarm the alarm. ${otherwise}`;
    const quota = await member.quotaBytes(status);
    if (quota !== undefined && status.dbSize + needed >= quota)
      return `${start}, and one request could raise it: ${member.url} is less than ${describeBytes(needed)} below its quota. ${advice}. ${otherwise}`;
  }
  return undefined;
}

export function fenceWarnings({ version, quotaBytes, hasAuth }: SourceFacts): string[] {
  if (!hasOneApplier(version)) return [];
  const quota =
    "The source's quota is unknown, because its /metrics cannot be read. Check the tenant's --quota, and that the source is well below its own: the alarm NOSPACE would end the fence.";
  const permissions = `Under the fence, etcd ${version} lets any user change users, roles and permissions. Such a change fails the cutover, but stays on the source. Keep the time until you stop it short.`;
  return [...(quotaBytes === undefined ? [quota] : []), ...(hasAuth ? [permissions] : [])];
}

/** @throws CliError unless a fence would hold, and could be proven on every voter */
export async function requireFenceable(run: Run, source: Source, facts: SourceFacts): Promise<void> {
  const problem = await whyFenceCannotHold(source, facts);
  if (problem !== undefined) throw refusal(problem);
  const unreached = source.unreached();
  if (unreached.length === 0) return;
  takeRisk(
    run,
    'unreached-members',
    `The fence cannot be proven on these members, which do not answer: ${unreached.join(', ')}.`,
    'Pass a URL for each member in --endpoints, and remove dead members with "etcdctl member remove".',
  );
}

const setAlarm = (member: SourceMember, action: 'activate' | 'deactivate', memberId: string) =>
  member.call('alarm', { action: alarmActions[action], memberId, alarm: alarmTypes.CORRUPT });

/** @throws EtcdError */
export const raiseFence = (source: Source, fence: string) => setAlarm(source.main, 'activate', fence);

/** Whether a call that failed with this error may still take effect. */
export const mayStillApply = (error: unknown): boolean =>
  !(error instanceof EtcdError) || (error.retryable && !error.message.includes('ECONNREFUSED'));

/** Sends a write that changes nothing to every voter. @returns their URLs or names, by the answer */
export async function probeVoters({ options }: Run, source: Source) {
  const answers = await Promise.all(
    source.reached
      .map(async ({ member, status }) => {
        const refuses = await member.refusesWrites();
        // A load balancer may have chosen another member since, and the source may have gained one.
        const { header, members } = await member.call('memberList', {});
        return header?.memberId === status.etcdId ? { refuses, members } : undefined;
      })
      .map((answer) => answer.catch(unlessOfEtcd)),
  );
  const urls = (refuses: boolean | undefined) =>
    source.reached.flatMap(({ member }, index) => (answers[index]?.refuses === refuses ? member.url : []));
  const unreached = options.acceptRisk?.includes('unreached-members')
    ? []
    : source.unreached(answers.find(Boolean)?.members);
  return { refusing: urls(true), accepting: urls(false), silent: [...urls(undefined), ...unreached] };
}

/** Undefined if every voter has refused a write, and this attempt's alarm is the reason. */
export async function whyNotFenced(run: Run, source: Source, fence: string): Promise<string | undefined> {
  const { accepting, silent } = await probeVoters(run, source);
  if (silent.length > 0) return `it is unknown whether the fence holds on ${silent.join(', ')}`;
  if ((await source.alarms()).every(({ memberId }) => memberId !== fence))
    return 'the fence was lifted by something else, such as "etcdctl alarm disarm"';
  return accepting.length > 0
    ? `the fence is listed, but writes are accepted at ${accepting.join(', ')}`
    : undefined;
}

/** The fences of the tenant's attempts so far. One of an earlier attempt may have arrived after its rollback. */
export const fencesOf = ({ id, migration }: Migrating): string[] =>
  Array.from({ length: migration.attempt?.number ?? 0 }, (_, index) => fenceOf(id, index + 1));

/**
 * Lifts these fences through any member.
 * @param before runs on that member first
 * @returns those that were raised, and whether that member accepts a write afterwards
 * @throws EtcdError
 */
export async function liftFences(
  source: Source,
  fences: readonly string[],
  before?: (member: SourceMember) => Promise<void>,
): Promise<{ lifted: Set<string>; acceptsWrites: boolean }> {
  const lifted = new Set<string>();
  let problem: unknown;
  for (const { member } of [...source.reached, ...source.reached]) {
    try {
      const raised = (await source.alarms(member)).filter(({ memberId }) => fences.includes(memberId));
      await before?.(member);
      for (const { memberId } of raised) {
        lifted.add(memberId);
        await setAlarm(member, 'deactivate', memberId);
      }
      return { lifted, acceptsWrites: !(await member.refusesWrites()) };
    } catch (error) {
      problem = unlessOfEtcd(error) ?? error;
    }
  }
  throw problem;
}
