import { isUtf8 } from 'node:buffer';
import { DerReader, MalformedDer, must, tags } from './der-reader.ts';
import { checkExtensions } from './go-extensions.ts';

/*
 * What Go refuses in a certificate, after `parseCertificate` in crypto/x509/parser.go of Go 1.26. etcd does not start if
 * it cannot parse one of its CAs (`NewCertPool` in client/pkg/tlsutil/tlsutil.go).
 */

export interface GoProblem {
  /** The part that has to be made again. */
  readonly part: 'key' | 'name' | 'other';
  /** Continues "The certificate …". */
  readonly cause: string;
}

/** The command that removes the cause of a problem with the part `key`. */
export const convertKey = (file: string): string =>
  `openssl ec -in ${file} -param_enc named_curve -conv_form uncompressed -out fixed-key.pem`;

const ecKey = '1.2.840.10045.2.1';
const rsaKey = '1.2.840.113549.1.1.1';

/** Why Go cannot parse the certificate, or cannot verify a client with it. */
export function goProblem(der: Buffer): GoProblem | undefined {
  let reading: GoProblem = { part: 'other', cause: 'is not encoded in strict DER' };
  try {
    const certificate = new DerReader(der).read(tags.sequence);
    const body = certificate.read(tags.sequence);
    must(body.optional(0xa0)?.integer() === 2n);
    if (body.integer(Number.POSITIVE_INFINITY) < 0n)
      return { part: 'other', cause: 'has a negative serial number' };
    const algorithm = body.read(tags.sequence);
    must(algorithm.bytes.equals(certificate.read(tags.sequence).bytes));
    algorithm.oid();
    if (!algorithm.isEmpty) algorithm.any();
    certificate.bits();
    const [issuer, validity, subject, key] = [1, 2, 3, 4].map(() => body.read(tags.sequence));
    for (const _ of ['from', 'until']) checkTime(validity!.any());
    const keyCause = keyProblem(key!);
    if (keyCause !== undefined) return { part: 'key', cause: keyCause };
    for (const uniqueId of [0x81, 0x82]) body.optional(uniqueId);
    const extensions = body.optional(0xa3)?.read(tags.sequence);
    const cause = extensions && checkExtensions(extensions);
    if (cause !== undefined) return { part: 'other', cause };
    reading = { part: 'name', cause: 'has a name with a character that its string type does not allow' };
    for (const name of [issuer!, subject!]) checkName(name);
    return undefined;
  } catch (error) {
    if (error instanceof MalformedDer) return reading;
    throw error;
  }
}

/**
 * `parsePublicKey`, for the content of a SubjectPublicKeyInfo that OpenSSL can read.
 * @throws MalformedDer
 */
export function keyProblem(info: DerReader): string | undefined {
  const algorithm = info.read(tags.sequence);
  const [type, key] = [algorithm.oid(), info.bits()];
  if (type === ecKey && !algorithm.has(tags.oid))
    return 'has explicit curve parameters instead of the name of its curve';
  if (type === ecKey && key[0] !== 4) return 'has a compressed public key';
  if (type !== rsaKey) return undefined;
  must(algorithm.bytes.toString('hex') === '0500');
  const numbers = new DerReader(key).read(tags.sequence);
  must(numbers.integer(Number.POSITIVE_INFINITY) > 0n && numbers.integer() > 0n);
  return undefined;
}

/** RFC 5280, 4.1.2.5. Go also reads some other forms, which no CA software writes. */
function checkTime({ tag, content }: { tag: number; content: Buffer }): void {
  const text = `${tag === 0x17 ? '20' : ''}${content.toString('latin1')}`;
  const iso = text.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6.000Z');
  must([0x17, 0x18].includes(tag) && iso !== text && new Date(iso).toJSON() === iso);
}

/** `parseASN1String`, by tag. */
const strings: Readonly<Record<number, (bytes: Buffer) => boolean>> = {
  12: isUtf8,
  18: (bytes) => /^[\d ]*$/.test(bytes.toString('latin1')),
  19: (bytes) => /^[A-Za-z\d'()+,./ :=?*&-]*$/.test(bytes.toString('latin1')),
  20: () => true,
  22: (bytes) => bytes.every((byte) => byte < 0x80),
  30: (bytes) =>
    bytes.length % 2 === 0 &&
    !/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(Buffer.from(bytes).swap16().toString('utf16le')),
};

function checkName(name: DerReader): void {
  for (const attribute of name.all(tags.set).flatMap((set) => set.all(tags.sequence))) {
    attribute.oid();
    const { tag, content } = attribute.any();
    must(strings[tag]?.(content) === true);
  }
}
