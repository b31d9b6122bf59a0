import { stat } from 'node:fs/promises';
import type { Answer } from '../../client/api/request.ts';
import { inputsOf, type Pin } from '../../contracts/api/restore/pin.ts';
import { describeTransfer } from '../../contracts/api/transfer.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { type MaterializeDeps, materialize } from '../../contracts/restore/materialize.ts';
import { S3Client } from '../../contracts/s3/client.ts';
import { storageCredentials } from '../../node-image/for-cli.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { CliError } from '../system/errors.ts';

export type DownloadGrant = Answer<'Download'>;

export interface BuiltSnapshot {
  readonly file: string;
  readonly bytes: number;
  readonly revision: number;
  readonly keys: number;
}

const progressIntervalMs = 3_000;

/**
 * Builds a plain snapshot of a pinned point in `directory`, with the code that a restore worker uses.
 * @param renew asks for new credentials, for a download that outlasts the first ones
 * @throws CliError
 */
export async function buildSnapshot(
  context: JobContext,
  { target }: Api,
  request: { grant: DownloadGrant; renew: () => Promise<DownloadGrant>; directory: string },
  signal: AbortSignal,
): Promise<BuiltSnapshot> {
  const { world } = context;
  const { grant, renew, directory } = request;
  const unused = [grant];
  const timing = { now: world.now, random: Math.random, sleep: (ms: number) => world.sleep(ms) };
  const s3 = new S3Client({
    region: target.region,
    endpoint: target.s3Endpoint,
    credentials: storageCredentials(async () => (unused.pop() ?? (await renew())).credentials, world.now),
    timing,
  });
  const log = { info: () => {}, warn: context.progress, error: context.progress };
  try {
    const deps = { s3, directory, log, timing, onProgress: progressOf(context) };
    const order = { bucket: grant.bucket, ...inputsOf(grant.pin) };
    const { file, revision, keys } = await materialize(order, deps, signal);
    requirePromised(revision, grant.pin);
    return { file, revision, keys, bytes: (await stat(file)).size };
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    const advice = error.retryable
      ? 'Try again.'
      : `Choose an earlier point with --to: nanny backup list ${grant.pin.from}`;
    throw new CliError(`The snapshot could not be built: ${withoutFullStop(error.message)}. ${advice}`, {
      code: 'download-failed',
      cause: error,
    });
  } finally {
    s3.close();
  }
}

/** Deltas can be pruned or lost between the API's answer and the download. */
function requirePromised(revision: number, { expectedRevision }: Pin): void {
  if (revision >= expectedRevision) return;
  throw new CliError(
    `The backup reached only revision ${revision} instead of ${expectedRevision}, so no file was written. Try again.`,
    { code: 'download-failed' },
  );
}

function progressOf({ world, progress }: JobContext): MaterializeDeps['onProgress'] {
  let current: { phase: string; beganAt: number; shownAt: number } | undefined;
  return ({ phase, bytes = 0, totalBytes }) => {
    const now = world.now().getTime();
    const doing = phase === 'downloading' ? 'Downloading the full snapshot' : 'Applying changes';
    if (current?.phase !== phase) {
      current = { phase, beganAt: now, shownAt: now };
      progress(doing);
    } else if (totalBytes !== undefined && now - current.shownAt >= progressIntervalMs) {
      current.shownAt = now;
      progress(`${doing}: ${describeTransfer(bytes, totalBytes, now - current.beganAt)}`);
    }
  };
}
