import type { Dispatcher } from '../../lambdas/engine/ports/dispatcher.ts';
import type { ControllerName } from '../../lambdas/model/controller-name.ts';

/** Records the messages that it is asked to send, and delivers none. */
export class FakeDispatcher implements Dispatcher {
  /** How often a reconcile of the fleet upgrade was requested. */
  fleet = 0;
  readonly sent: { tenantId: string; controller: ControllerName; delaySeconds: number }[] = [];

  async enqueue(tenantId: string, controller: ControllerName, delaySeconds = 0): Promise<void> {
    if (!Number.isInteger(delaySeconds) || delaySeconds < 0 || delaySeconds > 900) {
      throw new RangeError(`delaySeconds must be a whole number from 0 to 900, is ${delaySeconds}`);
    }
    this.sent.push({ tenantId, controller, delaySeconds });
  }

  async enqueueFleet(): Promise<void> {
    this.fleet += 1;
  }
}
