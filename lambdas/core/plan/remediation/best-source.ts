import type { LogPosition } from '../../../../contracts/etcd/raft-log.ts';
import type { Recovery } from '../../model/remediation.ts';
import type { Pin } from '../../model/restore.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import type { Observation } from '../../observe/observation.ts';
import { isComplete } from './coverage.ts';
import { bestDisk } from './kept-disks.ts';
import { survivorOf, type Witness } from './survivor.ts';

export type BestSource =
  /** A disk that has not been examined may hold more than `beyond`. */
  | { readonly kind: 'open'; readonly beyond: LogPosition | undefined }
  | { readonly kind: 'survivor'; readonly survivor: Witness }
  | { readonly kind: 'disk'; readonly member: string }
  | { readonly kind: 'backup'; readonly pin: Pin }
  | { readonly kind: 'none' };

/** Compares the candidates of a recovery, as far as they are known (S6). */
export function bestSourceOf(tenant: TenantRecord, observation: Observation, recovery: Recovery): BestSource {
  const { disks = [], pin, seed } = recovery;
  const survivor = survivorOf(tenant, observation);
  // Workers report a disk as usable only if it is ahead of the survivor.
  const disk = bestDisk(disks);
  const log = disk === undefined ? survivor?.log : disk.found.log;
  const best: BestSource =
    disk !== undefined
      ? { kind: 'disk', member: disk.member }
      : survivor !== undefined
        ? { kind: 'survivor', survivor }
        : { kind: 'none' };
  // A disk that the record does not know may be of a later incarnation, whose log cannot be compared with this one's.
  const isUnknownOpen = disks.some(({ member, found }) => found === undefined && !(member in tenant.members));
  if (survivor === undefined && isUnknownOpen) return { kind: 'open', beyond: undefined };
  if (log !== undefined && isComplete(tenant, observation, log, disks)) return best;
  // Once the survivor's etcd is stopped permanently, or a disk is chosen, the examination is over.
  if (seed === undefined && disks.some(({ found }) => found === undefined))
    return { kind: 'open', beyond: log };
  if (pin === undefined) return best;
  if (disk !== undefined) {
    // Entries that were never committed may differ from what the deltas continue. The backup has no such entries.
    const needed = pin.expectedRevision + Number(disk.found.mixed === true);
    return disk.found.revision >= needed ? best : { kind: 'backup', pin };
  }
  // A survivor's revision is known only after it has applied the end of its log.
  const revision = survivor?.isWhole ? seed?.revision : (survivor?.self?.revision ?? 0);
  return revision === undefined || revision >= pin.expectedRevision ? best : { kind: 'backup', pin };
}
