/** A minimal DER encoder. A certificate request takes fifty lines, while an X.509 library would use 10 MB of memory. */
export function der(tag: number, ...content: Uint8Array[]): Buffer {
  const body = Buffer.concat(content);
  if (body.length < 0x80) return Buffer.concat([Buffer.from([tag, body.length]), body]);
  const hex = body.length.toString(16);
  const length = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex');
  return Buffer.concat([Buffer.from([tag, 0x80 | length.length]), length, body]);
}

export const sequence = (...content: Uint8Array[]) => der(0x30, ...content);
const oid = (hex: string) => der(0x06, Buffer.from(hex, 'hex'));

const commonName = oid('550403');
export const ecdsaWithSha256 = sequence(oid('2a8648ce3d040302'));
/** With the parameter NULL (RFC 4055, section 5). */
export const rsaWithSha256 = sequence(oid('2a864886f70d01010b'), der(0x05));

export const nameOf = (text: string): Buffer =>
  sequence(der(0x31, sequence(commonName, der(0x0c, Buffer.from(text)))));

export const bitString = (bytes: Uint8Array): Buffer => der(0x03, Buffer.from([0]), bytes);

/** A DER integer from a positive number in hex. */
export function integer(hex: string): Buffer {
  const digits = hex.replace(/^0+(?=.)/, '');
  const bytes = Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex');
  // DER integers are signed, so a leading zero keeps a number positive whose top bit is set.
  return der(0x02, ...(bytes[0]! < 0x80 ? [] : [Buffer.from([0])]), bytes);
}

/** A time that stands for "no end" (RFC 5280, 4.1.2.5). */
export const never = der(0x18, Buffer.from('99991231235959Z'));
