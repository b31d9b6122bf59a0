import type { Volumes } from '../../../engine/ports/tasks.ts';
import type { Handlers } from '../../../engine/step-handler.ts';
import type { Cell } from '../../../model/cell.ts';

export interface RemoveDeps {
  readonly cell: Cell;
  readonly volumes: Pick<Volumes, 'remove'>;
}

export function removeDisksHandlers({ cell, volumes }: RemoveDeps) {
  return {
    async 'remove-disks'({ volumeIds }) {
      for (const volumeId of volumeIds) await volumes.remove(cell, volumeId);
      return { message: describeRemoved(volumeIds) };
    },
  } satisfies Handlers;
}

export const describeRemoved = (volumeIds: readonly string[]): string =>
  `${volumeIds.length === 1 ? 'A disk' : `${volumeIds.length} disks`} of former members removed: ${[...volumeIds].sort().join(', ')}.`;
