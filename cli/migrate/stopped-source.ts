import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '../../contracts/lib/errors.ts';
import type { MigrationDocument } from '../../lambdas/features/migration/document.ts';
import { readLog, requestsAfter } from '../../node-image/src/wal/log.ts';
import type { CommandContext } from '../context.ts';
import { valuesIn } from '../snapshot/database-value.ts';
import { invalidSnapshot } from '../snapshot/errors.ts';
import { corruptMemberOf, inspectSnapshot, type SnapshotFacts } from '../snapshot/inspect.ts';
import { prepareSnapshot } from '../snapshot/prepare.ts';
import { fileSource, type SnapshotSource } from '../snapshot/source.ts';
import { progressReporter } from '../snapshot/upload.ts';
import { refusal } from './source.ts';
import { isListening } from './source-member.ts';

export interface StoppedSource {
  readonly file: SnapshotSource;
  readonly facts: SnapshotFacts;
  readonly authRevision: number;
}

/** The members of the source that still accept connections. */
export async function stillRunning({ source }: MigrationDocument): Promise<string[]> {
  const listening = await Promise.all(source.endpoints.map(isListening));
  return source.endpoints.filter((_, index) => listening[index]);
}

/**
 * Opens and checks the last state of a source that has been stopped: a snapshot, or a member's data directory.
 * @throws CliError
 */
export async function withStoppedSource<T>(
  context: CommandContext,
  migration: MigrationDocument,
  from: string,
  use: (stopped: StoppedSource) => Promise<T>,
): Promise<T> {
  const { cwd, env } = context.world;
  const running = await stillRunning(migration);
  if (running.length > 0)
    throw refusal(
      `The source still runs at ${running.join(', ')}, so ${from} may lack writes. Stop all its members first.`,
    );
  const path = resolve(cwd, from);
  const database = join(path, 'member', 'snap', 'db');
  const isDirectory = existsSync(database);
  const original = await fileSource(isDirectory ? database : path, from);
  let prepared: SnapshotSource | undefined;
  try {
    prepared = await prepareSnapshot(original, {
      // Free pages are not copied, so only the API can tell whether the data fits.
      quotaMiB: 2 ** 16,
      temporaryDirectory: env.TMPDIR || tmpdir(),
      onProgress: progressReporter(context, 'Reading', original),
    });
    const file = prepared ?? original;
    const facts = await inspectSnapshot(file, progressReporter(context, 'Checking', file));
    const number = async (bucket: string, key: string) =>
      Number((await valuesIn(file)(bucket, key))?.readBigUInt64BE() ?? 1);
    if (isDirectory)
      await requireApplied(
        context,
        { path, name: from },
        migration,
        facts,
        await number('meta', 'consistent_index'),
      );
    const corrupt = corruptMemberOf(facts);
    if (corrupt !== undefined)
      throw invalidSnapshot(file, `has the alarm CORRUPT for member ${corrupt}. Repair the source first.`);
    const known = Math.max(migration.rehearsal?.revision ?? 0, migration.attempt?.expected?.revision ?? 0);
    if (facts.revision < known)
      throw invalidSnapshot(
        file,
        `ends at revision ${facts.revision}, but the source has already been at ${known}.`,
      );
    return await use({ file, facts, authRevision: await number('auth', 'authRevision') });
  } finally {
    await prepared?.close();
    await original.close();
  }
}

/** The newest writes of a member that was killed are only in its write-ahead log. */
async function requireApplied(
  { progress }: CommandContext,
  directory: { readonly path: string; readonly name: string },
  { source }: MigrationDocument,
  { etcdVersion }: SnapshotFacts,
  applied: number,
): Promise<void> {
  const log = await readLog(directory.path).catch((error: unknown) => {
    throw invalidSnapshot(directory, `has no usable write-ahead log: ${messageOf(error)}`);
  });
  if (log.clusterId !== source.clusterId)
    throw invalidSnapshot(
      directory,
      `belongs to cluster ${log.clusterId}, but the source is cluster ${source.clusterId}.`,
    );
  // Members that stop together hand over their leadership, which leaves empty entries.
  if ((await requestsAfter(directory.path, applied)) === 0) return;
  const gap = `has applied its log up to entry ${applied} of ${log.last.index}`;
  // etcd 3.4 saves the index only together with a change of keys or users.
  if (etcdVersion.startsWith('3.4.'))
    return progress(
      `Warning: ${directory.name} ${gap}. That is usual for etcd 3.4, and loses nothing if etcd was stopped with SIGTERM.`,
    );
  throw invalidSnapshot(
    directory,
    `${gap}, so its database may lack acknowledged writes. Use another member, or start the source without its clients and stop it with SIGTERM.`,
  );
}
