/**
 * Input that is invalid or ambiguous. The message is a continuation of "It" or of the name of a field:
 * "may mean 1h30m or 1m30s: write one of them".
 */
export class UnclearText extends Error {
  override readonly name = 'UnclearText';
}

/** A regular expression for a number. */
export const numeral = '\\d+(?:[.,]\\d+)?';

/** `1.5` and `1,5` are the same. @throws UnclearText for `1.500`, which is 1.5 to some readers and 1500 to others */
export function readNumeral(text: string): number {
  const plain = Number(text.replace(',', '.'));
  if (/^[1-9]\d{0,2}[.,]\d{3}$/.test(text)) {
    throw new UnclearText(`may mean ${plain} or ${text.replace(/[.,]/, '')}: write one of them`);
  }
  return plain;
}

/** No duration, time, window or size is nearly as long. */
export const longestText = 200;

/**
 * Trims the text and reduces each run of white space to one space, so that no pattern has to step back through one.
 * It also drops the quotes of an example that was copied from a message into a form.
 * @throws UnclearText if it is too long
 */
export function tidy(text: string): string {
  const tidied = text
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replace(/^"([^"]*)"$/, '$1');
  if (tidied.length <= longestText) return tidied;
  throw new UnclearText(`is longer than ${longestText} characters`);
}
