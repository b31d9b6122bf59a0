import { describeFingerprint, differenceOf } from '../../../../contracts/api/migration/fingerprint.ts';
import { messageOf, StillRunningError } from '../../../../contracts/lib/errors.ts';
import { withoutBackoff } from '../../../engine/backoff.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { Descriptors } from '../../../engine/ports/buckets.ts';
import type { Ids } from '../../../engine/ports/clock.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import type { Handlers, Outcome } from '../../../engine/step-handler.ts';
import { leaving, membersIn, membersOf, withMembers } from '../../../model/members.ts';
import { isCommitted, withAttempt, withMigration } from '../../../model/record/migration.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withClusterDisksKept } from '../../1-cluster/disks/changes.ts';
import { withoutWorker } from '../../1-cluster/worker/changes.ts';
import { withoutBackupWork } from '../../2-records/backup/changes.ts';
import { requireUnformed } from '../handover/steps/claim-incarnation.ts';

export interface MigrationDeps {
  readonly nannies: Pick<NannyClient, 'hashKv'>;
  readonly descriptors: Pick<Descriptors, 'get'>;
  readonly ids: Pick<Ids, 'clusterToken'>;
  readonly clock: { now(): Date };
}

/**
 * The steps that verify or discard the copy of a migration. The new members have started from a snapshot of another
 * etcd (the source), and each has to show the revision, hash, leases and users that the source had.
 */
export function migrationHandlers(deps: MigrationDeps) {
  return {
    async 'verify-copy'({ incarnation, members }, { tenant, observation }) {
      const results = await Promise.allSettled(
        members.map((name) => differenceOfMember(deps, tenant, observation, name)),
      );
      const problem = results.find((each) => each.status === 'fulfilled' && each.value !== undefined);
      if (problem?.status === 'fulfilled') {
        // The source stays fenced after a commit, so only an operator can decide how to go on.
        if (isCommitted(tenant)) throw new Error(`The copy differs from the source: ${problem.value}`);
        return failure(tenant, `the copy differs from the source: ${problem.value}`);
      }
      // No member differs. If one could not be asked or is still hashing, the step is repeated.
      const error = results.find((each) => each.status === 'rejected')?.reason;
      if (error !== undefined) {
        const notYet =
          error instanceof StillRunningError ? 'the members are hashing their data' : messageOf(error);
        return { message: notYet, notYet };
      }
      const { expected } = tenant.migration!.attempt!;
      const hadNoAuth = members.every((name) => statusOf(name, tenant, observation)?.isAuthEnabled === false);
      return {
        message: `Verified: ${members.join(', ')} ${members.length === 1 ? 'has' : 'have'} the source's ${describeFingerprint(expected!)}.`,
        mutate: (stored) =>
          asVerified(hadNoAuth ? withAttempt(stored, { hadNoAuth }) : stored, incarnation, deps.clock.now()),
      };
    },

    'fail-attempt': async ({ problem }, { tenant }) => failure(tenant, problem),

    async 'discard-members'({ incarnation, reason }, { tenant: known, now }) {
      // The tenant's record may have been restored to an earlier time. The bucket must not show a cluster that has
      // served.
      await requireUnformed(deps.descriptors, known);
      const token = deps.ids.clusterToken();
      return {
        event: 'decided',
        message: `The members of incarnation ${incarnation} are discarded: ${reason}.`,
        mutate: (tenant) => {
          const members = membersOf(tenant).map((member) => leaving(member, reason, now.toISOString()));
          return withoutBackoff({
            ...withMembers(tenant, members),
            incarnation: { state: 'gathering', number: incarnation + 1, token },
          });
        },
      };
    },
  } satisfies Handlers;
}

/** The last step of a tenant that has moved to another cell or deployment, after its tasks have stopped. */
export const departureHandlers = () =>
  ({
    'end-move': async (_step, { now }) => ({
      event: 'decided',
      message: "All members have stopped. The tenant's backups are kept until it is deleted.",
      mutate: (tenant) => ({
        ...withoutBackoff(withoutBackupWork(withoutWorker(withClusterDisksKept(tenant, now)))),
        members: {},
        departure: { ...tenant.departure!, state: 'stopped' },
      }),
    }),
  }) satisfies Handlers;

async function differenceOfMember(
  { nannies }: MigrationDeps,
  tenant: TenantRecord,
  observation: Observation,
  name: string,
): Promise<string | undefined> {
  const expected = tenant.migration!.attempt!.expected!;
  const { revision } = statusOf(name, tenant, observation)!.self!;
  if (revision !== expected.revision) return `${name} ${differenceOf({ ...expected, revision }, expected)}`;
  const { ip } = membersIn(tenant, 'joined').find((member) => member.name === name)!;
  const answer = await nannies.hashKv({ tenant, ip }, revision, { withLeasesAndAuth: true });
  const { hash, leases, authRevision } = answer;
  if (leases === undefined || authRevision === undefined) return `${name} does not report its leases`;
  // etcd reports -1 before the first compaction.
  const compactRevision = Math.max(0, answer.compactRevision);
  const difference = differenceOf({ revision, hash, compactRevision, leases, authRevision }, expected);
  return difference && `${name} ${difference}`;
}

function asVerified(tenant: TenantRecord, incarnation: number, now: Date): TenantRecord {
  const { kind, state, startedAt, expected } = tenant.migration!.attempt!;
  const at = now.toISOString();
  const next = withAttempt(tenant, {
    verified: { at, incarnation },
    // Members that replace lost ones are verified after the commit, which must stay in place.
    state: state === 'committed' ? state : 'verified',
  });
  const seconds = (now.getTime() - Date.parse(startedAt)) / 1_000;
  return kind === 'rehearsal'
    ? withMigration(next, { rehearsal: { at, revision: expected!.revision, seconds } })
    : next;
}

const failure = (tenant: TenantRecord, problem: string): Outcome => ({
  event: 'decided',
  message: `The ${tenant.migration!.attempt!.kind} has failed: ${problem}.`,
  mutate: (stored) => withAttempt(stored, { state: 'failed', problem }),
});
