import type { Log } from '../../contracts/lib/log.ts';
import type { BackupObjects, Descriptors, StorageAccess } from '../../lambdas/engine/ports/buckets.ts';
import type { Ids } from '../../lambdas/engine/ports/clock.ts';
import type { NameRegistry } from '../../lambdas/engine/ports/dns.ts';
import type { NannyClient } from '../../lambdas/engine/ports/nanny.ts';
import type { KeyVault } from '../../lambdas/engine/ports/pki.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';
import type { createFakePki } from '../../test/fakes/fake-pki.ts';
import type { SimTask } from '../../test/fakes/sim/sim-ecs.ts';
import type { SimMembers } from '../../test/fakes/sim/sim-members.ts';
import type { VirtualClock } from '../../test/fakes/sim/virtual-clock.ts';
import type { Account } from './account.ts';
import type { FleetAlarms } from './alarms.ts';

/** What the cells of a simulated deployment share. */
export interface CellHost {
  readonly clock: VirtualClock;
  readonly account: Account;
  readonly alarms: FleetAlarms;
  readonly store: TenantStore;
  readonly names: NameRegistry;
  readonly log: Log;
  readonly shared: {
    readonly ids: Ids;
    readonly log: Log;
    readonly pki: ReturnType<typeof createFakePki>;
    readonly descriptors: Descriptors;
    readonly vault: KeyVault;
    readonly storage: StorageAccess;
    readonly nannies: NannyClient;
  };
  readonly problems: string[];
  readonly isLimited: boolean;
  readonly deadZone: string | undefined;
  onLaunched(task: SimTask): void;
  membersOf(task: SimTask): SimMembers;
  objectsOf(tenantId: string | undefined): BackupObjects;
  ensureAlarms(tenantId: string): Promise<unknown>;
  invoke<T>(run: (deadline: Date) => Promise<T>, timeoutMs: number): Promise<T>;
}
