import { NotFoundError, TransientError } from '../../contracts/lib/errors.ts';
import type { NameRegistry } from '../../lambdas/engine/ports/dns.ts';
import type { Cell } from '../../lambdas/model/cell.ts';
import type { DnsResult } from '../../lambdas/model/dns-change.ts';

export interface NameRegistryOptions {
  readonly clock: { at(ms: number, run: () => void): unknown };
  /** How long an operation takes. @default 500 */
  readonly operationMs?: () => number;
  /** Asked when an operation ends: why it fails. @default it succeeds */
  readonly failure?: (kind: 'register' | 'deregister') => string | undefined;
  /**
   * ListInstances shows what was accepted, even if the operation is in progress or has failed. It is not known which
   * way the live service behaves. @default it shows the DNS records
   */
  readonly listsAccepted?: boolean;
}

interface Service {
  readonly tenantId: string;
  /** What the DNS name resolves to: member → IP. */
  readonly instances: Map<string, string>;
  readonly accepted: Map<string, string>;
  /** Member → id of the operation in progress. */
  readonly operations: Map<string, string>;
  /** Members for which a registration was ever accepted. */
  readonly known: Set<string>;
}

/** Cloud Map in memory. Like the live service, it finishes or fails a change some time after the call. */
export class InMemoryNameRegistry implements NameRegistry {
  readonly services = new Map<string, Service>();
  readonly #results = new Map<string, DnsResult>();
  readonly #options: NameRegistryOptions;
  #operations = 0;

  constructor(options: NameRegistryOptions) {
    this.#options = options;
  }

  serviceOf(tenantId: string): { instances: ReadonlyMap<string, string> } | undefined {
    for (const service of this.services.values()) if (service.tenantId === tenantId) return service;
    return undefined;
  }

  /** Resolves a tenant's DNS name. */
  async addresses(name: string): Promise<string[]> {
    return [...(this.serviceOf(name.split('.')[0]!)?.instances.values() ?? [])];
  }

  /** Someone other than the control plane deregisters all instances of the tenant. */
  deleteRecords(tenantId: string): void {
    for (const service of this.services.values()) {
      if (service.tenantId !== tenantId) continue;
      service.instances.clear();
      service.accepted.clear();
    }
  }

  async ensureService(cell: Cell, tenantId: string): Promise<{ serviceId: string }> {
    const serviceId = `srv-${cell.id}-${tenantId}`;
    if (!this.services.has(serviceId)) {
      const empty = {
        instances: new Map(),
        accepted: new Map(),
        operations: new Map(),
        known: new Set<string>(),
      };
      this.services.set(serviceId, { tenantId, ...empty });
    }
    return { serviceId };
  }

  async register(serviceId: string, memberName: string, ip: string): Promise<string> {
    const service = this.services.get(serviceId);
    if (service === undefined) throw new NotFoundError(`Cloud Map has no service ${serviceId}.`);
    service.known.add(memberName);
    return this.#start(service, memberName, ip);
  }

  async deregister(serviceId: string, memberName: string): Promise<string | undefined> {
    const service = this.services.get(serviceId);
    return service?.known.has(memberName) ? this.#start(service, memberName, undefined) : undefined;
  }

  async result(operationId: string): Promise<DnsResult | undefined> {
    return this.#results.get(operationId);
  }

  async listInstances(serviceId: string): Promise<Record<string, string>> {
    const service = this.services.get(serviceId);
    return Object.fromEntries((this.#options.listsAccepted ? service?.accepted : service?.instances) ?? []);
  }

  async deleteService(serviceId: string): Promise<void> {
    const service = this.services.get(serviceId);
    if (service !== undefined && service.instances.size + service.operations.size > 0) {
      throw new TransientError(`Cloud Map service ${serviceId} still has instances. Try again later.`);
    }
    this.services.delete(serviceId);
  }

  /** @param ip undefined for a deregistration */
  #start(service: Service, name: string, ip: string | undefined): string {
    const running = service.operations.get(name);
    if (running !== undefined) return running;
    const { clock, operationMs = () => 500, failure } = this.#options;
    const id = `op-${++this.#operations}`;
    const apply = (to: Map<string, string>) => (ip === undefined ? to.delete(name) : to.set(name, ip));
    service.operations.set(name, id);
    apply(service.accepted);
    clock.at(operationMs(), () => {
      service.operations.delete(name);
      const problem = failure?.(ip === undefined ? 'deregister' : 'register');
      // `deleteRecords` may have cleared the accepted change meanwhile. A DNS record that exists is always listed.
      if (problem === undefined) for (const each of [service.instances, service.accepted]) apply(each);
      const state = ip === undefined ? 'deregistered' : 'registered';
      this.#results.set(id, problem === undefined ? { state } : { state: 'failed', problem });
    });
    return id;
  }
}
