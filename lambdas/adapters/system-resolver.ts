import { lookup } from 'node:dns/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, TransientError } from '../../contracts/lib/errors.ts';
import type { Resolver } from '../engine/ports/dns.ts';

const timeoutMs = 2_000;

/**
 * Resolves names with getaddrinfo, as most clients do. A function in a VPC uses the DNS servers of its DHCP options
 * (https://dev.classmethod.jp/articles/vpc-lambda-dhcp-option-sets/), so it gets the answers that clients there get.
 */
export const systemResolver: Resolver = {
  async addresses(name) {
    const late = sleep(timeoutMs, undefined, { ref: false });
    const found = await Promise.race([lookup(name, { all: true, family: 4 }), late]).catch((error) => {
      // Node reports both EAI_NONAME and EAI_NODATA as ENOTFOUND (`DNSException` in lib/internal/errors.js).
      if (error?.code === 'ENOTFOUND') return [];
      throw new TransientError(`${name} could not be looked up: ${messageOf(error)}`);
    });
    if (found === undefined)
      throw new TransientError(`The lookup of ${name} took over ${timeoutMs / 1_000} s.`);
    return found.map(({ address }) => address);
  },
};
