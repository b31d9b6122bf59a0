import type { FieldProblem } from '../../lib/errors.ts';

/** Limits of requests and errors (docs/development/limits.md). */

/** Bytes. The largest legitimate request is a certificate request of a few KiB. */
export const maxBodyBytes = 65_536;
/** Levels of objects and arrays. The deepest legitimate request has four. */
export const maxDepth = 16;

/** Changes in one dry run. Each takes a few reads, and the function has 15 s. */
export const maxDryRunChanges = 100;

export const errorLimits = {
  problems: 20,
  fieldCharacters: 100,
  messageCharacters: 600,
  detailCharacters: 4_000,
} as const;

/** Whether JSON text nests deeper than `maxDepth`. It is not parsed, because what reads the result is recursive. */
export function isTooDeep(json: string): boolean {
  let [depth, isInString] = [0, false];
  for (let at = 0; at < json.length && depth <= maxDepth; at++) {
    const character = json[at]!;
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === '\\');
    else depth += Number('[{'.includes(character)) - Number(']}'.includes(character));
  }
  return depth > maxDepth;
}

/** No request needs one. */
export const hasPrivateKey = (json: string): boolean => /-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(json);

export const shortened = (text: string, most: number): string =>
  text.length <= most ? text : `${text.slice(0, most - 1).toWellFormed()}…`;

/** The first problems. Their texts may quote the request, so they are shortened too. */
export const firstProblems = (problems: readonly FieldProblem[]): FieldProblem[] =>
  problems.slice(0, errorLimits.problems).map(({ field, message }) => ({
    field: shortened(field, errorLimits.fieldCharacters),
    message: shortened(message, errorLimits.messageCharacters),
  }));
