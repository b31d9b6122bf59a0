import { createWriteStream, existsSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Log } from '../../../lambdas/core/ports.ts';
import { hasWal } from '../disk/member-disk.ts';
import { httpCall } from '../lib/http.ts';
import { gaugeOf } from '../observe/metrics.ts';
import { endOrphan } from '../process/orphan.ts';
import { WorkError } from './failure.ts';
import { ScratchEtcd, type ScratchOptions } from './scratch.ts';

export interface FormerDiskOptions extends Omit<ScratchOptions, 'dataDirectory' | 'alone'> {
  /** Mount of the task's volume, with one folder for each member that used it. */
  readonly dataDir: string;
  readonly log: Log;
}

/** Created in a member's folder before a worker starts etcd on it. */
const openedMark = 'opened-by-worker';
/** `leaseExpired` in etcd's server/etcdserver/metrics.go. */
const expiredLeases = 'etcd_debugging_server_lease_expired_total';
const idleMs = 120_000;
const metricsTimeoutMs = 30_000;

/**
 * Saves the data of a lost member as a snapshot. The task's volume is a copy of that member's disk, and etcd has to run
 * on it to apply the write-ahead log. A lease that expires in that etcd creates a revision that the cluster never had.
 * In that case the work fails, and the next worker starts with a new copy of the disk.
 * @throws WorkError
 */
export async function saveFormerDisk(
  file: string,
  options: FormerDiskOptions,
  signal: AbortSignal,
): Promise<void> {
  const folder = await formerFolder(options);
  const dataDirectory = join(folder, 'etcd');
  await endOrphan(dataDirectory, options.log, options.timing);
  await writeFile(join(folder, openedMark), '');
  const scratch = await ScratchEtcd.start({ ...options, dataDirectory, alone: true }, signal);
  async function* content() {
    let isFirst = true;
    for await (const { blob } of scratch.client.snapshot(idleMs)) {
      // etcd has opened its read transaction by now, so later expiries are not in the snapshot.
      if (isFirst) await requireNoExpiry(options);
      isFirst = false;
      yield blob;
    }
  }
  try {
    await scratch.guard(pipeline(content, createWriteStream(file, { mode: 0o600 }), { signal }));
  } finally {
    await scratch.stop();
  }
  await rm(dataDirectory, { recursive: true });
}

async function requireNoExpiry({ ip, tls }: FormerDiskOptions): Promise<void> {
  const agent = new Agent(tls);
  const url = new URL(`https://${ip}:2379/metrics`);
  const { body } = await httpCall(url, { method: 'GET', agent, timeoutMs: metricsTimeoutMs });
  const expired = gaugeOf(body, expiredLeases);
  if (expired === 0) return;
  throw new WorkError(
    'passing',
    expired === undefined
      ? `etcd does not report ${expiredLeases}, so the copy of the disk cannot be trusted.`
      : 'A lease expired before the copy of the disk was saved.',
  );
}

/** @throws WorkError */
async function formerFolder({ dataDir, memberName }: FormerDiskOptions): Promise<string> {
  const folders = (await readdir(dataDir, { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && entry.name !== memberName)
    .map(({ name }) => join(dataDir, name));
  if (folders.some((folder) => existsSync(join(folder, openedMark)))) {
    throw new WorkError('passing', 'The worker restarted after it had changed its copy of the disk.');
  }
  const found = folders.filter((folder) => hasWal(join(folder, 'etcd')));
  if (found.length === 1) return found[0]!;
  throw new WorkError(
    'unusable',
    found.length === 0
      ? `There is no data of a member below ${dataDir}.`
      : `There is data of ${found.length} members below ${dataDir}, and it is unknown which is meant: ${found.join(', ')}.`,
  );
}
