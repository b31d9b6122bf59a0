import { defragmentLimitMs } from '../../../../contracts/etcd/maintenance.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { exitCauseOf } from '../../../../contracts/wire/released-texts.ts';
import { type Observation, taskEnd, taskState } from '../../../engine/observe/observation.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** An etcd that has restarted this often, and again within `crashPauseMs`, is in a crash loop. */
const crashLoopRestarts = 3;
/** Twice the nanny's longest pause between two starts. */
export const crashPauseMs = 60_000;
/** etcd preallocates each WAL file with 64 MB (`SegmentSizeBytes` in server/storage/wal/wal.go). */
const walFileBytes = 64_000_000;

/**
 * Classifies the failure of an etcd whose nanny (the agent beside it) answers. Lacking a quorum is not a failure: etcd
 * then still answers Status (`self`), or its peer port gives the member list (`view`). `silent` means that neither port
 * answers, because etcd hangs or is still loading its database.
 */
export function failureOf({ etcd, self, view, at }: NannyStatus): 'crash-loop' | 'silent' | undefined {
  const exitedLately = Date.parse(at) - Date.parse(etcd.lastExit?.at ?? '') < crashPauseMs;
  if (etcd.restarts >= crashLoopRestarts && exitedLately) return 'crash-loop';
  return self === undefined && view === undefined ? 'silent' : undefined;
}

/** The resource whose shortage keeps a member's etcd from running. */
export function shortageOf(
  member: Member,
  observation: Observation,
  now: Date,
): 'disk' | 'memory' | undefined {
  const nanny = observation.nannies[member.name];
  if (!nanny?.reachable) {
    // "OutOfMemoryError: Container killed due to memory usage" (ECS guide, "Amazon ECS stopped tasks error messages").
    const hasStopped = taskState(member, observation, now) === 'stopped';
    return hasStopped && taskEnd(member, observation).includes('OutOfMemory') ? 'memory' : undefined;
  }
  const { etcd, disk } = nanny.status;
  const failure = failureOf(nanny.status);
  if (failure === undefined) return undefined;
  const cause = exitCauseOf(etcd.lastExit);
  if (cause === 'disk-full' || (disk && disk.freeBytes < walFileBytes)) return 'disk';
  // Nothing but the kernel's OOM killer sends SIGKILL again and again.
  const isKilled = failure === 'crash-loop' && etcd.lastExit?.signal === 'SIGKILL';
  return isKilled || cause === 'no-memory' ? 'memory' : undefined;
}

/**
 * Until when the defragmentation that the control plane has ordered may keep this member from answering. It holds the
 * lock that Status needs (`defrag` in etcd's server/storage/backend/backend.go).
 */
export function busyUntil({ remediation, spec }: TenantRecord, name: string): Date | undefined {
  const busy = remediation?.space?.defragmenting;
  if (busy?.member !== name) return undefined;
  return new Date(Date.parse(busy.since) + defragmentLimitMs(spec.quotaMiB * 2 ** 20));
}
