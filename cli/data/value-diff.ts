import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { structuredPatch } from 'diff';
import type { ValueDiff, ValueOptions } from '../../client/text/data/documents.ts';
import { describeBytes } from '../output/format.ts';
import { indented, pathsInJson } from '../output/indented-json.ts';
import { type Decoded, decode, tooDeep } from './kubernetes/decode.ts';
import { edited, isObject, isTooDeep, type JsonObject, without } from './kubernetes/json.ts';
import type { ObjectKey } from './kubernetes/keys.ts';
import { managersOfChange } from './kubernetes/managers.ts';
import { lastApplied } from './kubernetes/manifest.ts';
import { pathsIn, yamlOf } from './kubernetes/yaml.ts';
import { textOf } from './text.ts';

/** Undefined where the key does not exist. */
type Pair<T> = readonly [before: T | undefined, after: T | undefined];
const both = <T, R>([before, after]: Pair<T>, map: (side: T) => R): Pair<R> => [
  before === undefined ? undefined : map(before),
  after === undefined ? undefined : map(after),
];

/**
 * A change of a value as people read it.
 * @param place the Kubernetes object that the key belongs to
 * @returns undefined for binary values and single lines, which are shown whole
 */
export function valueDiff(
  values: Pair<Buffer>,
  place: ObjectKey | undefined,
  options: ValueOptions,
): ValueDiff | undefined {
  const decoded = both(values, (value) => decode(value, place !== undefined));
  const isHidden = !options.showSecrets && decoded.some((side) => isSecret(place, side));
  const unreadable = decoded.findLast((side) => side?.format !== 'kubernetes' && side !== undefined);
  if (unreadable) return named(unreadable, decoded, values);
  if (values.every((value, side) => value === undefined || decoded[side] !== undefined)) {
    return objectDiff(
      both(decoded, (side) => side!.object!),
      isHidden,
      options,
    );
  }
  if (isHidden) return { format: 'text', managers: [], note: secretNote, lines: [] };
  return values.every((value) => value === undefined || isUtf8(value))
    ? textDiff(both(values, String))
    : undefined;
}

/** For the values that `valueDiff` leaves whole. */
export function wholeDiff(values: Pair<Buffer>): ValueDiff {
  const lines = values.flatMap((value, side) => (value ? `${'-+'[side]}${textOf(value)}` : []));
  return { format: 'text', managers: [], note: null, lines };
}

export const isSecret = (place: ObjectKey | undefined, decoded: Decoded | undefined): boolean =>
  place?.resource === 'secrets' || (decoded?.object?.apiVersion === 'v1' && decoded.object.kind === 'Secret');

/** The field `value` of a document. A Secret has it only on request. */
export function storedValue(
  value: Buffer,
  place: ObjectKey | undefined,
  { showSecrets }: ValueOptions,
): { value?: string } {
  return !showSecrets && isSecret(place, decode(value, place !== undefined)) ? {} : { value: textOf(value) };
}

const secretNote = 'The data of the Secret is hidden.';

function named(
  { format, problem }: Exclude<Decoded, { format: 'kubernetes' }>,
  decoded: Pair<Decoded>,
  values: Pair<Buffer>,
): ValueDiff {
  const isOnly = (side: 0 | 1) => values[1 - side] !== undefined && decoded[1 - side]?.format !== format;
  const which = decoded[1]?.format === format ? (isOnly(1) ? 'later ' : '') : isOnly(0) ? 'earlier ' : '';
  return { format, managers: [], note: `The ${which}value ${problem}.`, lines: [] };
}

function objectDiff(objects: Pair<JsonObject>, isHidden: boolean, options: ValueOptions): ValueDiff {
  const [before, after] = objects;
  const visible = both(isHidden ? withHiddenData(objects) : objects, (object) =>
    options.showManagedFields ? object : withoutBookkeeping(object),
  );
  const lines = hunksOf(
    both(visible, (object) => yamlOf(object, { isForDiff: true })),
    pathsIn,
  );
  const unchanged = isDeepStrictEqual(before, after)
    ? 'The object has not changed.'
    : 'Only its managedFields or its last-applied-configuration have changed.';
  return {
    format: 'kubernetes',
    managers:
      after === undefined ? [] : managersOfChange(before, after).map((name) => textOf(Buffer.from(name))),
    note: lines.length === 0 ? unchanged : isHidden ? secretNote : null,
    lines,
  };
}

/** Both repeat the rest of the object. */
const withoutBookkeeping = (object: JsonObject): JsonObject =>
  edited(
    without(object, [['metadata', 'managedFields'], lastApplied]),
    ['metadata', 'annotations'],
    (rest) => (isDeepStrictEqual(rest, {}) ? undefined : rest),
  );

/** Shows which entries have changed, but not their content. `kubectl apply` keeps a copy of them in an annotation. */
function withHiddenData(secrets: Pair<JsonObject>): Pair<JsonObject> {
  const hide = (secret: JsonObject, side: 0 | 1): JsonObject => {
    const paths = ['data', 'stringData'].flatMap((field) => {
      const entries = secret[field];
      return isObject(entries) ? Object.keys(entries).map((name) => [field, name]) : [[field]];
    });
    return [...paths, lastApplied].reduce((hidden, path) => {
      const other = path.reduce<unknown>(
        (inner, name) => (isObject(inner) ? inner[name] : undefined),
        secrets[1 - side],
      );
      return edited(hidden, path, (content) => {
        const size = describeBytes(
          Buffer.byteLength(String(content), path[0] === 'data' ? 'base64' : 'utf8'),
        );
        const hasChanged = side === 1 && other !== undefined && other !== content;
        return `(hidden, ${size}${hasChanged ? ', changed' : ''})`;
      });
    }, secret);
  };
  return [secrets[0] && hide(secrets[0], 0), secrets[1] && hide(secrets[1], 1)];
}

function textDiff(texts: Pair<string>): ValueDiff | undefined {
  const parsed = both(texts, (text) => {
    try {
      return /^\s*[[{]/.test(text) ? (JSON.parse(text) as object) : undefined;
    } catch {
      return undefined;
    }
  });
  if (parsed.some((value) => isTooDeep(value))) {
    return { format: tooDeep.format, managers: [], note: `The value ${tooDeep.problem}.`, lines: [] };
  }
  if (texts.every((text, side) => text === undefined || parsed[side] !== undefined)) {
    const lines = hunksOf(both(texts, indented), pathsInJson);
    const note = texts[0] === texts[1] ? sameText : 'Only white space has changed.';
    return { format: 'json', managers: [], note: lines.length === 0 ? note : null, lines };
  }
  if (!texts.some((text) => text?.includes('\n'))) return undefined;
  const printable = (text: string) => text.replaceAll(/[^\n\t]+/g, (part) => textOf(Buffer.from(part)));
  const lines = hunksOf(both(texts, printable));
  return { format: 'text', managers: [], note: lines.length === 0 ? sameText : null, lines };
}

const sameText = 'The value has not changed.';

/** The time for a diff grows with the square of the lines that differ. Beyond this, all lines count as replaced. */
const maxEditLength = 2_000;

/** @param findPaths lets each hunk name the path of its first change */
function hunksOf([before = '', after = '']: Pair<string>, findPaths?: typeof pathsIn): string[] {
  const patch =
    before && after
      ? structuredPatch('', '', before, after, '', '', { context: 3, maxEditLength })
      : undefined;
  const linesOf = (text: string, sign: string) =>
    text === ''
      ? []
      : text
          .replace(/\n$/, '')
          .split('\n')
          .map((line) => sign + line);
  const replacement = () => {
    const [removed, added] = [linesOf(before, '-'), linesOf(after, '+')];
    const lines = removed.concat(added);
    return { oldStart: 1, oldLines: removed.length, newStart: 1, newLines: added.length, lines };
  };
  const range = (start: number, length: number) => `${length === 0 ? start - 1 : start},${length}`;
  const [oldPath, newPath] = patch?.hunks.length && findPaths ? [before, after].map(findPaths) : [];
  return (patch?.hunks ?? [replacement()]).flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    const first = lines.findIndex((line) => !line.startsWith(' '));
    const path = lines[first]?.startsWith('-') ? oldPath?.(oldStart + first) : newPath?.(newStart + first);
    return [
      `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@${path ? ` ${path}` : ''}`,
    ].concat(lines);
  });
}
