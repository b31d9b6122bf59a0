import * as z from 'zod';
import { fnv1a } from '../lib/fnv1a.ts';

const most = 10;

/** Host names as in RFC 1123, section 2.1. The last label begins with a letter, so that no IP address passes. */
const checked = (name: z.ZodString) =>
  name
    .max(253)
    .regex(
      /^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
      'must be a DNS name such as etcd.example.com, without a wildcard or port',
    );

export const dnsNamesSchema = z.array(checked(z.string())).max(most);

/** DNS ignores case (RFC 4343), and a final dot only marks a name as complete. */
export const plainDnsName = (name: string): string => name.trim().toLowerCase().replace(/\.$/, '');

export const dnsNamesInput = z
  .array(checked(z.string().overwrite(plainDnsName)))
  .overwrite((names) => [...new Set(names)])
  .max(most);

export const meaningOfNames = (names: readonly string[]): string[] =>
  [...new Set(names.map(plainDnsName))].sort();

/** Identifies a list in a member's record. */
export const dnsNamesHash = (names: readonly string[]): number => fnv1a(names.toSorted().join());
