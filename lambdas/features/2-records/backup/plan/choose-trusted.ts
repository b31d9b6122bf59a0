import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import { choiceOf, incarnationsOf, preferredSnapshots, replayFrom } from './choice.ts';

/** The newest state up to a revision that can be restored without a suspect snapshot or delta. */
export function newestTrusted(
  all: Catalogue,
  upTo: number,
): { readonly revision: number; readonly coveredUntil: string } | undefined {
  const catalogue = catalogueFrom(all, all.reach ?? all.first ?? 1);
  const full = incarnationsOf(catalogue)
    .flatMap((incarnation) => preferredSnapshots(catalogue, incarnation))
    .find(({ revision, doubted }) => revision <= upTo && doubted === undefined);
  if (full === undefined) return undefined;

  // The replay ends where the deltas do, or where suspect ones begin. The snapshot alone is the last resort.
  const lastRevision = Math.min(upTo, replayFrom(catalogue, full, { revision: upTo }).chain.last);
  const beforeSuspectDeltas = catalogue.backups
    .flatMap(({ doubtedChanges = [] }) => doubtedChanges.map(({ after }) => after))
    .filter((revision) => revision > full.revision && revision < lastRevision);
  for (const revision of [lastRevision, ...beforeSuspectDeltas, full.revision].sort((a, b) => b - a)) {
    const { doubt, coveredUntil } = choiceOf(catalogue, replayFrom(catalogue, full, { revision }), {
      revision,
    });
    if (doubt === undefined) return { revision, coveredUntil };
  }
  return undefined;
}
