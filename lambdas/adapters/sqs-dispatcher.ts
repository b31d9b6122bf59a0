import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import type { Dispatcher } from '../engine/ports/dispatcher.ts';
import type { ControllerName } from '../model/controller-name.ts';
import { callAws, clientDefaults } from './aws-errors.ts';

/**
 * Sends reconcile requests for a tenant, through one queue per controller.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | enqueue | sqs:SendMessage | the queue of the controller, or that for recoveries |
 * | enqueueFleet | sqs:SendMessage | the queue of the sweep |
 */
export class SqsDispatcher implements Dispatcher {
  readonly #client: SQSClient;
  readonly #queues: Readonly<Record<ControllerName, string>>;
  readonly #urgentQueue: string | undefined;

  /** @param options.queues queue URLs: `Cell.queues` */
  constructor(options: {
    queues: Readonly<Record<ControllerName, string>>;
    urgentQueue?: string | undefined;
    client?: SQSClient;
  }) {
    this.#urgentQueue = options.urgentQueue;
    this.#client = options.client ?? new SQSClient(clientDefaults);
    this.#queues = options.queues;
  }

  async enqueue(
    tenantId: string,
    controller: ControllerName,
    delaySeconds = 0,
    { urgent = false } = {},
  ): Promise<void> {
    if (!Number.isInteger(delaySeconds) || delaySeconds < 0 || delaySeconds > 900) {
      throw new RangeError(`delaySeconds must be a whole number from 0 to 900, is ${delaySeconds}`);
    }
    const urgentQueue = urgent ? this.#urgentQueue : undefined;
    await this.#send(
      urgentQueue ?? this.#queues[controller],
      { tenantId, ...(urgent && { urgent }) },
      delaySeconds,
    );
  }

  async enqueueFleet(): Promise<void> {
    await this.#send(this.#queues.sweep, { fleet: 'patch' }, 0);
  }

  async #send(queue: string, message: object, delaySeconds: number): Promise<void> {
    const command = new SendMessageCommand({
      QueueUrl: queue,
      MessageBody: JSON.stringify(message),
      ...(delaySeconds > 0 && { DelaySeconds: delaySeconds }),
    });
    await callAws('sqs:SendMessage', () => this.#client.send(command));
  }
}
