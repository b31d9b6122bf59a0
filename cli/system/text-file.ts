import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * The text of a file in UTF-8, or in the encoding of its byte-order mark (https://encoding.spec.whatwg.org/#decode).
 * Bytes that are not valid there become U+FFFD.
 */
export const decodeLoosely = (bytes: Uint8Array): string => legacyHookDecode(bytes, 'utf-8');

/** @throws TypeError if the file is not text in such an encoding */
export function decodeText(bytes: Uint8Array): string {
  const text = decodeLoosely(bytes);
  if (text.includes('\ufffd') || text.includes('\0'))
    throw new TypeError('it is neither UTF-8, nor UTF-16 with a byte-order mark');
  return text;
}
