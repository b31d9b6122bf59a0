import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { exitCauseOf } from '../../../../contracts/wire/released-texts.ts';

/** Why the etcd of a new cluster could not start from its data. */
export interface StartFailureCause {
  /** Equal for two attempts that failed in the same way. It does not depend on the nanny's wording. */
  readonly kind: string;
  /** The nanny's explanation, for people. */
  readonly problem: string;
}

export function startFailureOf(name: string, { state, lastExit }: NannyStatus['etcd']): StartFailureCause {
  if (lastExit === undefined) return { kind: state, problem: state };
  // Without a signal or an exit code, the failure came before etcd ran, as when a snapshot cannot be restored.
  const ending = lastExit.signal ?? (lastExit.code === null ? 'not-run' : 'exited');
  return {
    kind: `${ending}:${exitCauseOf(lastExit)}`,
    problem: lastExit.reason.replaceAll(name, 'the member'),
  };
}
