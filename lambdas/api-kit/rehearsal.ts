/** Runs the handler of a request up to the write of its record. Nothing is written. */

import type { TenantStore } from '../engine/ports/tenant-store.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ApiDeps } from './deps.ts';
import type { Context } from './endpoint.ts';
import { withinTeamLimits } from './team-limits.ts';

/** Ends a handler that has accepted its request. */
class Accepted extends Error {
  readonly record: TenantRecord | undefined;

  constructor(record?: TenantRecord) {
    super('The request was accepted.');
    this.record = record;
  }
}

const isRead = (method: string): boolean => /^(get|list|count|reservations$)/.test(method);

/** What a handler gets instead of a write. Every other write is an error. */
const standIns: Partial<TenantStore> = {
  create: (record) => Promise.reject(new Accepted(record)),
  save: (record) => Promise.reject(new Accepted(record)),
  // Only a request that changes nothing stores an operation without a record.
  putOperation: () => Promise.reject(new Accepted()),
  // The handler has checked the cell's load by then.
  reserveCell: async () => true,
  releaseCell: async () => {},
};

function refuse(effect: string): never {
  throw new Error(`A dry run has tried to use ${effect}.`);
}

/** Dependencies that change nothing. Each read is made once, so that all checks of a dry run see the same state. */
export function withoutEffects(deps: ApiDeps): ApiDeps {
  const answers = new Map<string, unknown>();
  const store = new Proxy(deps.store, {
    get(target, name: keyof TenantStore) {
      if (!isRead(name)) return standIns[name] ?? (async () => refuse(name));
      return (...args: unknown[]) => {
        const key = JSON.stringify([name, args]);
        if (!answers.has(key)) answers.set(key, Reflect.apply(target[name], target, args));
        return answers.get(key);
      };
    },
  });
  return { ...deps, store, dispatcherOf: () => refuse('a queue'), rebuild: () => refuse('a function') };
}

/** The same dependencies, in which a tenant has this record. */
export const withRecord = (deps: ApiDeps, record: TenantRecord): ApiDeps => ({
  ...deps,
  store: new Proxy(deps.store, {
    get: (target, name) =>
      name === 'get'
        ? async (tenantId: string) => (tenantId === record.tenantId ? record : target.get(tenantId))
        : Reflect.get(target, name),
  }),
});

const noTotals = { tenants: undefined, vcpu: undefined, storageGiB: undefined };

/**
 * The totals of teams are not checked, because they depend on the other changes of the dry run.
 * @param context with dependencies from `withoutEffects`
 * @returns the record that the request would write, if any
 * @throws what the request would be refused with
 */
export async function rehearse(
  { deps, caller }: Context,
  handle: (context: Context) => Promise<unknown>,
): Promise<TenantRecord | undefined> {
  const teams = (deps.teams ?? []).map((team) => ({ ...team, limits: { ...team.limits, ...noTotals } }));
  try {
    await handle({ deps: { ...deps, store: withinTeamLimits({ ...deps, teams }) }, caller });
    return undefined;
  } catch (error) {
    if (error instanceof Accepted) return error.record;
    throw error;
  }
}
