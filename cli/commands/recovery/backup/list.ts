import { type Answer, requestFor } from '../../../../client/api/request.ts';
import { describeGap } from '../../../../client/text/gaps.ts';
import { relativeTime } from '../../../../client/text/spans.ts';
import type { Backup } from '../../../../contracts/api/backups/backup.ts';
import { deletedIdOf, type FromDeletedOptions, withFromDeleted } from '../../../options/from-deleted.ts';
import { expiryText } from '../../../options/keep.ts';
import { clockTime, describeBytes, plural, table } from '../../../output/format.ts';
import { examples } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

type BackupList = Answer<'BackupList'>;

export function defineBackupList(define: Define): void {
  define<CommonOptions & FromDeletedOptions>(
    'list <tenant>',
    (command) =>
      withFromDeleted(command)
        .description('list backups, the restorable time range and verification results')
        .addHelpText('after', examples('backup list acme', 'backup list acme --json')),
    async (context, options, tenantId) => {
      const api = await context.api();
      const lifeId = deletedIdOf(options, tenantId);
      const list = await api.call(
        lifeId === undefined
          ? requestFor('listBackups', { tenantId })
          : requestFor('listBackupsOfLife', { tenantId, lifeId }),
      );
      context.print(list, () => backupLines(tenantId, list, context.world.now()));
    },
  );
}

function backupLines(tenantId: string, list: BackupList, now: Date): string[] {
  const { backups, restorable, gaps, rpoSeconds, rpoAt, trouble, nextFullAt, holder, unchecked } = list;
  const lines =
    backups.length === 0
      ? [`"${tenantId}" has no backup yet.`]
      : [
          ...table(
            ['ID', 'TAKEN', 'REVISION', 'SIZE', 'KIND', 'NAME', 'EXPIRES', 'VERIFICATION'],
            backups.map((backup) => [
              backup.backupId,
              clockTime(backup.contentAt, now),
              String(backup.revision),
              describeBytes(backup.bytes),
              backup.reason,
              backup.kept?.name ?? '-',
              expiryText(backup, now),
              verificationOf(backup, now),
            ]),
          ),
          '',
        ];
  if (restorable !== null) {
    const { from, until, revision } = restorable;
    lines.push(
      `Restorable  every second from ${clockTime(from, now)} to ${clockTime(until, now)} (revision ${revision})${gaps.length > 0 ? ', except:' : ''}`,
      ...gaps.map((gap) => `Gap         ${describeGap(gap, (at) => clockTime(at, now))}`),
    );
  }
  if (list.earlierFrom)
    lines.push(
      `Earlier     times since ${clockTime(list.earlierFrom, now)}, of an earlier cluster. To check one: nanny restore ${tenantId} --to <time> --dry-run`,
    );
  if (backups.length > 0 && backups.every(({ damaged }) => damaged !== undefined))
    lines.push('Restorable  nothing: every full snapshot is damaged or missing');
  if (rpoSeconds !== null && rpoAt !== null) {
    const seen = `${clockTime(rpoAt, now)}, the time of the last check`;
    lines.push(
      `RPO         at most ${plural(rpoSeconds, 'second')} of writes, if every member had been lost at ${seen}`,
    );
  }
  // Without a next snapshot, no cluster is running that could lose writes.
  if (holder === null && nextFullAt !== null && backups.length > 0)
    lines.push('RPO         all writes since the last snapshot: no member is shipping changes');
  if (nextFullAt !== null) lines.push(`Next        full snapshot ${relativeTime(nextFullAt, now)}`);
  if (trouble !== null) lines.push(`Problem     ${trouble}`);
  if (list.movedFrom)
    lines.push(
      `Earlier     backups from before the move: nanny backup list ${list.movedFrom.tenantId} --url ${list.movedFrom.url}`,
    );
  if (unchecked) lines.push(`Unchecked   ${unchecked}`);
  return lines;
}

function verificationOf(
  { damaged, doubted, mismatch, damagedSegments = [], proof }: Backup,
  now: Date,
): string {
  if (damaged !== undefined) return `DAMAGED: ${damaged.problem}`;
  if (mismatch !== undefined) return `MISMATCH: ${mismatch.problem}`;
  if (doubted !== undefined) return `SUSPECT: ${doubted.problem}`;
  const broken =
    damagedSegments.length > 0 ? [`${plural(damagedSegments.length, 'later delta')} DAMAGED`] : [];
  const restored =
    proof === undefined
      ? []
      : [
          `${plural(proof.keys, 'key')} restored ${relativeTime(proof.at, now)} in ${proof.seconds.toFixed(1)} s`,
        ];
  return [...restored, ...broken].join('; ') || '-';
}
