import type { ControllerName } from '../../model/controller-name.ts';

export interface Dispatcher {
  /**
   * Queues a reconcile of a tenant. The message may be lost, duplicated or reordered. Delay in whole seconds, 0..900.
   * @param options.urgent the message goes to the queue for recoveries
   */
  enqueue(
    tenantId: string,
    controller: ControllerName,
    delaySeconds?: number,
    options?: { readonly urgent?: boolean },
  ): Promise<void>;
  /** Asks the sweep to check the fleet patch. This message may also be lost or duplicated. */
  enqueueFleet(): Promise<void>;
}
