import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import type { MigrationDocument } from '../../client/api/documents.ts';
import type { SourceIdentity } from '../../contracts/api/migration/source-identity.ts';
import { BoltReader, bytesOfFile } from '../../contracts/bolt/reader.ts';
import { invalidSnapshot } from '../snapshot/errors.ts';
import { corruptMemberOf, inspectSnapshot } from '../snapshot/inspect.ts';
import { localSource } from '../snapshot/pipe.ts';
import { prepareSnapshot } from '../snapshot/prepare.ts';
import { fileSource, type SnapshotSource } from '../snapshot/source.ts';
import { progressReporter } from '../snapshot/upload.ts';
import { UsageError } from '../system/errors.ts';
import {
  type DataDirectory,
  databaseIn,
  isDataDirectory,
  newestFirst,
  readDataDirectory,
  whyNotComplete,
} from './data-directory.ts';
import { stateOf } from './database.ts';
import { whyNotContinued } from './identity.ts';
import { ofFile, takeRisk } from './risks.ts';
import type { Run } from './run.ts';
import { refusal } from './source.ts';
import { isListening } from './source-member.ts';

export interface StoppedOptions {
  /** One snapshot, or the data directories of several members. */
  readonly fromSnapshot?: readonly string[];
  readonly walDir?: readonly string[];
}

export interface StoppedSource {
  readonly file: SnapshotSource;
  readonly state: ReturnType<typeof stateOf>;
  /** Why it is not known to end where the cluster ended, and what to do. */
  readonly gap: readonly [problem: string, advice: string] | undefined;
}

/** Every URL at which a member of the source may answer. */
export const urlsOf = ({ source, identity }: MigrationDocument): string[] => [
  ...new Set([...source.endpoints, ...(identity?.members.flatMap(({ url }) => url ?? []) ?? [])]),
];

/** @throws CliError if a member of the source accepts connections */
export async function refuseRunning(migration: MigrationDocument): Promise<void> {
  const urls = urlsOf(migration);
  const listening = await Promise.all(urls.map(isListening));
  const running = urls.filter((_, index) => listening[index]);
  if (running.length === 0) return;
  throw refusal(
    `The source still runs at ${running.join(', ')}, so its files may lack writes. Stop all its members first.`,
  );
}

/**
 * Opens the last state of a source that the user has stopped, and checks that it continues the recorded data.
 * @throws CliError
 */
export async function withStoppedSource<T>(
  run: Run,
  migration: MigrationDocument,
  options: StoppedOptions,
  use: (stopped: StoppedSource) => Promise<T>,
): Promise<T> {
  const { context } = run;
  const { cwd, env } = context.world;
  if (migration.oldTenant)
    throw new UsageError('A tenant is moved while it runs. Leave out --from-snapshot.');
  await refuseRunning(migration);
  const directories = await readDirectories(cwd, options);
  const [newest] = directories;
  const name = newest?.name ?? options.fromSnapshot![0]!;
  // Free pages are not copied, so only the API can tell whether the data fits.
  const room = { quotaMiB: 2 ** 16, temporaryDirectory: env.TMPDIR || tmpdir() };
  const original = newest
    ? await fileSource(databaseIn(newest.path), name)
    : await localSource(name, { ...room, cwd, progress: context.progress });
  let prepared: SnapshotSource | undefined;
  try {
    prepared = await prepareSnapshot(original, {
      ...room,
      onProgress: progressReporter(context, 'Reading', original),
    });
    const file = prepared ?? original;
    const corrupt = corruptMemberOf(await inspectSnapshot(file, progressReporter(context, 'Checking', file)));
    if (corrupt !== undefined)
      throw invalidSnapshot(file, `has the alarm CORRUPT for member ${corrupt}. Repair the source first.`);
    const reader = new BoltReader(bytesOfFile(file.fd!));
    const foreign = directories.find(({ log }) => log.clusterId !== migration.source.clusterId);
    const known = lastKnown(migration);
    const doubt = foreign
      ? `its log belongs to cluster ${foreign.log.clusterId}`
      : await whyNotContinued(reader, known);
    if (doubt !== undefined) {
      const problem = `${(foreign ?? file).name} is not known to continue the data of cluster ${migration.source.clusterId}: ${doubt}.`;
      takeRisk(run, 'other-data', problem, 'Check that it is the last state of the right cluster.', ofFile);
    }
    const gap = await whyNotComplete(directories, reader, known?.members ?? []);
    return await use({
      file,
      state: stateOf(reader),
      gap: gap && [`${file.name} may lack acknowledged writes: ${gap[0]}.`, gap[1]],
    });
  } finally {
    await prepared?.close();
    await original.close();
  }
}

/** The last copy may be newer than the last check. A migration of release 0.4 has only the copy. */
function lastKnown({ identity, attempt }: MigrationDocument): SourceIdentity | undefined {
  // A cutover that has failed may have been given a wrong file.
  const copied = attempt?.kind === 'rehearsal' || attempt?.state === 'committed' ? attempt.expected : null;
  if (!copied || copied.revision < (identity?.revision ?? 0)) return identity ?? undefined;
  return { members: [], samples: [], ...identity, ...copied };
}

/** Newest first. Empty if the user has named a file. */
async function readDirectories(
  cwd: string,
  { fromSnapshot = [], walDir = [] }: StoppedOptions,
): Promise<DataDirectory[]> {
  const other = fromSnapshot.find((name) => !isDataDirectory(resolve(cwd, name)));
  if (other !== undefined) {
    if (fromSnapshot.length === 1 && walDir.length === 0) return [];
    throw new UsageError(`${other} is not a data directory of etcd, which has the file member/snap/db.`);
  }
  if (walDir.length > 0 && walDir.length !== fromSnapshot.length)
    throw new UsageError('Pass one --wal-dir for each --from-snapshot, in the same order.');
  const directories = fromSnapshot.map((name, index) =>
    readDataDirectory({
      name,
      path: resolve(cwd, name),
      walDirectory: walDir[index] && resolve(cwd, walDir[index]),
    }),
  );
  return (await Promise.all(directories)).sort(newestFirst);
}
