export interface TaskView {
  readonly taskArn: string;
  /** PROVISIONING, PENDING, ACTIVATING, RUNNING, DEACTIVATING, STOPPING, DEPROVISIONING, STOPPED. */
  readonly lastStatus: string;
  readonly desiredStatus: string;
  readonly privateIp?: string;
  readonly zone?: string;
  /** ARN with revision. */
  readonly taskDefinition?: string;
  readonly stopCode?: string;
  readonly stoppedReason?: string;
  /** When its containers had stopped, in milliseconds since 1970. */
  readonly stoppedAt?: number;
  /** It was launched as a worker, not as a member. */
  readonly isWorker?: boolean;
  /** Tag `etcd-nanny:member`. */
  readonly memberName?: string;
  /** Tag `etcd-nanny:tenant`. */
  readonly tenantId?: string;
}

/** How long a member may take to hand over leadership and stop etcd before ECS kills it. Fargate's maximum. */
export const stopTimeoutSeconds = 120;

/**
 * How long an ordinary stop takes. A recorded Fargate task without a volume took 48 s until `executionStoppedAt`, and
 * 25 s more until it was STOPPED.
 */
export const usualStopMs = 90_000;

/** How long the slowest stop takes. In a zone that is out, ECS may never report STOPPED. */
export const stopLimitMs = stopTimeoutSeconds * 1000 + usualStopMs;
