// Adds the usage of tenants up by team, and divides the deployment's fixed cost among them.

import type { Answer } from '../../client/api/request.ts';
import { hoursPerMonth } from '../../contracts/api/cost/prices.ts';

type Usage = Answer<'Usage'>;

export const amountNames = [
  'hours',
  'unknownHours',
  'memberHours',
  'vcpuHours',
  'memoryGiBHours',
  'storageGiBHours',
  'usd',
  'fixedUsd',
  'totalUsd',
] as const;

export type Amounts = Readonly<Record<(typeof amountNames)[number], number>>;

export interface Bill {
  readonly tenants: readonly (Usage & Amounts)[];
  /** The tenants without a team come last, under null. */
  readonly teams: readonly ({ readonly team: string | null; readonly tenants: number } & Amounts)[];
  readonly total: Amounts;
}

const rounded = (amount: number): number => Math.round(amount * 100) / 100;

const amountsOf = (amount: (name: keyof Amounts) => number): Amounts =>
  Object.fromEntries(amountNames.map((name) => [name, rounded(amount(name))])) as Amounts;

/** Totals are sums of the rounded rows, as in a spreadsheet. */
const sumOf = (rows: readonly Amounts[]): Amounts =>
  amountsOf((name) => rows.reduce((sum, row) => sum + row[name], 0));

/**
 * Each tenant bears the fixed cost in proportion to the hours that it existed. That cost counts from the start of the
 * month, or from the creation of the first tenant in it.
 * @param all the tenants of the whole deployment, unless `fixedUsdPerMonth` is 0
 * @param isShown selects the tenants of the bill
 */
export function billOf(
  all: readonly Usage[],
  { fixedUsdPerMonth, until }: { readonly fixedUsdPerMonth: number; readonly until: string },
  isShown: (tenant: Usage) => boolean,
): Bill {
  const [since = until] = all.map((tenant) => tenant.since).sort();
  const fixedUsd = ((Date.parse(until) - Date.parse(since)) / 3_600_000 / hoursPerMonth) * fixedUsdPerMonth;
  const allHours = all.reduce((sum, { hours }) => sum + hours, 0);
  const tenants = all
    .filter(isShown)
    .map((tenant) => {
      const share = rounded((fixedUsd * tenant.hours) / allHours);
      const amounts = { ...tenant, fixedUsd: share, totalUsd: rounded(tenant.usd) + share };
      return { ...tenant, ...amountsOf((name) => amounts[name]) };
    })
    .sort(inOrder);
  const teams = [...new Set(tenants.map(({ team }) => team))].map((team) => {
    const own = tenants.filter((tenant) => tenant.team === team);
    return { team, tenants: own.length, ...sumOf(own) };
  });
  return { tenants, teams, total: sumOf(tenants) };
}

const inOrder = (a: Usage, b: Usage): number =>
  Number(a.team === null) - Number(b.team === null) ||
  (a.team ?? '').localeCompare(b.team ?? '') ||
  a.tenantId.localeCompare(b.tenantId) ||
  a.since.localeCompare(b.since);
