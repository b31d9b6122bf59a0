import { InvalidArgumentError, Option } from 'commander';
import { describeDuration, readDuration, readWhole } from '../../contracts/api/values/durations.ts';
import { readSize, type SizeUnit } from '../../contracts/api/values/sizes.ts';
import {
  isWord,
  readCeiling,
  readCompaction,
  readDnsNames,
  readSizeRange,
} from '../../contracts/api/values/spec-values.ts';
import { UnclearText } from '../../contracts/api/values/unclear.ts';
import { describeWindow, readWindow } from '../../contracts/api/values/windows.ts';
import { UsageError } from '../system/errors.ts';

/** Parsers of option values. They check only the form; the API checks the limits. */
export function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a whole number.');
  return Number(text);
}

/**
 * A parser that can describe how it interpreted its input. `explain` returns undefined if the text needs no
 * explanation.
 */
export interface ExplainingParser<T> {
  (text: string): T;
  readonly explain: (text: string, value: T) => string | undefined;
}

export const parserOf =
  <T>(read: (text: string) => T) =>
  (text: string): T => {
    try {
      return read(text);
    } catch (error) {
      if (error instanceof UnclearText) throw new InvalidArgumentError(`It ${error.message}.`);
      throw error;
    }
  };

/** @param plain texts that need no explanation */
const explainingParser = <T>(
  read: (text: string) => T,
  explain: (value: T) => string,
  plain: RegExp,
): ExplainingParser<T> =>
  Object.assign(parserOf(read), {
    explain: (text: string, value: T) => (plain.test(text) ? undefined : explain(value)),
  });

const plainDuration = /^\d{1,9}[smhdwy]$/;
const plainSize = /^\d{1,6}(?:[KMG](?:iB?)?)?$/;
const size = (unit: SizeUnit) =>
  explainingParser(
    (text) => readSize(text, unit),
    (value) => `${value} ${unit}`,
    plainSize,
  );

/** Seconds. */
export const duration = explainingParser(readDuration, describeDuration, plainDuration);

/** An option that takes a duration. Help shows the default as a user would type it. */
export const durationOption = (
  flags: string,
  description: string,
  defaultText: string,
  parse = duration,
): Option => new Option(flags, description).argParser(parse).default(duration(defaultText), defaultText);

/** A duration, or a number of seconds as in timeout(1). */
export const timeout = explainingParser(
  (text) => (/^\d{1,9}$/.test(text.trim()) ? Number(text) : readDuration(text)),
  describeDuration,
  plainDuration,
);

export const minutes = explainingParser(
  (text) => readWhole(text, 'Minutes'),
  (value) => describeDuration(value * 60),
  plainDuration,
);
export const hours = explainingParser(
  (text) => readWhole(text, 'Hours'),
  (value) => describeDuration(value * 3_600),
  plainDuration,
);
export const gibibytes = size('GiB');
export const mebibytes = size('MiB');
export const kibibytes = size('KiB');

export const ceiling = explainingParser(
  readCeiling,
  (value) => (value === 0 ? 'off' : `${value} MiB`),
  new RegExp(`^off$|${plainSize.source}`),
);
export const autoCompaction = parserOf(readCompaction);
export const sizeRange = parserOf(readSizeRange);

export function port(text: string): number {
  const number = wholeNumber(text);
  if (number < 1 || number > 65_535) throw new InvalidArgumentError('It must be a port from 1 to 65535.');
  return number;
}

/** Days, UTC time and length of a maintenance window. It is always explained. */
export const window = explainingParser(readWindow, describeWindow, /^$/);

/** The option may be repeated. */
export const dnsNames = (text: string, before?: unknown): string[] => [
  ...new Set([...(Array.isArray(before) ? before : []), ...readDnsNames(text)]),
];

/** The option may be repeated. `none` gives an empty list. */
export const fileNames = (text: string, before?: unknown): string[] => [
  ...(Array.isArray(before) ? before : []),
  ...(isWord(text, 'none') ? [] : [text]),
];

/** The parser of an option that can be given several times. */
export const collect = (one: string, before: readonly string[] = []): string[] => [...before, one];

/** Reads the values of `-c key=value`. @throws UsageError */
export const settingsOf = (settings: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    settings.map((setting) => {
      const [, key, value] = /^([^=]+)=(.*)$/s.exec(setting) ?? [];
      if (key === undefined || value === undefined)
        throw new UsageError(`"${setting}" is not a setting: write -c key=value, as for cdk deploy.`);
      return [key, value];
    }),
  );

/** A bucket's name, URL or ARN. */
export const bucketOption = (text: string): string =>
  text.trim().replace(/^(s3:\/\/|arn:[\w-]+:s3:::)|\/+$/g, '');
