import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { plural } from '../../../contracts/api/amounts.ts';
import { inputsOf, type Pin } from '../../../contracts/api/restore/pin.ts';
import { type FetchDeps, fetchDelta, fetchFull, findChain } from '../../../contracts/restore/fetch.ts';
import { materialize } from '../../../contracts/restore/materialize.ts';

/** A restore needs the snapshot twice, and Lambda has at most 10 GiB of disk. */
const largestRestoreBytes = 4 * 2 ** 30;

/**
 * Restores a backup with the code of a restore worker. For a database that is too large for that, it only checks the
 * checksum of every object and that no revision is missing.
 * @returns what was verified, as a sentence
 * @throws Error that says what is wrong with the backup
 */
export async function verifyBackup(
  deps: FetchDeps,
  bucket: string,
  pin: Pin,
  signal: AbortSignal,
): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'drill-'));
  const order = { bucket, ...inputsOf(pin), until: { revision: pin.expectedRevision } };
  const { source } = order;
  try {
    if (source.kind === 'full' && pin.bytes > largestRestoreBytes) {
      await fetchFull(
        { bucket, source },
        join(directory, 'full.snap'),
        directory,
        { ...deps, onBytes() {} },
        signal,
      );
      for (const delta of await findChain(order, pin.revision, deps))
        await fetchDelta(bucket, delta, deps, signal);
      return `The checksums are correct up to revision ${pin.expectedRevision}.`;
    }
    const { revision, keys } = await materialize(order, { ...deps, directory, onProgress() {} }, signal);
    if (revision !== pin.expectedRevision)
      throw new Error(`It ends at revision ${revision}, not ${pin.expectedRevision}.`);
    return `Restored revision ${revision} with ${plural(keys, 'key')}.`;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
