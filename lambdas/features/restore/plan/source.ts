import { revisionsBeyond } from '../../../../contracts/etcd/revisions.ts';
import type { Restore } from '../../restore-source/state.ts';

/**
 * The revisions that a cluster loses when this state replaces it: all of them if the state is from a deleted tenant.
 */
export const lostBy = (
  { former, knownRevision }: Pick<Restore, 'former' | 'knownRevision'>,
  state: { readonly revision: number; readonly since: string },
): { revisions: number; since: string } =>
  former?.replaces === undefined
    ? { revisions: revisionsBeyond(state.revision, knownRevision), since: state.since }
    : { revisions: revisionsBeyond(0, knownRevision), since: former.replaces };
