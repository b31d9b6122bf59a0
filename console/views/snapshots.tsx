import { useState } from 'preact/hooks';
import { disruptiveActions } from '../../client/text/disruptive.ts';
import { isKeptAt } from '../../contracts/api/backups/kept-at.ts';
import { expiryText, keepFields, planKeep, planRelease } from '../model/snapshots.ts';
import { clock, bytes as formatBytes, plural } from '../model/time.ts';
import type { Backup, BackupList } from '../model/types.ts';
import { ActionDialog } from './dialog.tsx';
import { Icon } from './icon.tsx';
import { Panel } from './parts.tsx';

interface SnapshotsProps {
  readonly list: BackupList;
  readonly now: number;
  /** The ID of the snapshot that would be restored. */
  readonly selected: string | undefined;
  readonly onSelect: (backup: Backup) => void;
  readonly onChanged: () => void;
}

export function Snapshots({
  list: { backups, movedFrom },
  now,
  selected,
  onSelect,
  onChanged,
}: SnapshotsProps) {
  const [showsAll, setShowsAll] = useState(false);
  const shown = backups.filter(({ kept }, n) => showsAll || n < 50 || kept);
  return (
    <Panel title="Full snapshots" class="snapshots">
      {backups.length === 0 ? (
        <p class="empty">There are no snapshots yet.</p>
      ) : (
        <p class="note">Select a snapshot to restore, keep or release it.</p>
      )}
      <ul>
        {shown.map((backup) => (
          <li key={backup.backupId}>
            <button
              type="button"
              class="quiet"
              aria-pressed={backup.backupId === selected}
              onClick={() => onSelect(backup)}
            >
              {clock(backup.contentAt, now)}
            </button>
            <span>
              revision {backup.revision.toLocaleString('en')}, {formatBytes(backup.bytes)},{' '}
              {backup.kept?.name ? <b>{backup.kept.name}</b> : backup.reason}
              {isKeptAt(backup, new Date(now)) && ', kept'}, {expiryText(backup, now)}
            </span>
            <Verification {...backup} />
            {backup.backupId === selected && (
              <Keeping backup={backup} now={new Date(now)} onChanged={onChanged} />
            )}
          </li>
        ))}
      </ul>
      {shown.length < backups.length && (
        <button type="button" onClick={() => setShowsAll(true)}>
          Show all {backups.length}
        </button>
      )}
      {movedFrom && (
        <p class="note">
          The backups from before the move belong to "{movedFrom.tenantId}" at {movedFrom.url}.
        </p>
      )}
    </Panel>
  );
}

function Keeping({
  backup,
  now,
  onChanged,
}: {
  readonly backup: Backup;
  readonly now: Date;
  readonly onChanged: () => void;
}) {
  const [open, setOpen] = useState<'keep' | 'release'>();
  const isKept = isKeptAt(backup, now);
  const onDone = (isDone: boolean) => {
    setOpen(undefined);
    if (isDone) onChanged();
  };
  return (
    <div class="choices">
      <button type="button" onClick={() => setOpen('keep')}>
        {isKept ? 'Keep longer' : 'Keep'}
      </button>
      {isKept && (
        <button type="button" class="danger" onClick={() => setOpen('release')}>
          Release
        </button>
      )}
      {open === 'keep' && (
        <ActionDialog
          title="Keep snapshot"
          description="Nothing deletes the snapshot in this time, not even the deletion of its tenant. It never expires sooner than before."
          fields={keepFields(backup)}
          plan={(values) => planKeep(backup, values, now)}
          onDone={onDone}
        />
      )}
      {open === 'release' && (
        <ActionDialog
          title="Release snapshot"
          description={disruptiveActions.release.effect}
          name={backup.kept?.name ?? backup.tenantId}
          fields={[]}
          plan={() => planRelease(backup)}
          onDone={onDone}
        />
      )}
    </div>
  );
}

/** A later finding overrules an earlier verification. */
function Verification({
  proof,
  damaged,
  mismatch,
  doubted,
}: Pick<Backup, 'proof' | 'damaged' | 'mismatch' | 'doubted'>) {
  const fault = damaged ?? mismatch ?? doubted;
  if (!fault && !proof) return null;
  return (
    <span class={`state ${fault ? 'is-unhealthy' : ''}`}>
      <Icon name={fault ? 'unhealthy' : 'healthy'} />
      {fault
        ? `${damaged ? 'Damaged' : 'Suspect'}: ${fault.problem}`
        : `Verified: ${plural(proof?.keys ?? 0, 'key')} ${proof?.witness ? 'compared' : 'restored'}`}
    </span>
  );
}
