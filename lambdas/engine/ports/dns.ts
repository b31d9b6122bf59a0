import type { Cell } from '../../model/cell.ts';
import type { DnsResult } from '../../model/dns-change.ts';

/** Cloud Map. It accepts a change of a DNS record at once, and carries it out or fails it later. */
export interface NameRegistry {
  /** Creates the tenant's DNS name if it is missing. Idempotent by tenantId. */
  ensureService(cell: Cell, tenantId: string): Promise<{ serviceId: string }>;
  /** @returns the id of the operation in progress for this member, which may be an earlier one of either kind */
  register(serviceId: string, memberName: string, ip: string): Promise<string>;
  /** @returns as `register`; undefined if Cloud Map does not know the member */
  deregister(serviceId: string, memberName: string): Promise<string | undefined>;
  /** @returns undefined while the operation is in progress, or if Cloud Map does not know it */
  result(operationId: string): Promise<DnsResult | undefined>;
  /** Member name → IP. It is not known whether unfinished and failed operations show here. */
  listInstances(serviceId: string): Promise<Record<string, string>>;
  /** Deregister all instances first. Does nothing if the service is gone. */
  deleteService(serviceId: string): Promise<void>;
}

/** DNS, as a client in the cell's VPC sees it. */
export interface Resolver {
  /** @returns the IPv4 addresses; none if the name has no records. @throws TransientError if DNS does not answer */
  addresses(name: string): Promise<string[]>;
}
