import { LeaseLostError, messageOf } from '../../../../../contracts/lib/errors.ts';
import { fencingTokenOf, targetOf } from '../../../../engine/nanny-calls.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import { type Handlers, notYet, type StepContext } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import { snapshotPrefix } from '../../../../model/prefixes.ts';
import { type Copy, copiesOf } from '../../../../model/record/consistency.ts';
import { withCopies } from '../../../1-cluster/consistency/changes.ts';

interface CopyDeps {
  readonly cell: Cell;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly nannies: Pick<NannyClient, 'snapshot'>;
}

/** The step that saves each member's data for an operator. */
export function copyHandlers({ cell, ids, nannies }: CopyDeps) {
  /**
   * The first call only chooses the key. Later ones start the upload and follow it.
   * @returns undefined while the upload is running
   */
  async function advance(name: string, { tenant, now }: StepContext): Promise<Copy | undefined> {
    const [copy, at] = [copiesOf(tenant)[name], now.toISOString()];
    // A snapshot whose file name is not a plain backup ID never counts as a backup.
    if (copy === undefined || copy.problem !== undefined)
      return { key: `${snapshotPrefix(tenant)}${ids.ulid()}-${name}-copy.snap`, at };
    const failed = (problem: string): Copy => ({ ...copy, at, problem: problem.slice(0, 200) });
    try {
      const request = { bucket: cell.backupBucket, key: copy.key };
      const progress = await nannies.snapshot(targetOf(tenant, name)!, fencingTokenOf(tenant), request);
      if (progress.state === 'running') return undefined;
      if (progress.state === 'failed') return failed(progress.problem);
      const { sha256, bytes, revision } = progress;
      return { ...copy, saved: { sha256, bytes, revision } };
    } catch (error) {
      if (error instanceof LeaseLostError) throw error;
      return failed(messageOf(error));
    }
  }

  return {
    async 'save-copies'({ members }, context) {
      const results = await Promise.all(members.map((name) => advance(name, context)));
      const news = results.flatMap((copy, index) => (copy ? [[members[index]!, copy] as const] : []));
      if (news.length === 0) return notYet(`the snapshots of ${members.join(', ')} are being uploaded`);
      return {
        ...(!news.some(([, { saved }]) => saved) && { event: 'none' as const }),
        message: news.map(([name, copy]) => describe(name, copy)).join(' '),
        mutate: (stored) => withCopies(stored, Object.fromEntries(news)),
      };
    },
  } satisfies Handlers;
}

function describe(name: string, { key, saved, problem }: Copy): string {
  if (saved) return `Saved the data of ${name} for a comparison: ${key}.`;
  return problem ? `The data of ${name} could not be saved: ${problem}.` : `${name} uploads a snapshot.`;
}
