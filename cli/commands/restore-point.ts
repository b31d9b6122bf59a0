import { routes } from '../../lambdas/api-client/generated/routes.ts';
import type { Answer } from '../../lambdas/api-client/request.ts';
import { relativeTime } from '../../lambdas/text/spans.ts';
import { UnclearText } from '../../lambdas/text/unclear.ts';
import type { Api } from '../api.ts';
import type { CommandContext } from '../context.ts';
import { CliError, UsageError } from '../errors.ts';

type Listed = Pick<Answer<'BackupList'>, 'backups' | 'restorable'>;

export const restorePointHelp =
  'restore point: newest, a time such as "2026-12-17 18:40" or "10m ago", a revision, or a backup ID';

/** A backup ID is a ULID. */
const backupId = /^[0-9A-HJKMNP-TV-Z]{26}$/i;
const revisionText = /^(?:rev(?:ision)?\s*)?(\d+)$/i;
/** From this number on (September 2001), plain digits may be a revision or seconds since 1970. */
const leastEpoch = 1_000_000_000;

/**
 * Converts `--to` to the API's form (`newest`, a revision or a time) and prints how it was interpreted.
 * @throws UsageError when the text is invalid or ambiguous
 */
export async function restorePoint(
  context: CommandContext,
  api: Api,
  tenantId: string,
  text: string,
  /** The id of a deleted tenant that had this name. @default the current tenant */
  deletedId?: string,
  flag = '--to',
): Promise<'newest' | number | string> {
  const backups = () => listBackups(api, tenantId, deletedId);
  const typed = text.trim();
  if (typed.toLowerCase() === 'newest') return 'newest';
  const [, revision] = revisionText.exec(typed) ?? [];
  const isPlain = revision !== undefined && (revision !== typed || Number(revision) < leastEpoch);
  if (isPlain) return Number(revision);
  if (backupId.test(typed)) return revisionOf(context, tenantId, typed.toUpperCase(), await backups());
  const time = await timeOf(context, typed, flag);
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
): Promise<'newest' | number | string> {
  const typed = text.trim();
  if (typed.toLowerCase() === 'newest') return 'newest';
  const [, revision] = revisionText.exec(typed) ?? [];
  if (revision === undefined) return shownTime(context, text, await timeOf(context, typed));
  if (revision !== typed || Number(revision) < leastEpoch) return Number(revision);
  throw new UsageError(
    `--to ${typed} may be a revision or a time. Write --to "revision ${typed}", or a date.`,
  );
}

function shownTime(context: CommandContext, text: string, time: string, flag = '--to'): string {
  const now = context.world.now();
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const local = new Date(time).toLocaleString('en-CA', { hour12: false, timeZoneName: 'short' });
  context.progress(
    `${flag} "${text}" is read as: ${time}${zone === 'UTC' ? '' : ` (${local})`}, ${relativeTime(time, now)}`,
  );
  return time;
}

async function listBackups(api: Api, tenantId: string, deletedId: string | undefined): Promise<Listed> {
  if (deletedId === undefined) return await api.call(routes.listBackups({ tenantId }));
  const { items } = await api.call(routes.listLives({ tenantId }));
  return { backups: items.find(({ id }) => id === deletedId)?.backups ?? [], restorable: null };
}

async function timeOf({ world }: CommandContext, text: string, flag = '--to'): Promise<string> {
  const { readPastTime } = await import('../../lambdas/text/times.ts');
  try {
    const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    return readPastTime(text, { now: world.now(), zone }).toISOString();
  } catch (error) {
    if (error instanceof UnclearText) throw new UsageError(`${flag} "${text}" ${error.message}.`);
    throw error;
  }
}

function revisionOf(context: CommandContext, tenantId: string, id: string, { backups }: Listed): number {
  const backup = backups.find((entry) => entry.backupId === id);
  if (backup === undefined) {
    throw new CliError(`"${tenantId}" has no backup ${id}. List the backups: nanny backup list ${tenantId}`, {
      code: 'not-found',
    });
  }
  context.progress(`Backup ${id} is revision ${backup.revision}, taken at ${backup.contentAt}`);
  return backup.revision;
}
