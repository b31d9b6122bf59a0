import type { Lost } from '../../../../../contracts/api/restore/behind.ts';
import { revisionsBeyond } from '../../../../../contracts/etcd/revisions.ts';
import type { Restore } from '../../../../model/record/restore-source.ts';

/**
 * The revisions that a cluster loses when a restore in place replaces it with this state. Usually these are the ones
 * after the state. If the state is from a deleted tenant of the same name (`former`), the cluster loses everything since
 * its own tenant was created (`former.replaces`).
 */
export const lostBy = (
  { former, knownRevision, living }: Pick<Restore, 'former' | 'knownRevision' | 'living'>,
  state: { readonly revision: number; readonly since: string },
): Lost =>
  former?.replaces === undefined
    ? { ...revisionsBeyond(state.revision, knownRevision, living?.origin), since: state.since }
    : { ...revisionsBeyond(0, knownRevision), since: former.replaces };
