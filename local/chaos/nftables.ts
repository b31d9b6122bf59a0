import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { AwsError } from '../aws/service.ts';

const run = promisify(execFile);

/** Runs commands of nft(8) as one transaction. @throws AwsError that names what this machine lacks */
export async function nft(commands: string): Promise<string> {
  // /usr/sbin is often missing from PATH.
  const running = run(existsSync('/usr/sbin/nft') ? '/usr/sbin/nft' : 'nft', ['-f', '-']);
  running.child.stdin?.on('error', () => {}).end(commands);
  try {
    return (await running).stdout;
  } catch (error) {
    const { code, stderr = '' } = error as { code?: unknown; stderr?: string };
    throw new AwsError(
      'NotPermitted',
      code === 'ENOENT'
        ? 'A partition needs nftables, and nft is not installed. On Debian and Ubuntu: apt-get install nftables'
        : `nft failed. A partition needs the CAP_NET_ADMIN capability and Linux 5.4 or later: ${stderr.trim()}`,
      409,
    );
  }
}

/** Only one local cloud can listen on a port, so the port identifies the owner of a table. */
export const tablePrefix = (endpointPort: number): string => `etcd_nanny_${endpointPort}_`;

/** Removes the partitions of a local cloud that was killed. Call it while listening on that cloud's port. */
export async function removeLeftoverPartitions(endpointPort: number): Promise<void> {
  if (process.getuid?.() !== 0) return;
  // Without a working nft, no partition can have been made.
  const tables = await nft('list tables ip\n').catch(() => '');
  const own = tables.split('\n').filter((line) => line.startsWith(`table ip ${tablePrefix(endpointPort)}`));
  if (own.length > 0) await nft(own.map((table) => `delete ${table}\n`).join(''));
}
