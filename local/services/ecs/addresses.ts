/** IPv4 addresses of a subnet, handed out as an elastic network interface would get them. */

import { blockRange, toText } from '../../../lib/ipv4.ts';

/**
 * The next address after host number `last`, round robin. The first four (network, router, DNS, reserved) and the last
 * one belong to AWS. `avoid` holds addresses given back a short while ago: taken only if nothing else is left.
 */
export function nextAddress(
  cidr: string,
  last: number,
  used: ReadonlySet<string>,
  avoid: ReadonlySet<string>,
): { ip: string; host: number } | undefined {
  const { first: start, last: end } = blockRange(cidr);
  const usable = end - start + 1 - 5;
  for (const skip of [avoid, new Set<string>()]) {
    for (let step = 0; step < usable; step += 1) {
      const host = ((Math.max(last, 3) - 3 + step) % usable) + 4;
      const ip = toText(start + host);
      if (!used.has(ip) && !skip.has(ip)) return { ip, host };
    }
  }
  return undefined;
}

/** The subnet's router and DNS, as task metadata shows them. */
export function subnetGateway(cidr: string): { gateway: string; dns: string } {
  const base = blockRange(cidr).first;
  return { gateway: toText(base + 1), dns: toText(base + 2) };
}
