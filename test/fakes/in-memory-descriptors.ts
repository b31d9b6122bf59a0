import { ConflictError, TransientError } from '../../contracts/lib/errors.ts';
import type { Descriptors, StoredDescriptor } from '../../lambdas/engine/ports/buckets.ts';
import { caKeyKey, type Descriptor } from '../../lambdas/features/2-records/backup/descriptor.ts';
import { type Claim, type Claimant, claimsOf } from '../../lambdas/features/4-lifecycle/handover/claim.ts';

export class InMemoryDescriptors implements Descriptors {
  /** By the key of the object. */
  readonly caKeys = new Map<string, string>();
  readonly stored = new Map<string, StoredDescriptor>();
  /** By the prefix of the tenant's claims. */
  readonly claims = new Map<string, Claim[]>();
  down = false;
  /** Reads still work, so the descriptor gets out of date. */
  refusesWrites = false;
  #writes = 0;

  async get(tenantId: string): Promise<StoredDescriptor | undefined> {
    if (this.down) throw new TransientError('S3 answered 503');
    return this.stored.get(tenantId);
  }

  async put(descriptor: Descriptor, etag: string | undefined): Promise<void> {
    if (this.refusesWrites) throw new TransientError('S3 answered 503');
    const { tenantId } = descriptor.tenant;
    if (this.stored.get(tenantId)?.etag !== etag) throw new ConflictError('The descriptor was changed.');
    this.stored.set(tenantId, { descriptor, etag: String(++this.#writes) });
  }

  async remove(tenantId: string): Promise<void> {
    this.stored.delete(tenantId);
  }

  async list({ after = '', limit }: { after?: string | undefined; limit?: number }): Promise<string[]> {
    return [...this.stored.keys()]
      .filter((name) => name > after)
      .sort()
      .slice(0, limit);
  }

  async getCaKey(tenantId: string, certificate: string): Promise<string | undefined> {
    return this.caKeys.get(caKeyKey(tenantId, certificate));
  }

  async putCaKey(tenantId: string, certificate: string, key: string): Promise<void> {
    this.caKeys.set(caKeyKey(tenantId, certificate), key);
  }

  async removeCaKey(tenantId: string, certificate: string): Promise<void> {
    this.caKeys.delete(caKeyKey(tenantId, certificate));
  }

  async claim(tenant: Claimant, claim: Claim): Promise<string> {
    if (this.down) throw new TransientError('S3 answered 503');
    const before = this.claims.get(claimsOf(tenant)) ?? [];
    const known = before.find(({ incarnation }) => incarnation === claim.incarnation);
    if (known === undefined) this.claims.set(claimsOf(tenant), [...before, claim]);
    return (known ?? claim).attempt;
  }

  async lastClaim(tenant: Claimant): Promise<Claim | undefined> {
    if (this.down) throw new TransientError('S3 answered 503');
    return this.claims.get(claimsOf(tenant))?.toSorted((a, b) => b.incarnation - a.incarnation)[0];
  }

  async removeClaims(tenant: Claimant): Promise<void> {
    this.claims.delete(claimsOf(tenant));
  }
}
