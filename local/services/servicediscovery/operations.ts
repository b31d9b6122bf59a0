import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { AwsError } from '../../aws/service.ts';
import { openStateFile, type StateFile } from '../../aws/state-file.ts';
import type { Faults } from '../../chaos/faults.ts';
import type { MapService, NameMap } from './registry.ts';

export interface Operation {
  readonly id: string;
  readonly serviceId: string;
  readonly instanceId: string;
  /** Absent for a deregistration. */
  readonly attributes?: Record<string, string> | undefined;
  readonly acceptedAt: number;
  readonly endsAt: number;
  readonly fails: boolean;
  status: 'PENDING' | 'SUCCESS' | 'FAIL';
}

export interface OperationOptions {
  /** How long an operation takes. @default 250 */
  readonly operationMs?: (() => number) | undefined;
  readonly faults?: Pick<Faults, 'accepted'>;
}

/** Two deregistrations that were recorded on the live service took 2.7 s and 3.6 s. */
export const recordedOperationMs = (): number => 2_700 + Math.random() * 900;

/** How many finished operations GetOperation remembers. */
const keptOperations = 500;

const callOf = ({ attributes }: Pick<Operation, 'attributes'>): string =>
  attributes === undefined ? 'DeregisterInstance' : 'RegisterInstance';

/** Registrations and deregistrations, which end some time after the call. They continue after a restart of the cloud. */
export class Operations {
  readonly #names: NameMap;
  readonly #options: OperationOptions;
  readonly #file: StateFile<{ operations: Operation[] }>;
  readonly #timers = new Set<NodeJS.Timeout>();

  constructor(names: NameMap, stateDir: string, options: OperationOptions) {
    this.#names = names;
    this.#options = options;
    this.#file = openStateFile(path.join(stateDir, 'servicediscovery', 'operations.json'), {
      operations: [] as Operation[],
    });
  }

  start(): void {
    for (const operation of this.pending()) this.#schedule(operation);
  }

  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }

  get(id: string): Operation {
    const found = this.#file.state.operations.find((operation) => operation.id === id);
    if (found === undefined) throw new AwsError('OperationNotFound', '');
    return found;
  }

  pending(serviceId?: string): Operation[] {
    return this.#file.state.operations.filter(
      (operation) =>
        operation.status === 'PENDING' && (serviceId ?? operation.serviceId) === operation.serviceId,
    );
  }

  /** @returns the id of the new operation */
  accept(service: MapService, instanceId: string, attributes?: Operation['attributes']): string {
    // check_concurrent_register_same_instance_id; across the two kinds, kubernetes-sigs/external-dns#5134.
    const running = this.pending(service.id).find((operation) => operation.instanceId === instanceId);
    if (running !== undefined) {
      const message = `Another operation of type ${callOf(running)} and id ${running.id} is in progress`;
      throw new AwsError('DuplicateRequest', message, 400, { DuplicateOperationId: running.id });
    }
    const call = {
      service: 'servicediscovery',
      operation: callOf({ attributes }),
      resource: `service/${service.name}/`,
    };
    const faults = this.#options.faults?.accepted(call) ?? [];
    const slow = faults.find((fault) => fault.type === 'finish-late');
    const acceptedAt = Date.now();
    const operation: Operation = {
      id: randomBytes(16).toString('hex'),
      serviceId: service.id,
      instanceId,
      attributes,
      acceptedAt,
      endsAt: acceptedAt + (slow?.ms ?? this.#options.operationMs?.() ?? 250),
      fails: faults.some(({ type }) => type === 'fail-late'),
      status: 'PENDING',
    };
    const { operations } = this.#file.state;
    const oldest = operations.findIndex(({ status }) => status !== 'PENDING');
    if (operations.length >= keptOperations && oldest >= 0) operations.splice(oldest, 1);
    operations.push(operation);
    this.#file.save();
    this.#schedule(operation);
    return operation.id;
  }

  #schedule(operation: Operation): void {
    const timer = setTimeout(
      () => {
        this.#timers.delete(timer);
        this.#finish(operation);
      },
      Math.max(0, operation.endsAt - Date.now()),
    );
    this.#timers.add(timer);
  }

  #finish(operation: Operation): void {
    if (operation.status !== 'PENDING') return;
    const { serviceId, instanceId, attributes, fails } = operation;
    if (!fails) this.#names.setInstance(serviceId, instanceId, attributes);
    operation.status = fails ? 'FAIL' : 'SUCCESS';
    this.#file.save();
  }
}
