import { ConflictError } from '../../contracts/lib/errors.ts';
import type { TenantSpec } from '../../contracts/spec/spec.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import { retryOnConflict } from '../engine/retry-on-conflict.ts';
import { wantedSpec } from '../features/1-cluster/operations/deferred.ts';
import { boundsRefusal, keepRefusal } from '../features/5-oversight/teams/bounds.ts';
import { exists, isRecent, resourcesOf } from '../features/5-oversight/teams/claims.ts';
import {
  type FootprintChange,
  raisedTotals,
  sizeRefusal,
  totalsRefusal,
} from '../features/5-oversight/teams/limits.ts';
import { footprintOf, footprintOfSpec } from '../features/5-oversight/teams/usage.ts';
import { isBeingDeleted } from '../model/deletion.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { type Team, teamOf } from '../model/team.ts';
import type { ApiDeps } from './deps.ts';
import { ApiError } from './problem.ts';
import { requireTeamLabels } from './team-labels.ts';
import { TeamReader, type TeamState } from './team-reader.ts';

type Deps = Pick<ApiDeps, 'store' | 'clock' | 'teams'>;

/** An attempt fails only because another request of the team was admitted. */
const attempts = 60;

/**
 * Wraps the store for one request, so that no route can write a record that breaks the limits or the labels of its team.
 * Repairs and recoveries run in other functions, whose stores are not wrapped.
 */
export function withinTeamLimits(deps: Deps): TenantStore {
  const { store, teams } = deps;
  if (!teams?.length) return store;
  const reader = new TeamReader(store);
  const guarded: Pick<TenantStore, 'create' | 'save'> = {
    async create(record) {
      const team = teamOf(teams, record.tenantId);
      if (team) await admit(deps, reader, team, undefined, record);
      return store.create(record);
    },
    async save(next, expectedVersion) {
      const team = teamOf(teams, next.tenantId);
      const stored = team && (await store.get(next.tenantId));
      // Otherwise the save fails, and the route tries again with the newer record.
      const isCurrent = stored?.recordVersion === expectedVersion && stored.createdAt === next.createdAt;
      if (team && isCurrent && !isBeingDeleted(next)) await admit(deps, reader, team, stored, next);
      return store.save(next, expectedVersion);
    },
  };
  return new Proxy(store, {
    get(target, name) {
      if (name === 'create' || name === 'save') return guarded[name];
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/**
 * Refuses what the write of the record would refuse, but claims nothing. For dry runs, and before a long upload.
 * @param tenant the tenant that the request starts with this spec, if it exists
 * @throws ApiError `team-limit-exceeded`
 */
export async function previewTeamLimits(
  { store, clock, teams }: Deps,
  tenantId: string,
  spec: TenantSpec,
  tenant?: TenantRecord,
): Promise<void> {
  const team = teamOf(teams, tenantId);
  if (team === undefined) return;
  const change = { tenantId, before: tenant && footprintOf(tenant), after: footprintOfSpec(spec) };
  refuse(sizeRefusal(team, change) ?? boundsRefusal(team, tenant && wantedSpec(tenant), spec));
  if (raisedTotals(team, change).length === 0) return;
  requireRoom(team, change, await new TeamReader(store).read(team), clock.now());
}

/**
 * Admits one write of a record. A team has no counter. If the write raises the usage, this adds up the team's records and
 * the *claims* of requests that have yet to write theirs. It then adds its own claim, on the condition that the team's item
 * is unchanged, and otherwise checks again. A claim stops counting when the record has reached the claim's version, or
 * after a minute, so a crash needs no cleanup.
 * @throws ApiError `team-limit-exceeded`, `label-fixed`, `throttled`
 */
async function admit(
  { store, clock }: Deps,
  reader: TeamReader,
  team: Team,
  stored: TenantRecord | undefined,
  next: TenantRecord,
): Promise<void> {
  requireTeamLabels(team, next.spec.labels, stored?.spec.labels);
  const { tenantId, recordVersion } = next;
  const change = { tenantId, before: stored && footprintOf(stored), after: footprintOf(next) };
  refuse(sizeRefusal(team, change) ?? outOfBounds(team, stored, next));
  if (raisedTotals(team, change).length === 0) return;
  const { vcpu, storageGiB } = change.after;
  await retryOnConflict(attempts, async (attempt) => {
    if (attempt > 1) await clock.sleep(attempt - 1);
    const state = await reader.read(team);
    const now = clock.now();
    requireRoom(team, change, state, now);
    const claim = { tenantId, id: next.id, recordVersion, vcpu, storageGiB, at: now.toISOString() };
    const claims = { recordVersion: state.recordVersion + 1, claims: [...claimsToKeep(state, now), claim] };
    await store.saveTeamClaims(team.name, claims, state.recordVersion);
  }).catch((error: unknown) => {
    if (!(error instanceof ConflictError)) throw error;
    throw new ApiError(
      'throttled',
      `Too many requests of team "${team.name}" are in progress. Send this one again in a few seconds.`,
      { 'retry-after': '2' },
    );
  });
}

/** A cancellation, which brings back an earlier spec, is not refused. */
function outOfBounds(team: Team, stored: TenantRecord | undefined, next: TenantRecord): string | undefined {
  const [wanted, before] = [wantedSpec(next), stored && wantedSpec(stored)];
  const earlier = stored && { ...stored.spec, ...stored.operation?.before };
  const refusal = boundsRefusal(team, before, wanted);
  return refusal && boundsRefusal(team, earlier as TenantSpec | undefined, wanted) && refusal;
}

/** @param ms from the snapshot until the end of its period @throws ApiError `team-limit-exceeded` */
export function requireTeamRetention({ teams }: Deps, tenantId: string, ms: number): void {
  const team = teamOf(teams, tenantId);
  refuse(team && keepRefusal(team, ms));
}

function requireRoom(team: Team, change: FootprintChange, { names }: TeamState, now: Date): void {
  const others = names
    .filter(({ tenantId }) => tenantId !== change.tenantId)
    .flatMap(({ found, claims }) => resourcesOf(found, claims, now) ?? []);
  refuse(totalsRefusal(team, change, others));
}

/** Until the index lists a tenant, only its claim tells that it exists. */
const claimsToKeep = ({ names }: TeamState, now: Date) =>
  names.flatMap(({ found, claims, isListed }) =>
    claims.filter((claim) => isRecent(claim, now) || (exists(found) && !isListed)),
  );

function refuse(reason: string | undefined): void {
  if (reason !== undefined) throw new ApiError('team-limit-exceeded', reason);
}
