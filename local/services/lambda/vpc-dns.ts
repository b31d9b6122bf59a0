import dns from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/**
 * Gives this thread's `lookup` of node:dns/promises the names that the VPC's resolver knows: those in the cloud's own hosts
 * file. No query leaves the machine.
 */
export function resolveFrom(hostsFile: string): void {
  const lookup = async (name: string, options?: { readonly all?: boolean }) => {
    // All functions share one thread pool, in which a lookup could wait behind key generation until it times out.
    const lines = readFileSync(hostsFile, 'utf8').split('\n');
    const found = lines.flatMap((line) => {
      const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
      return names.includes(name) && !address.includes(':') ? [{ address, family: 4 }] : [];
    });
    if (found.length === 0)
      throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' });
    return options?.all ? found : found[0];
  };
  Object.assign(dns, { lookup });
  syncBuiltinESMExports();
}
