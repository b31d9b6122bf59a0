import { readWhole, type TimeUnit } from './durations.ts';
import { readSize, type SizeUnit } from './sizes.ts';
import {
  isWord,
  readCeiling,
  readCertificates,
  readCompaction,
  readDnsNames,
  readLabels,
  readSizeRange,
  readVersion,
} from './spec-values.ts';
import { UnclearText } from './unclear.ts';
import { readWindow } from './windows.ts';

export interface ReadFields {
  /** The input, with parsed values in place of text. */
  readonly value: unknown;
  readonly problems: readonly { readonly field: string; readonly message: string }[];
  /** How each text was interpreted. */
  readonly readings: readonly { readonly field: string; readonly text: string; readonly value: unknown }[];
}

type Reader = (text: string) => unknown;

/** @param word the text that clears the field */
const clearedBy =
  (word: string, read: Reader): Reader =>
  (text) =>
    isWord(text, word) ? null : read(text);

const readSwitch = (text: string): string => ['on', 'off'].find((word) => isWord(text, word)) ?? text;

/** The fields that take the text of their command-line option. */
const readers = new Map<string, Reader>([
  ['version', readVersion],
  ['auth', readSwitch],
  ['autoCompaction', readCompaction],
  ['dnsNames', readDnsNames],
  ['clientCas', readCertificates],
  ['maintenanceWindow', clearedBy('none', readWindow)],
  ['autoscale', clearedBy('off', readSizeRange)],
  ['autoQuotaMiB', clearedBy('on', readCeiling)],
  ['labels', clearedBy('none', readLabels)],
  // A restore point.
  ['to', (text) => (isWord(text, 'latest') ? 'newest' : text)],
]);

/** The fields that take "on" or "off". */
const switches = ['auth', 'autoCompaction', 'autoscale', 'autoQuotaMiB'];

/** Anything but one word stays as it is, such as a token of the CDK. */
const inLowerCase = (text: string): string =>
  /^\s*[a-z0-9]+\s*$/i.test(text) ? text.trim().toLowerCase() : text;

const asNumber = (text: string): unknown => (/^\s*\d{1,15}\s*$/.test(text) ? Number(text) : text);

function asBoolean(text: string): unknown {
  const word = readSwitch(text);
  return word === 'on' || word === 'off' ? word === 'on' : text;
}

/** Fields that keep their documented type, but are understood in another letter case or in quotes. */
const spellings = new Map<string, Reader>([
  ...['size', 'volume', 'grpc', 'recovery', 'mode', 'min', 'max', 'largestSize'].map(
    (name) => [name, inLowerCase] as const,
  ),
  ...['members', 'maxTxnOps', 'monthlyBackups', 'retentionRevisions'].map(
    (name) => [name, asNumber] as const,
  ),
  ['deletionProtection', asBoolean],
]);

/** Whether a field of this name may be given as text, whatever its type. */
export const takesText = (name: string): boolean => readerOf(name) !== undefined;

/**
 * Text instead of a number in every field whose name ends with its unit: `"storageGiB": "10 GB"`, `"intervalMinutes": "1h"`. The
 * fields of `readers` may be one text as a whole. In a map of labels, only the accents are normalized.
 */
export function readFields(raw: unknown, path = ''): ReadFields {
  if (typeof raw !== 'object' || raw === null || Object.getPrototypeOf(raw) !== Object.prototype) {
    return { value: raw, problems: [], readings: [] };
  }
  const fields = Object.entries(raw).map(([name, value]) => {
    if ((name === 'labels' && typeof value !== 'string') || name === 'labelChanges')
      return [name, { value: composed(value), problems: [], readings: [] }] as const;
    if (name === 'days' && Array.isArray(value)) {
      const days = value.map((day) => (typeof day === 'string' ? inLowerCase(day) : day));
      return [name, { value: days, problems: [], readings: [] }] as const;
    }
    const field = path === '' ? name : `${path}.${name}`;
    // YAML reads a number of revisions as a number, and YAML 1.1 reads "on" and "off" as booleans.
    const isText =
      typeof value === 'string' ||
      (name === 'autoCompaction' && typeof value === 'number') ||
      (typeof value === 'boolean' && switches.includes(name));
    return [name, isText ? readField(field, name, String(value)) : readFields(value, field)] as const;
  });
  return {
    value: Object.fromEntries(fields.map(([name, { value }]) => [name, value])),
    problems: fields.flatMap(([, { problems }]) => problems),
    readings: fields.flatMap(([, { readings }]) => readings),
  };
}

/** Some keyboards and file systems write "é" as "e" and a combining accent, which AWS does not allow in tags. */
function composed(labels: unknown): unknown {
  if (typeof labels === 'string') return labels.normalize('NFC');
  if (typeof labels !== 'object' || labels === null || Array.isArray(labels)) return labels;
  return Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [
      composed(key),
      typeof value === 'string' ? composed(value) : value,
    ]),
  );
}

function readField(field: string, name: string, text: string): ReadFields {
  const reader = readerOf(name) ?? spellings.get(name);
  if (reader === undefined) return { value: text, problems: [], readings: [] };
  try {
    const value = reader(text);
    return { value, problems: [], readings: value === text ? [] : [{ field, text, value }] };
  } catch (error) {
    if (!(error instanceof UnclearText)) throw error;
    return { value: undefined, problems: [{ field, message: error.message }], readings: [] };
  }
}

function readerOf(name: string): Reader | undefined {
  if (readers.has(name)) return readers.get(name);
  const [, size, time] =
    /(?:(KiB|MiB|GiB)|(Seconds|Minutes|Hours|Days))$/.exec(name === 'minutes' ? 'Minutes' : name) ?? [];
  if (size !== undefined) return (text) => readSize(text, size as SizeUnit);
  if (time === undefined) return undefined;
  // The name of the field gives a bare number its unit.
  return (text) => (/^\d+$/.test(text.trim()) ? Number(text) : readWhole(text, time as TimeUnit));
}
