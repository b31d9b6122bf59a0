// A client believes that it holds a lock for as long as it can keep its lease alive. If a new cluster lacks the write that
// took the lock, a second client can take it too. So whenever a cluster may lack a write that its clients have seen, its
// leases are *reissued*: each gets a new ID, and every holder's next keep-alive fails.

import type { Pin } from '../../../../../contracts/api/restore/pin.ts';

/**
 * Whether a restore serves the clients of the cluster that its backup comes from: in place, in a failover, or for a
 * deleted tenant under its name. Such a restore always reissues the leases, because the old cluster may acknowledge writes
 * after the snapshot has been built. A clone and an imported snapshot have no holders. For a recovery, see `mayLackWrites`.
 */
export const takesOverClients = ({ from, uploaded }: Pick<Pin, 'from' | 'uploaded'>, into: string): boolean =>
  from === into && !uploaded;

export const leasesNotReissued =
  "the worker has not given the leases new IDs. Check that the members' image is of the current release";
