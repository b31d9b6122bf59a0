import type { CompareDocument, Variant } from '../data/member-copies.ts';
import { describeBytes, plural } from '../output/format.ts';
import type { Line } from './context.ts';
import { moreLines, section, valueDiffLines } from './show-data.ts';

export function compareLines({
  tenantId,
  revision,
  copies,
  differing,
  differences,
  files,
}: CompareDocument): Line[] {
  const summary =
    differing === 0
      ? `The members of "${tenantId}" that were saved have the same keys and values at revision ${revision}.`
      : `The members of "${tenantId}" differ in ${plural(differing, 'key')} at revision ${revision}.`;
  return [
    summary,
    ...copies.map(({ members, keys }) => `  ${members.join(', ')}: ${plural(keys, 'key')}`),
    ...differences.flatMap(({ key, variants }) => section([key, ...variants.flatMap(variantLines)])),
    ...section(moreLines(differing - differences.length)),
    ...section(files.map((file) => `Saved ${file}`)),
    '',
    `To keep the data of a member: nanny trust ${tenantId} <member>`,
  ];
}

function variantLines({ members, revision, bytes, diff }: Variant): Line[] {
  const state = revision === null ? 'absent' : `revision ${revision}, ${describeBytes(bytes!)}`;
  return [`  ${members.join(', ')}: ${state}`, ...(diff ? valueDiffLines(diff) : [])];
}
