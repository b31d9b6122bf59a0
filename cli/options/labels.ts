import { readLabels } from '../../contracts/api/values/spec-values.ts';
import type { Labels } from '../../contracts/spec/labels.ts';
import { UsageError } from '../system/errors.ts';
import { parserOf } from './values.ts';

/** Marks the labels that follow `--label none`. */
const afterNone = Symbol('after none');

/** Parses one `--label` and adds it to the labels of earlier occurrences. */
export const label = (text: string, before?: unknown): Labels => ({
  ...(before === 'none' ? { [afterNone]: true } : (before as Labels | undefined)),
  ...parserOf(readLabels)(text),
});

/** Whether `--label` was given, but never as `none`. */
export const addsLabels = (given: Labels | 'none' | undefined): given is Labels =>
  typeof given === 'object' && !(afterNone in given);

/** Parses the arguments of `nanny label`. A null value removes the label. @throws UsageError */
export function parseLabelChanges(words: readonly string[]): Record<string, string | null> {
  const changes = new Map<string, string | null>();
  for (const [key, value] of words.flatMap(changesIn)) {
    if (changes.has(key) && changes.get(key) !== value)
      throw new UsageError(`The label "${key}" has conflicting changes. Specify it once.`);
    changes.set(key, value);
  }
  return Object.fromEntries(changes);
}

function changesIn(word: string): [string, string | null][] {
  // The key is not trimmed, because a stored one may have spaces around it.
  if (/^[^=]+-$/s.test(word)) return [[word.normalize('NFC').slice(0, -1), null]];
  try {
    return Object.entries(readLabels(word));
  } catch {
    throw new UsageError(
      `"${word}" is not a label change. Write key=value to set a label, or key- to remove it.`,
    );
  }
}

export const hasLabels = (labels: Labels = {}, wanted: Labels = {}): boolean =>
  Object.entries(wanted).every(([key, value]) => Object.hasOwn(labels, key) && labels[key] === value);
