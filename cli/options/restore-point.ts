import type { Answer } from '../../client/api/request.ts';
import { relativeTime } from '../../client/text/spans.ts';
import { type Backup, backupNamed, backupNameSchema } from '../../contracts/api/backups/backup.ts';
import { isWord } from '../../contracts/api/values/spec-values.ts';
import { offsetText, wallText } from '../../contracts/api/values/time-zones.ts';
import type { Api } from '../deployment/api.ts';
import { CliError, UsageError, unlessCliError } from '../system/errors.ts';
import type { CommandContext } from '../terminal/context.ts';
import { readTimeOption } from './time.ts';

type Listed = Pick<Answer<'BackupList'>, 'restorable'> & { readonly backups: readonly Backup[] };
type Point = 'newest' | number | string;

export const restorePointHelp =
  'restore point: newest, a time such as "2026-12-17 18:40" or "10m ago", a revision, or a backup ID or name';

/** A backup ID is a ULID. */
const backupId = /^[0-9A-HJKMNP-TV-Z]{26}$/i;
const revisionText = /^(?:rev(?:ision)?\s*)?(\d+)$/i;
/** From this number on (September 2001), plain digits may be a revision or seconds since 1970. */
const leastEpoch = 1_000_000_000;

/**
 * Converts `--to` to the API's form (`newest`, a revision or a time) and prints how it was interpreted.
 * @throws UsageError when the text is invalid or ambiguous
 */
export async function restorePoint(...request: Parameters<typeof readPoint>): Promise<Point> {
  const point = await readPoint(...request);
  return typeof point === 'object' ? point.revision : point;
}

/** Like `restorePoint`, but a snapshot stands for itself: a later one of the same revision may have other leases. */
export async function exactRestorePoint(
  ...request: Parameters<typeof readPoint>
): Promise<Point | { backup: string }> {
  const point = await readPoint(...request);
  return typeof point === 'object' ? { backup: point.backupId } : point;
}

/** The API gives no snapshot a name that can be read as a time. */
const timeOrProblem = (context: CommandContext, typed: string, flag?: string): Promise<string | UsageError> =>
  timeOf(context, typed, flag).catch((error: unknown) => {
    if (error instanceof UsageError && backupNameSchema.safeParse(typed).success) return error;
    throw error;
  });

/** `latest` is another word for `newest`, unless a kept snapshot has that name. */
const meansNewest = async (typed: string, keptNames: () => Promise<readonly unknown[]>): Promise<boolean> =>
  isWord(typed, 'newest') || (isWord(typed, 'latest') && !(await keptNames()).includes(typed));

async function readPoint(
  context: CommandContext,
  api: Api,
  tenantId: string,
  text: string,
  /** The id of a deleted tenant that had this name. @default the current tenant */
  deletedId?: string,
  flag = '--to',
): Promise<Point | Backup> {
  const backups = () => listBackups(api, tenantId, deletedId);
  const typed = text.trim();
  const names = async () =>
    (await backups().catch(unlessCliError))?.backups.map(({ kept }) => kept?.name) ?? [];
  if (await meansNewest(typed, names)) return 'newest';
  const [, revision] = revisionText.exec(typed) ?? [];
  const isPlain = revision !== undefined && (revision !== typed || Number(revision) < leastEpoch);
  if (isPlain) return Number(revision);
  if (backupId.test(typed)) return snapshotOf(context, tenantId, typed.toUpperCase(), await backups(), flag);
  const time = await timeOrProblem(context, typed, flag);
  if (typeof time !== 'string') {
    const list = await backups().catch((error: unknown) => {
      if (error instanceof CliError && error.code === 'invalid-request') throw error;
      return unlessCliError(error);
    });
    if (!list?.backups.some(({ kept }) => kept?.name)) throw time;
    return snapshotOf(context, tenantId, typed, list, flag);
  }
  if (revision !== undefined && Number(revision) <= ((await backups()).restorable?.revision ?? 0)) {
    throw new UsageError(
      `${flag} ${text} may mean revision ${text} or the time ${time}: write ${flag} "revision ${text}" or ${flag} ${time}.`,
    );
  }
  return shownTime(context, text, time, flag);
}

/** `--to` for tenants of another deployment, whose backups cannot be listed. @throws UsageError */
export async function remoteRestorePoint(
  context: CommandContext,
  text: string,
  keptNames: () => Promise<readonly string[]>,
): Promise<Point | { backup: string }> {
  const typed = text.trim();
  if (await meansNewest(typed, keptNames)) return 'newest';
  const [, revision] = revisionText.exec(typed) ?? [];
  if (revision === undefined) {
    const time = await timeOrProblem(context, typed);
    if (typeof time === 'string') return shownTime(context, text, time);
    if (backupId.test(typed) || (await keptNames()).includes(typed)) return { backup: typed };
    throw new UsageError(`${time.message} No kept snapshot has that name either: nanny sources`);
  }
  if (revision !== typed || Number(revision) < leastEpoch) return Number(revision);
  throw new UsageError(
    `--to ${typed} may be a revision or a time. Write --to "revision ${typed}", or a date.`,
  );
}

function shownTime(context: CommandContext, text: string, time: string, flag = '--to'): string {
  const now = context.world.now();
  const at = Date.parse(time);
  const offset = context.world.timeZone().offsetAt(at);
  const local = offset === 0 ? '' : ` (${wallText(at + offset * 60_000)}${offsetText(offset)})`;
  context.progress(`${flag} "${text}" is read as: ${time}${local}, ${relativeTime(time, now)}`);
  return time;
}

async function listBackups(api: Api, tenantId: string, deletedId: string | undefined): Promise<Listed> {
  if (deletedId === undefined) return await api.call('listBackups', { tenantId });
  const { items } = await api.call('listLives', { tenantId });
  return { backups: items.find(({ id }) => id === deletedId)?.backups ?? [], restorable: null };
}

const timeOf = async ({ world }: CommandContext, text: string, flag = '--to'): Promise<string> =>
  (await readTimeOption(world, flag, text)).toISOString();

function snapshotOf(
  context: CommandContext,
  tenantId: string,
  id: string,
  { backups }: Listed,
  flag: string,
): Backup {
  const backup = backupNamed(backups, id);
  if (backup === undefined) {
    throw new CliError(`"${tenantId}" has no backup ${id}. List the backups: nanny backup list ${tenantId}`, {
      code: 'not-found',
      about: [flag.slice(2)],
    });
  }
  context.progress(`Backup ${id} is revision ${backup.revision}, taken at ${backup.contentAt}`);
  return backup;
}
