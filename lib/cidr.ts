import * as z from 'zod';
import { blockRange, isBlock, toText } from './ipv4.ts';

/** IPv4 block with prefix length between `shortest` and `longest`, host bits zero. Any range, loopback included. */
export const cidrBlockSchema = (shortest: number, longest: number) =>
  z.string().superRefine((text, context) => {
    const problem = problemOf(text, shortest, longest);
    if (problem !== undefined) context.addIssue({ code: 'custom', message: problem });
  });

function problemOf(text: string, shortest: number, longest: number): string | undefined {
  if (!isBlock(text)) return 'must be an IPv4 block such as 10.42.0.0/16';
  const { first, prefix } = blockRange(text);
  if (prefix < shortest || prefix > longest)
    return `must have a prefix length from /${shortest} to /${longest}`;
  const block = `${toText(first)}/${prefix}`;
  return block === text ? undefined : `has host bits set: did you mean ${block}?`;
}

/** The block `index` places after `cidr`, of the same size; undefined beyond the end of IPv4. */
export function nextCidrBlock(cidr: string, index: number): string | undefined {
  if (!isBlock(cidr)) return undefined;
  const { first, last, prefix } = blockRange(cidr);
  const address = first + index * (last - first + 1);
  return address >= 2 ** 32 ? undefined : `${toText(address)}/${prefix}`;
}

/** The block of length `prefix` that is number `index` within `cidr`. */
export function blockWithin(cidr: string, prefix: number, index: number): string {
  const outer = blockRange(cidr);
  const address = outer.first + index * 2 ** (32 - prefix);
  if (prefix < outer.prefix || address > outer.last)
    throw new Error(`${cidr} has no block ${index} of /${prefix}`);
  return `${toText(address)}/${prefix}`;
}

/** Whether all of `inner` lies in `outer`. False if either is not an IPv4 block. */
export function containsBlock(outer: string, inner: string): boolean {
  if (!isBlock(outer) || !isBlock(inner)) return false;
  const [wide, narrow] = [blockRange(outer), blockRange(inner)];
  return wide.first <= narrow.first && narrow.last <= wide.last;
}
