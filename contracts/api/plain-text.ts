import * as z from 'zod';

/**
 * Characters that terminals, logs, emails and web pages interpret instead of displaying: control characters (C0, C1),
 * line and paragraph separators, and text direction marks.
 */
const acting = /[\p{Cc}\u2028\u2029\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes those characters as in `\u001b`, which JSON and YAML parse back to the original. */
export const shown = (text: string, except = ''): string =>
  text.replaceAll(acting, (character) =>
    except.includes(character) ? character : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** The text in one line: line breaks become spaces. */
export const oneLine = (text: string): string =>
  shown(text.replaceAll(/\s+/g, (space) => (/[\r\n\t\v\f]/.test(space) ? ' ' : space)));

/** A YAML double-quoted scalar. It takes JSON's escapes, but YAML ends lines at more characters: `shown` escapes those. */
export const yamlString = (text: string): string => shown(JSON.stringify(text));

/** A user's reason for an action, for the timeline: one line without control characters. */
export const reasonSchema = z
  .string()
  .overwrite((text) => text.replaceAll(/\s+/g, ' '))
  .trim()
  .min(1)
  .max(200)
  .refine((text) => shown(text) === text, 'must have no control characters')
  .optional();
