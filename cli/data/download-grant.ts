import { requestFor } from '../../client/api/request.ts';
import { describeBehind, isNothing } from '../../contracts/api/wording/behind.ts';
import { callOnceBackedUp } from '../deployment/catch-up.ts';
import type { DownloadGrant } from '../snapshot/download.ts';
import { fromBackupsOf } from './backup-source.ts';
import type { DataContext } from './backups.ts';

export interface DownloadRequest {
  readonly tenantId: string;
  /** The id of a deleted tenant that had this name. @default the newest tenant of the name */
  readonly deletedId?: string | undefined;
  readonly to: 'newest' | number | string | { backup: string };
  readonly acceptSuspect?: boolean | undefined;
}

/**
 * Asks for read access to one restore point, also of a hibernated or deleted tenant, and warns if its state is in doubt.
 * @returns `renew` asks for new credentials for the same state
 * @throws CliError
 */
export async function askForDownload(
  context: DataContext,
  { tenantId, deletedId, to, acceptSuspect }: DownloadRequest,
): Promise<{ grant: DownloadGrant; renew: () => Promise<DownloadGrant> }> {
  const ask = (point: typeof to) => {
    const input = { tenantId, body: { to: point, acceptSuspect } };
    return fromBackupsOf(context.api, tenantId, deletedId, (lifeId) =>
      callOnceBackedUp(
        context,
        lifeId === undefined
          ? requestFor('downloadBackup', input)
          : requestFor('downloadLife', { ...input, lifeId }),
      ),
    );
  };
  const grant = await ask(to);
  const { pin, gap, behind } = grant;
  const { progress = () => {} } = context;
  if (gap)
    progress(
      `Warning: revisions ${gap.from} to ${gap.to} are missing or damaged, so the state ends before them.`,
    );
  if (pin.doubt) progress(`Warning: this backup is suspect: ${pin.doubt}`);
  if (to === 'newest' && behind && !isNothing(behind)) progress(describeBehind(behind, tenantId));
  // The newest state keeps changing, so a renewal asks for the pinned revision.
  return { grant, renew: () => ask(to === 'newest' ? pin.expectedRevision : to) };
}
