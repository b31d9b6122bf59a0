import { allPages } from '../../client/api/client.ts';
import { type Answer, requestFor } from '../../client/api/request.ts';
import { monthlyCost } from '../../client/text/teams.ts';
import { describeBytes, plural } from '../output/format.ts';
import { unlessCliError } from '../system/errors.ts';
import type { Api } from './api.ts';

export type DeletedTenant = Answer<'DeletedTenantPage'>['items'][number];

/** All pages of the list of deleted tenants, or of those of one team. */
export async function listDeleted(api: Pick<Api, 'call'>, team?: string) {
  const request =
    team === undefined ? requestFor('listDeletedTenants') : requestFor('listTeamDeletedTenants', { team });
  const pages = await allPages(api, request);
  return {
    items: pages.flatMap(({ items }) => items),
    unreadable: pages.flatMap(({ unreadable = [] }) => unreadable),
  };
}

/** A few small snapshots cost less than a cent. */
export const storageCost = (usd: number): string => (usd > 0 && usd < 0.01 ? '< $0.01' : monthlyCost(usd));

/** One line about the data of deleted tenants, for reports that leave it out. Undefined if there is no such data. */
export async function deletedDataNote(api: Pick<Api, 'call'>, team?: string): Promise<string | undefined> {
  const list = await listDeleted(api, team).catch(unlessCliError);
  if (list === undefined) return 'Deleted tenants may still have data. To list them: nanny deleted';
  const left = list.items.filter(({ erasedAt }) => erasedAt === null);
  const count = left.length + list.unreadable.length;
  if (count === 0) return undefined;
  const bytes = left.reduce((sum, each) => sum + each.bytes, 0);
  const usd = left.reduce((sum, each) => sum + each.usdPerMonth, 0);
  return `${plural(count, 'deleted tenant')} still ${count === 1 ? 'has' : 'have'} data: ${describeBytes(bytes)} of snapshots, ${storageCost(usd)} a month. For details: nanny deleted`;
}
