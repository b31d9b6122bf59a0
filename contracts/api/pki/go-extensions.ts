import { isIP } from 'node:net';
import { type DerReader, MalformedDer, must, tags } from './der-reader.ts';

/* `processExtensions` in crypto/x509/parser.go of Go 1.26. */

interface Extension {
  readonly name: string;
  readonly mustNotBeCritical?: true;
  /** @returns false if Go does not understand all of it @throws MalformedDer */
  readonly check: (value: DerReader) => unknown;
}

/** The tags of a GeneralName (RFC 5280, 4.2.1.6). */
const names = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;
const anyArc = Number.POSITIVE_INFINITY;

const entriesOf = (value: DerReader): DerReader[] => value.read(tags.sequence).all(tags.sequence);

const known: Readonly<Record<string, Extension>> = {
  '2.5.29.14': {
    name: 'subject key identifier',
    mustNotBeCritical: true,
    check: (value) => value.read(tags.octets),
  },
  '2.5.29.15': { name: 'key usage', check: (value) => value.bits() },
  '2.5.29.17': { name: 'subject alternative name', check: checkAlternativeNames },
  '2.5.29.19': {
    name: 'basic constraints',
    check(value) {
      const parts = value.read(tags.sequence);
      if (parts.has(tags.boolean)) parts.boolean();
      must(!parts.has(tags.integer) || parts.integer() >= 0n);
    },
  },
  '2.5.29.30': { name: 'name constraints', check: checkNameConstraints },
  '2.5.29.31': {
    name: 'CRL distribution points',
    check(value) {
      for (const point of entriesOf(value)) {
        const fullName = point.optional(0xa0)?.read(0xa0);
        while (fullName?.has(names.uri)) fullName.any();
      }
    },
  },
  '2.5.29.32': {
    name: 'certificate policies',
    check(value) {
      const policies = entriesOf(value).map((policy) => policy.oid(anyArc));
      must(new Set(policies).size === policies.length);
    },
  },
  '2.5.29.33': {
    name: 'policy mappings',
    check: (value) => entriesOf(value).map((mapping) => [mapping.read(tags.oid), mapping.read(tags.oid)]),
  },
  '2.5.29.35': {
    name: 'authority key identifier',
    mustNotBeCritical: true,
    check: (value) => value.read(tags.sequence).optional(0x80),
  },
  '2.5.29.36': {
    name: 'policy constraints',
    check(value) {
      const parts = value.read(tags.sequence);
      for (const tag of [0x80, 0x81]) if (parts.has(tag)) parts.integer(8, tag);
    },
  },
  '2.5.29.37': {
    name: 'extended key usage',
    check(value) {
      for (const usages = value.read(tags.sequence); !usages.isEmpty; ) usages.oid();
    },
  },
  '2.5.29.54': { name: 'inhibit any policy', check: (value) => value.integer() },
  '1.3.6.1.5.5.7.1.1': {
    name: 'authority information access',
    mustNotBeCritical: true,
    check: (value) => entriesOf(value).map((access) => [access.oid(), access.optional(names.uri)]),
  },
};

/**
 * @returns what Go refuses, as a continuation of "The certificate …"
 * @throws MalformedDer
 */
export function checkExtensions(extensions: DerReader): string | undefined {
  const seen = new Set<string>();
  for (const entry of extensions.all(tags.sequence)) {
    const oid = entry.oid();
    const isCritical = entry.has(tags.boolean) && entry.boolean();
    const value = entry.read(tags.octets);
    const { name = oid, mustNotBeCritical = false, check = () => false } = known[oid] ?? {};
    if (seen.has(oid)) return `has the extension "${name}" twice`;
    seen.add(oid);
    if (isCritical && mustNotBeCritical) return `marks its extension "${name}" as critical`;
    const problem = problemOfValue(name, isCritical, () => check(value));
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** @param check returns false if Go does not support the extension */
function problemOfValue(name: string, isCritical: boolean, check: () => unknown): string | undefined {
  try {
    // Go parses such a certificate, but verifies no client with it (`isValid` in verify.go).
    if (check() === false && isCritical) return `has a critical extension "${name}" that Go does not support`;
  } catch (error) {
    if (error instanceof MalformedDer) return `has an invalid value in its extension "${name}"`;
    throw error;
  }
  return undefined;
}

function ascii(content: Buffer): string {
  must(content.every((byte) => byte < 0x80));
  return content.toString('latin1');
}

/** `domainNameValid`: no empty label, and so no final dot. */
const isDomain = (text: string): boolean =>
  text === '' || text.split('.').every((label) => /^[!-~]+$/.test(label));

/** A subset of what `url.Parse` accepts. */
function isUri(text: string): boolean {
  const [, authority = ''] = /^[a-z][a-z\d+.-]*:(?:\/\/([^/?#]*))?/i.exec(text) ?? [undefined, ' '];
  const [, host] =
    /^(?:[\w.~!$&'()*+,;=:-]*@)?((?:[\w.~!$&'()*+,;=-]*|\[[\da-f:]+\])(?::\d*)?)$/i.exec(authority) ?? [];
  return host !== undefined && isDomain(host) && /^[ -~]*$/.test(text) && !/%(?![\da-f]{2})/i.test(text);
}

function checkAlternativeNames(value: DerReader): boolean {
  let isUnderstood = false;
  for (const list = value.read(tags.sequence); !list.isEmpty; ) {
    const { tag, content } = list.any();
    if (tag === names.email || tag === names.dns) ascii(content);
    else if (tag === names.uri) must(isUri(ascii(content)));
    else if (tag === names.ip) must(content.length === 4 || content.length === 16);
    else continue;
    isUnderstood = true;
  }
  return isUnderstood;
}

function checkNameConstraints(value: DerReader): boolean {
  const lists = value.read(tags.sequence);
  const subtrees = [0xa0, 0xa1].flatMap((tag) => lists.optional(tag)?.all(tags.sequence) ?? []);
  must(value.isEmpty && lists.isEmpty && subtrees.length > 0);
  return subtrees.map((subtree) => checkConstraint(subtree.any())).every(Boolean);
}

function checkConstraint({ tag, content }: { tag: number; content: Buffer }): boolean {
  if (tag === names.ip) {
    const mask = [...content.subarray(content.length / 2)].map((byte) => byte.toString(2).padStart(8, '0'));
    must([8, 32].includes(content.length) && !mask.join('').includes('01'));
    return true;
  }
  if (tag !== names.email && tag !== names.dns && tag !== names.uri) return false;
  const text = ascii(content);
  const [, mailDomain] = (tag === names.email && /^[\w+-]+(?:\.[\w+-]+)*@([^@]+)$/.exec(text)) || [];
  const domain = mailDomain ?? text.replace(/^\.(?=.)/, '');
  must(
    isDomain(domain) && !(tag === names.email && domain.includes('@')) && !(tag === names.uri && isIP(text)),
  );
  return true;
}
