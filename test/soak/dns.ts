import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownHostsFile } from '../../local/services/servicediscovery/hosts-file.ts';

/**
 * The addresses that a name resolves to now. The local cloud's hosts file stands in for Route 53: like DNS, it keeps
 * answering while the Cloud Map API is throttled.
 */
export const addressesOf = (stateDir: string, name: string): string[] =>
  readFileSync(join(stateDir, ownHostsFile), 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .flatMap(([address, host]) => (host === name ? [address!] : []));
