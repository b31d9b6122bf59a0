import { orUnreadable, UnreadableRecordError } from '../../contracts/lib/errors.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import type { Found } from '../features/5-oversight/teams/claims.ts';
import type { Team } from '../model/team.ts';
import type { TeamClaim } from '../model/team-claims.ts';

/** A name of a team that is in use, or that a request has claimed. */
export interface TeamName {
  readonly tenantId: string;
  readonly found: Found;
  readonly claims: readonly TeamClaim[];
  /** Whether the index of names has it. The index lags behind the records. */
  readonly isListed: boolean;
}

export interface TeamState {
  /** Of the team's claims; 0 if it never had any. */
  readonly recordVersion: number;
  /** Sorted by name. */
  readonly names: readonly TeamName[];
}

/**
 * Reads teams for one request. It reads each record only once, and the claims every time: whatever raises the usage
 * meanwhile leaves a claim that outlasts this request.
 */
export class TeamReader {
  readonly #store: TenantStore;
  readonly #found = new Map<string, Promise<Found>>();
  #listed: Promise<readonly string[]> | undefined;

  constructor(store: TenantStore) {
    this.#store = store;
  }

  async read({ name, prefix }: Team): Promise<TeamState> {
    this.#listed ??= this.#listAll();
    const [all, stored] = await Promise.all([this.#listed, this.#store.getTeamClaims(name)]);
    const { recordVersion = 0, claims = [] } = stored ?? {};
    const listed = new Set(all);
    const own = [...new Set([...all, ...claims.map(({ tenantId }) => tenantId)])]
      .filter((tenantId) => tenantId.startsWith(prefix))
      .sort();
    const names = await Promise.all(
      own.map(async (tenantId) => ({
        tenantId,
        found: await this.#find(tenantId),
        claims: claims.filter((claim) => claim.tenantId === tenantId),
        isListed: listed.has(tenantId),
      })),
    );
    return { recordVersion, names };
  }

  async #listAll(): Promise<string[]> {
    const names: string[] = [];
    let cursor: string | undefined;
    do {
      const page = await this.#store.list({ limit: 1_000, ...(cursor !== undefined && { cursor }) });
      names.push(...page.items);
      cursor = page.cursor;
    } while (cursor !== undefined);
    return names;
  }

  #find(tenantId: string): Promise<Found> {
    const found = this.#found.get(tenantId) ?? this.#readName(tenantId);
    this.#found.set(tenantId, found);
    return found;
  }

  async #readName(tenantId: string): Promise<Found> {
    const tenant = await orUnreadable(this.#store.get(tenantId));
    if (tenant instanceof UnreadableRecordError) return { isUnreadable: true };
    if (tenant !== undefined) return { tenant };
    const tombstone = await orUnreadable(this.#store.getTombstone(tenantId));
    return tombstone instanceof UnreadableRecordError ? {} : { deletedId: tombstone?.id };
  }
}
