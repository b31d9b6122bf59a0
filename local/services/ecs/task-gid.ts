import { readFileSync } from 'node:fs';
import { toNumber } from '../../../lib/ipv4.ts';

/**
 * The group id of a task's processes: its address as a number. On loopback every outgoing connection has the source
 * address 127.0.0.1, so a packet filter needs the group id to know which task opened it (local/chaos/partition-rules.ts).
 */
export const gidOf = (ip: string): number => toNumber(ip);

/** True for root, unless a user namespace maps only a few group ids (user_namespaces(7)). */
export function canSetTaskGids(): boolean {
  if (process.getuid?.() !== 0) return false;
  try {
    const capabilities = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
    const setGid = 1n << 6n;
    return (
      (BigInt(`0x${capabilities}`) & setGid) !== 0n &&
      /^\s*0\s+0\s+4294967295$/m.test(readFileSync('/proc/self/gid_map', 'utf8'))
    );
  } catch {
    return false;
  }
}
