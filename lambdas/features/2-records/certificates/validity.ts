import { base64Of } from '../../../../contracts/spec/client-cas.ts';

/** The contents of the DER elements that follow each other in `der`, which has one character for each byte. */
function elementsOf(der: string): { tag: number; content: string }[] {
  const elements = [];
  for (let at = 0; at < der.length; ) {
    const [tag, first] = [der.charCodeAt(at), der.charCodeAt(at + 1)];
    // A first length byte below 0x80 is the length itself. Otherwise it says how many bytes of length follow.
    const start = at + 2 + (first < 0x80 ? 0 : first - 0x80);
    const long = [...der.slice(at + 2, start)].reduce((sum, byte) => sum * 256 + byte.charCodeAt(0), 0);
    at = start + (first < 0x80 ? first : long);
    elements.push({ tag, content: der.slice(start, at) });
  }
  return elements;
}

const versionTag = 0xa0;

/** UTCTime has two digits for the year, from 1950 to 2049. GeneralizedTime has four. */
function timeOf(text: string): number {
  const full = text.length === 13 ? `${text < '50' ? '20' : '19'}${text}` : text;
  return Date.parse(full.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'));
}

/** The validity period of a certificate (RFC 5280, 4.1), or undefined if it cannot be read. Features cannot use node:crypto. */
export function validityOf(pem: string): { issuedAt: string; notAfter: string } | undefined {
  try {
    const [certificate] = elementsOf(atob(base64Of(pem)));
    const fields = elementsOf(elementsOf(certificate!.content)[0]!.content);
    const [_serialNumber, _algorithm, _issuer, validity] = fields.filter(({ tag }) => tag !== versionTag);
    const [from, until] = elementsOf(validity!.content).map(({ content }) => new Date(timeOf(content)));
    return { issuedAt: from!.toISOString(), notAfter: until!.toISOString() };
  } catch {
    return undefined;
  }
}
