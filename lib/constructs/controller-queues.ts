import { Duration } from 'aws-cdk-lib';
import * as sqs from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import { type ControllerName, controllerNames } from '../../lambdas/model/controller-name.ts';
import { batchSizeOf, queueConcurrency } from '../concurrency.ts';
import type { Config } from '../config.ts';

/** Longest run of a function that reads a queue. */
export const passTimeout = Duration.seconds(60);

/**
 * The concurrent executions that a new account may have (architect/arc.codes#674). No source says whether Lambda accepts a
 * higher limit for a queue than the account has, so one is set only with `reserveConcurrency`, which needs a higher quota anyway.
 */
const newAccountConcurrency = 10;

/** The settings of the event source mapping that reads a queue. */
export const sourceOptions = (
  queue: keyof typeof queueConcurrency,
  { reserveConcurrency }: Pick<Config, 'reserveConcurrency'>,
) => ({
  batchSize: batchSizeOf(queue),
  maxConcurrency: reserveConcurrency
    ? queueConcurrency[queue]
    : Math.min(queueConcurrency[queue], newAccountConcurrency),
  reportBatchItemFailures: true,
});

/**
 * One queue per controller, with messages that mean "reconcile tenant X". They carry no command, so a lost or
 * duplicate message is harmless: the sweep finds every tenant again. The dead-letter queues reveal persistent
 * failures.
 */
export class ControllerQueues extends Construct {
  readonly byController: Readonly<Record<ControllerName, sqs.Queue>>;
  /** The remediate function's second queue, for tenants without quorum. */
  readonly urgent: sqs.Queue;
  readonly all: readonly sqs.Queue[];
  /** The dead-letter queues, which receive messages that fail repeatedly. */
  readonly dead: readonly sqs.Queue[];

  constructor(scope: Construct, id: string) {
    super(scope, id);
    const entries = controllerNames.map(
      (controller) =>
        [controller, this.queue(`${controller[0]?.toUpperCase()}${controller.slice(1)}`)] as const,
    );
    this.byController = Object.fromEntries(entries) as Record<ControllerName, sqs.Queue>;
    this.urgent = this.queue('Urgent');
    this.all = [...Object.values(this.byController), this.urgent];
    this.dead = this.all.flatMap(({ deadLetterQueue }) => (deadLetterQueue?.queue as sqs.Queue) ?? []);
  }

  private queue(name: string): sqs.Queue {
    const common = { enforceSSL: true, encryption: sqs.QueueEncryption.SQS_MANAGED };
    const dead = new sqs.Queue(this, `${name}Dead`, { ...common, retentionPeriod: Duration.days(14) });
    return new sqs.Queue(this, name, {
      ...common,
      // "At least six times the timeout" (Lambda developer guide, "Creating and configuring an Amazon SQS event source
      // mapping"). While the function is throttled, Lambda retries a batch for that long before it counts as a failed
      // receive. A new account allows only ten concurrent executions. After a crash, the sweep reconciles the tenant
      // sooner anyway.
      visibilityTimeout: Duration.seconds(6 * passTimeout.toSeconds()),
      // The sweep runs every minute, so a day-old reconcile request is useless.
      retentionPeriod: Duration.days(1),
      deadLetterQueue: { queue: dead, maxReceiveCount: 5 },
    });
  }

  get urls(): Readonly<Record<ControllerName, string>> {
    const urls = controllerNames.map(
      (controller) => [controller, this.byController[controller].queueUrl] as const,
    );
    return Object.fromEntries(urls) as Record<ControllerName, string>;
  }
}
