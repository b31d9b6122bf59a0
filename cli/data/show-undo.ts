import { shellWord } from '../../lambdas/features/connection/shell-word.ts';
import { type UndoRequest, undoWords } from '../../lambdas/text/data/command-words.ts';
import type { Skipped, UndoPreview, UndoResult } from '../../lambdas/text/data/documents.ts';
import { hasSucceeded, keysIn, skipTexts, verificationText } from '../../lambdas/text/data/undo-texts.ts';
import { plural, table } from '../format.ts';
import { moreLines, noteLines, section, stateText, warningLines } from './show.ts';

export { hasSucceeded, keysIn };

const skippedLines = (skipped: readonly Skipped[]): string[] =>
  skipped.flatMap(({ reason, count, keys, details }) =>
    section([
      `${plural(count, 'key')} ${skipTexts[reason]}${reason === 'created-since' ? ' (--delete-created deletes them)' : ''}:`,
      ...keys.flatMap((key, n) => keyLines(key, details?.[n])),
      ...moreLines(count - keys.length).map((line) => `  ${line}`),
    ]),
  );

const keyLines = (key: string, detail: string | null | undefined): string[] => [
  `  ${key}`,
  ...(detail ? [`    ${detail}`] : []),
];

const noticeLines = ({ items, more }: UndoPreview['notices']): string[] =>
  items.length === 0
    ? []
    : section([
        'Check these before you confirm:',
        ...items.flatMap(({ key, message }) => keyLines(key, message)),
        ...moreLines(more),
      ]);

export function previewLines(preview: UndoPreview, now: Date): string[] {
  const { to, asOf, counts, writes, skipped } = preview;
  const rows = writes.items.map(({ action, key }) => [action, key]);
  return [
    `From ${stateText(asOf, now)} back to ${stateText(to, now)}: ` +
      `${plural(counts.recreate, 'key')} to recreate, ${counts.revert} to revert, ${counts.delete} to delete.`,
    ...section(rows.length === 0 ? [] : [...table(['ACTION', 'KEY'], rows), ...moreLines(writes.more)]),
    ...skippedLines(skipped),
    ...noticeLines(preview.notices),
    ...noteLines(preview, now),
  ];
}

export const commandFor = (tenantId: string, request: UndoRequest): string =>
  [
    'nanny',
    ...undoWords(tenantId, request).map((word) =>
      /^revision \d+$/.test(word) ? `"${word}"` : shellWord(word),
    ),
  ].join(' ');

export function resultLines(
  result: UndoResult,
  request: Omit<UndoRequest, 'to'>,
  previewWarnings: number,
): string[] {
  const { tenantId, to, asOf, counts, done, problem, conflicts, warnings } = result;
  if (keysIn(result) === 0) return ['There is nothing to put back.'];
  const reverse = commandFor(tenantId, { ...request, to: asOf.revision, deleteCreated: counts.recreate > 0 });
  return [
    `Put back ${done} of ${plural(keysIn(result), 'key')}.`,
    ...[verificationText(result)].filter((line) => line !== undefined),
    ...(problem === null
      ? []
      : [problem, `To continue: ${commandFor(tenantId, { ...request, to: to.revision })}`]),
    ...(done === 0 ? [] : [`To reverse this undo: ${reverse}`]),
    ...skippedLines(conflicts),
    ...warningLines(warnings.slice(previewWarnings)),
  ];
}
