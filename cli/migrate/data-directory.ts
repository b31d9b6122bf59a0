import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceIdentity } from '../../contracts/api/migration/source-identity.ts';
import type { BoltReader } from '../../contracts/bolt/reader.ts';
import { FieldReader } from '../../contracts/etcd/codec.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { readLog, requestsAfter, type WriteAheadLog } from '../../node-image/for-cli.ts';
import { invalidSnapshot } from '../snapshot/errors.ts';
import { storedMembersOf } from './database.ts';

/** The disk of a member of the source. */
export interface DataDirectory {
  /** As the user wrote it. */
  readonly name: string;
  readonly path: string;
  readonly walDirectory: string | undefined;
  readonly log: WriteAheadLog;
}

export const databaseIn = (path: string): string => join(path, 'member', 'snap', 'db');

export const isDataDirectory = (path: string): boolean => existsSync(databaseIn(path));

/** @throws CliError */
export async function readDataDirectory(given: Omit<DataDirectory, 'log'>): Promise<DataDirectory> {
  if (await isLocked(databaseIn(given.path)))
    throw invalidSnapshot(given, 'is in use by a running etcd. Stop all members of the source first.');
  const log = await readLog(given.path, given).catch((error: unknown) => {
    const advice = given.walDirectory
      ? ''
      : " If the member ran with etcd's --wal-dir, pass that directory as --wal-dir.";
    throw invalidSnapshot(given, `has no usable write-ahead log: ${messageOf(error)}${advice}`);
  });
  return { ...given, log };
}

/** bbolt holds a lock on its file, which Linux lists by device and inode (proc_locks(5)). */
async function isLocked(file: string): Promise<boolean> {
  const { dev, ino } = await stat(file, { bigint: true });
  const device = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)];
  const locks = await readFile('/proc/locks', 'utf8').catch(() => '');
  return locks.includes(` ${device.map((part) => part.toString(16).padStart(2, '0')).join(':')}:${ino} `);
}

/** By Raft's order of logs, and among equal ones by what is known to be committed. */
export const newestFirst = ({ log: a }: DataDirectory, { log: b }: DataDirectory): number =>
  b.last.term - a.last.term || b.last.index - a.last.index || b.state.commit - a.state.commit;

/**
 * Every acknowledged write is in the logs of a quorum. So the newest log has them all if the unread voters are too few for one.
 * @param reader the database of the first directory, whose log is the newest
 * @returns why that database is not known to have them, and what to do
 */
export async function whyNotComplete(
  directories: readonly DataDirectory[],
  reader: BoltReader,
  recorded: SourceIdentity['members'],
): Promise<[problem: string, advice: string] | undefined> {
  const [newest] = directories;
  if (newest === undefined)
    return [
      'a file has no write-ahead log, so it does not show what the cluster acknowledged later',
      "Pass the members' data directories instead.",
    ];
  const { listed, removed } = storedMembersOf(reader);
  const voters = new Set([
    ...[...listed].flatMap(([id, votes]) => (votes ? id : [])),
    ...recorded.flatMap(({ id, isLearner }) => (isLearner || removed.has(id) ? [] : id)),
  ]);
  const unread = [...voters].filter((id) => directories.every(({ log }) => log.etcdId !== id));
  const lacking = unread.length - Math.floor(voters.size / 2);
  if (lacking > 0) {
    return [
      `${unread.length} of the ${voters.size} members were not read, and may have gone on without it`,
      `Repeat --from-snapshot for the data directories of at least ${lacking} more.`,
    ];
  }
  // The newest writes of a member that was killed are only in its log.
  const applied = Number(reader.value('meta', 'consistent_index')?.readBigUInt64BE() ?? 0);
  if ((await requestsAfter(newest.path, applied, newest, mayChangeData)) === 0) return undefined;
  return [
    `it has applied its log up to entry ${applied} of ${newest.log.last.index}`,
    // etcd 3.4 saves that index only together with a change of keys or users.
    'Start the source without its clients, write one key, and stop it with SIGTERM.',
  ];
}

/**
 * Fields of `InternalRaftRequest` (api/etcdserverpb/raft_internal.proto): the header, alarms, lease checkpoints, logins,
 * reads of users and roles, and the cluster's version and members' attributes.
 */
const header = 100;
const harmless = [header, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301];

/** A request without a header is one of the v2 API. */
function mayChangeData(request: Buffer): boolean {
  const fields: number[] = [];
  for (const reader = new FieldReader(request); reader.next(); ) fields.push(reader.no);
  return fields.includes(header) && fields.some((field) => !harmless.includes(field));
}
