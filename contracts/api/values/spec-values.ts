/** The spec's values as users type them. Options, files, the API and the construct all read them here. */
import { readDuration } from './durations.ts';
import { readSize } from './sizes.ts';
import { tidy, UnclearText } from './unclear.ts';

/** YAML 1.1 reads "on" and "off" as Booleans, so tools that rewrite a file exchange these words. */
const synonyms: Readonly<Record<string, readonly string[]>> = { on: ['true', 'yes'], off: ['false', 'no'] };

export const isWord = (text: string, word: string): boolean =>
  [word, ...(synonyms[word] ?? [])].includes(text.trim().toLowerCase());

/** `off`, `60m` (history of an hour), `1000` (revisions). @throws UnclearText */
export function readCompaction(text: string) {
  const typed = tidy(text);
  if (isWord(typed, 'off')) return { mode: 'off' } as const;
  if (/^\d+$/.test(typed)) return { mode: 'revision', retentionRevisions: Number(typed) } as const;
  if (/^(\d|PT?\d)/i.test(typed))
    return { mode: 'periodic', retentionMinutes: Math.round(readDuration(typed) / 60) } as const;
  throw new UnclearText('must be off, a time such as 60m, or a number of revisions such as 10000');
}

/** `small..large` → the bounds of autoscale. @throws UnclearText */
export function readSizeRange(text: string) {
  const [, min, max] = /^([a-z0-9]+) ?\.\. ?([a-z0-9]+)$/.exec(tidy(text).toLowerCase()) ?? [];
  if (!min || !max) throw new UnclearText('must be two size classes, such as small..large, or off');
  return { min, max };
}

/** MiB, with 0 for `off`. @throws UnclearText */
export const readCeiling = (text: string): number => (isWord(text, 'off') ? 0 : readSize(text, 'MiB'));

/** DNS names, separated by commas or spaces, or `none`. Case and a final dot do not matter. */
export const readDnsNames = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[\s,]+/)
    .map((name) => name.replace(/\.$/, ''))
    .filter((name) => name !== '' && name !== 'none');

/** One or more certificates in PEM, or `none`. */
export const readCertificates = (text: string): string[] =>
  isWord(text, 'none') ? [] : text.split(/(?=-----BEGIN)(?<=-----END CERTIFICATE-----\s*)/);

/** `team=payments, tier=gold`. No label contains a comma. @throws UnclearText */
export function readLabels(text: string): Record<string, string> {
  const labels = new Map<string, string>();
  for (const label of text.normalize('NFC').trim().replace(/,$/, '').split(',')) {
    const at = label.indexOf('=');
    const [key, value] = [label.slice(0, at).trim(), label.slice(at + 1).trim()];
    if (at < 0 || key === '') throw new UnclearText('must be a key and a value, such as team=payments');
    if ((labels.get(key) ?? value) !== value) throw new UnclearText(`gives "${key}" two values`);
    labels.set(key, value);
  }
  return Object.fromEntries(labels);
}

/** etcd's own releases are named like `v3.6.18`. */
export const readVersion = (text: string): string => text.trim().replace(/^v(?=\d)/i, '');
