import { ConflictError, LeaseLostError } from '../../contracts/lib/errors.ts';
import { oneAtATime } from '../../contracts/lib/one-at-a-time.ts';
import { controllerOf } from '../engine/activity-of.ts';
import { nextSweep } from '../engine/age.ts';
import type { Clock } from '../engine/ports/clock.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import { saveTenant } from '../engine/save-tenant.ts';
import { withoutGap } from '../features/3-maintenance/repair/gap.ts';
import type { ControllerName } from '../model/controller-name.ts';
import { dueAt, isLeased, withMessage } from '../model/record/engine.ts';
import type { Mutation, TenantRecord } from '../model/record/tenant.ts';

/**
 * How long a lease holder may be silent before another function takes over. Every save renews the lease, and so does a
 * heartbeat during a long step. It therefore only has to outlast a short stall, and a crashed function delays a tenant
 * no longer than this. A holder that was merely slow is harmless: steps are idempotent, and its saves are refused.
 */
export const leaseMs = 8_000;

const heartbeatMs = 1_000;
/** The heartbeat renews the lease if less than this is left. */
const renewBelowMs = 5_000;

const conflictAttempts = 12;

export interface LeaseDeps {
  readonly store: TenantStore;
  readonly clock: Clock;
}

export type Acquired =
  | { readonly kind: 'held'; readonly held: HeldTenant }
  | { readonly kind: 'busy'; readonly tenant: TenantRecord }
  | { readonly kind: 'gone' }
  | { readonly kind: 'other-controller'; readonly tenant: TenantRecord };

/** A tenant whose lease we hold. `tenant()` is the newest record that we know. */
export interface HeldTenant {
  tenant(): TenantRecord;
  readonly fence: number;
  /** Reads the record again. @throws LeaseLostError */
  refresh(): Promise<void>;
  /**
   * Applies `mutate` to the newest record and saves it, retrying after each conflict (the join function writes the same
   * record). It never saves after the lease was lost or another controller became responsible.
   * @returns false if the mutation no longer applies
   * @throws LeaseLostError
   */
  save(mutate: Mutation, options?: { anyController?: boolean }): Promise<boolean>;
  /** Makes sure that the lease is ours and will be for some seconds. @throws LeaseLostError */
  ensure(): Promise<void>;
  /** @param messageFor the function to which a message for that time has been sent */
  release(nextCheckAt: Date, messageFor?: ControllerName): Promise<void>;
  /** Saves a last mutation and releases in one write. */
  finish(mutate: (tenant: TenantRecord) => TenantRecord, nextCheckAt: Date): Promise<void>;
  /** Lets the lease expire, for a holder that cannot continue. */
  abandon(): void;
  /** Deletes the record while the lease is ours. @throws LeaseLostError */
  remove(): Promise<void>;
}

const iso = (at: number): string => new Date(at).toISOString();

export async function acquire(
  deps: LeaseDeps,
  tenantId: string,
  holder: string,
  controller: ControllerName,
): Promise<Acquired> {
  for (let attempt = 1; ; attempt++) {
    const stored = await deps.store.get(tenantId);
    if (stored === undefined) return { kind: 'gone' };
    if (controllerOf(stored) !== controller) return { kind: 'other-controller', tenant: stored };
    const now = deps.clock.now().getTime();
    if (isLeased(stored, deps.clock.now())) {
      return { kind: 'busy', tenant: stored };
    }
    const fence = stored.fence + 1;
    const tenant: TenantRecord = {
      // After a crash, the sweep finds the tenant as soon as the lease has expired.
      ...dueAt(withoutGap(stored, deps.clock.now()), nextSweep(stored, now + leaseMs, deps.clock.now())),
      fence,
      lease: { holder, fence, expiresAt: iso(now + leaseMs) },
    };
    try {
      return { kind: 'held', held: hold(deps, await saveTenant(deps, stored, tenant), fence, controller) };
    } catch (error) {
      throwUnlessRepeatable(error, attempt);
    }
  }
}

function hold(
  deps: LeaseDeps,
  acquired: TenantRecord,
  fence: number,
  controller: ControllerName,
): HeldTenant {
  const holder = acquired.lease!.holder;
  const tenantId = acquired.tenantId;
  let current = acquired;
  let over = false;

  /** Heartbeat and work save one after the other, so that they do not conflict with each other. */
  const inTurn = oneAtATime();

  const read = async (): Promise<TenantRecord> => {
    const stored = await deps.store.get(tenantId);
    if (stored?.lease?.holder !== holder || stored.lease.fence !== fence) {
      throw new LeaseLostError(`Another function has taken over ${tenantId}.`);
    }
    return stored;
  };

  const write = (mutate: Mutation, options: { anyController?: boolean } = {}): Promise<boolean> =>
    inTurn(() => writeNow(mutate, options));

  const writeNow = async (mutate: Mutation, options: { anyController?: boolean }): Promise<boolean> => {
    for (let attempt = 1; ; attempt++) {
      if (attempt > 1) current = await read();
      if (!options.anyController && controllerOf(current) !== controller) return false;
      const mutated = mutate(current);
      if (mutated === undefined) return false;
      try {
        current = await saveTenant(deps, current, mutated);
        return true;
      } catch (error) {
        throwUnlessRepeatable(error, attempt);
      }
    }
  };

  const renewed = (tenant: TenantRecord): TenantRecord => {
    const now = deps.clock.now();
    const expires = now.getTime() + leaseMs;
    return {
      ...dueAt(tenant, nextSweep(tenant, expires, now)),
      lease: { holder, fence, expiresAt: iso(expires) },
    };
  };

  const renew = async (): Promise<void> => {
    const left = Date.parse(current.lease!.expiresAt) - deps.clock.now().getTime();
    if (left < renewBelowMs) await writeNow(renewed, { anyController: true });
  };

  const beat = async (): Promise<void> => {
    for (;;) {
      await deps.clock.sleep(heartbeatMs);
      if (over) return;
      await inTurn(async () => {
        if (!over) await renew();
      });
    }
  };
  // The next save hits the same error and reports it.
  beat().catch(() => undefined);

  const end = async (last: Mutation): Promise<void> => {
    over = true;
    await write(last, { anyController: true });
  };

  return {
    tenant: () => current,
    fence,
    refresh: () =>
      inTurn(async () => {
        current = await read();
      }),
    save: (mutate, options) =>
      write((tenant) => {
        const mutated = mutate(tenant);
        return mutated && renewed(mutated);
      }, options),
    ensure: () => inTurn(renew),
    release: (at, messageFor) =>
      end((tenant) =>
        released(messageFor ? withMessage(tenant, messageFor, at) : tenant, at, deps.clock.now()),
      ),
    finish: (mutate, nextCheckAt) => end((tenant) => released(mutate(tenant), nextCheckAt, deps.clock.now())),
    abandon: () => {
      over = true;
    },
    remove: () => {
      over = true;
      return inTurn(async () => {
        for (let attempt = 1; ; attempt++) {
          if (attempt > 1) current = await read();
          try {
            return await deps.store.remove(tenantId, current.recordVersion);
          } catch (error) {
            throwUnlessRepeatable(error, attempt);
          }
        }
      });
    },
  };
}

/** A conditional write is repeated only after a conflict, and at most `conflictAttempts` times. */
function throwUnlessRepeatable(error: unknown, attempt: number): void {
  if (!(error instanceof ConflictError) || attempt >= conflictAttempts) throw error;
}

const released = ({ lease: _lease, ...tenant }: TenantRecord, nextCheckAt: Date, now: Date): TenantRecord =>
  dueAt(tenant, nextSweep(tenant, nextCheckAt.getTime(), now));
