import type { UndoPreview } from '../../../client/text/data/documents.ts';
import type { useDataWorld } from './data-world.ts';
import { object } from './kubernetes-objects.ts';
import { del, put, type SyntheticBackups } from './synthetic-backups.ts';

export type Entry = readonly [key: string, value: string];
export const gone = ([key]: Entry) => key;

/** The preview of an undo to `before`, with each key's action or the reason why it is skipped. A string deletes a key. */
export const previewer =
  ({ run, json }: Omit<ReturnType<typeof useDataWorld>, 's3'>, current: () => SyntheticBackups) =>
  async (before: Entry[], changes: (Entry | string)[], ...args: string[]) => {
    const backups = current();
    await backups.ship([
      [object('namespaces/shop'), object('namespaces/kube-system'), ...before].map((entry) => put(...entry)),
    ]);
    const to = `${backups.revision}`;
    await backups.ship(changes.map((change) => (typeof change === 'string' ? del(change) : put(...change))));
    const all = [
      ...(args.some((arg) => !arg.startsWith('--')) ? [] : ['--prefix', '/registry/']),
      ...args,
      '--to',
      to,
      '--dry-run',
    ];
    const preview: UndoPreview = await json('undo', ...all);
    const fates = [
      ...preview.writes.items.map(({ key, action }) => [key, action]),
      ...preview.skipped.flatMap(({ reason, keys }) => keys.map((key) => [key, reason])),
    ];
    const byName = Object.fromEntries(fates.map(([key, fate]) => [key.split('/').at(-1), fate]));
    return { byName, text: (await run('undo', all)).out, notices: preview.notices.items };
  };
