import { allPages } from '../../client/api/client.ts';
import { type Answer, requestFor } from '../../client/api/request.ts';
import type { Api } from '../deployment/api.ts';
import { plural, table } from '../output/format.ts';

type Page = Answer<'FleetPatchPreview'>;

export interface Preview extends Omit<Page, 'cursor'> {
  readonly unreadable: NonNullable<Page['unreadable']>;
}

interface Asked {
  readonly version: string;
  readonly canary?: readonly string[] | undefined;
  readonly ignoreWindows?: boolean | undefined;
}

/** What a fleet patch would do with each tenant now. */
export async function readPreview(api: Api, { version, canary, ignoreWindows }: Asked): Promise<Preview> {
  const pages = await allPages(
    api,
    requestFor('previewFleetPatch', {
      query: {
        version,
        canary: canary?.join(',') || undefined,
        ignoreWindows: ignoreWindows ? 'true' : undefined,
      },
    }),
  );
  const { cursor: _, ...first } = pages[0]!;
  return {
    ...first,
    items: pages.flatMap(({ items }) => items),
    unreadable: pages.flatMap(({ unreadable = [] }) => unreadable),
  };
}

export function previewLines({ version, items, unreadable, blockedBy }: Preview): string[] {
  const rowsOf = (wanted: Page['items'][number]['action']) =>
    items
      .filter(({ action }) => action === wanted)
      .map((item) => [item.tenantId, item.version, item.action, item.reason ?? '']);
  const [patched, skipped] = [rowsOf('patch'), rowsOf('skip')];
  const held = [
    ...rowsOf('hold'),
    ...unreadable.map(({ tenantId }) => [tenantId, '?', 'hold', 'its record is unreadable']),
  ];
  const rows = [...patched, ...held, ...skipped];
  return [
    ...(rows.length > 0 ? [...table(['TENANT', 'VERSION', 'ACTION', 'REASON'], rows), ''] : []),
    `A fleet patch to etcd ${version} would patch ${plural(patched.length, 'tenant')}, hold ${held.length} and skip ${skipped.length}.`,
    ...(blockedBy
      ? [
          `It cannot start while the fleet patch to ${blockedBy.version} is running. To stop that: nanny fleet stop`,
        ]
      : []),
    'Nothing was changed (--dry-run).',
  ];
}
