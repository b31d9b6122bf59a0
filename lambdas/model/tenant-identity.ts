import type { Operation, TimelineEvent } from './operation.ts';
import type { Page } from './page.ts';

/** When the entry began, as a ULID. ULIDs sort by time, so the tenant's own id sorts before all of its entries. */
const began = (entry: Operation | TimelineEvent): string =>
  entry.operationId ?? ('eventId' in entry ? entry.eventId : '');

/** Whether an entry belongs to the tenant with this id, not to a deleted tenant with the same name. */
export const isOf = (id: string, entry: Operation | TimelineEvent): boolean => began(entry) >= id;

/**
 * The entries of one tenant. Pages are newest first: after the first entry of a deleted tenant there is no next page.
 * @param id undefined: entries of every tenant that ever had the name
 */
export function ownPart<T extends Operation | TimelineEvent>(page: Page<T>, id: string | undefined): Page<T> {
  if (id === undefined) return page;
  const items = page.items.filter((entry) => isOf(id, entry));
  const last = page.items.at(-1);
  return last === undefined || isOf(id, last) ? { ...page, items } : { items };
}
