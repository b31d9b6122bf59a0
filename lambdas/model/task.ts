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
  /** When its member's container had stopped for good, in milliseconds since 1970. The task is STOPPED only later. */
  readonly stoppedAt?: number;
  /** For how long it has been stopping, by the clock of ECS alone. */
  readonly stoppingForMs?: number;
  /** It was launched as a worker, not as a member. */
  readonly isWorker?: boolean;
  /** Tag `etcd-nanny:member`. */
  readonly memberName?: string;
  /** Tag `etcd-nanny:tenant`. */
  readonly tenantId?: string;
  /** The unique id of its tenant. Tasks of earlier releases have none. */
  readonly ownerId?: string;
  readonly createdAt?: string;
}

/** How long a member may take to transfer leadership and stop etcd before ECS kills it. Fargate's maximum. */
export const stopTimeoutSeconds = 120;

/**
 * How long an ordinary stop takes. A recorded Fargate task without a volume took 48 s until `executionStoppedAt`, and
 * 25 s more until it was STOPPED.
 */
export const usualStopMs = 90_000;

/** How long the slowest stop takes. In a zone that is out, ECS may never report STOPPED. */
export const stopLimitMs = stopTimeoutSeconds * 1000 + usualStopMs;

interface StoppedTask {
  readonly stopCode?: string | undefined;
  readonly stoppedReason?: string | undefined;
  readonly containers?:
    | readonly { name?: string | undefined; exitCode?: number | undefined; reason?: string | undefined }[]
    | undefined;
}

/**
 * ECS's reason for a stop. If the task failed by itself, that is often only "Essential container in task exited", and the
 * cause is in a container's `reason` or `exitCode` (ECS API reference, Container).
 */
export function stopReasonOf({ stopCode, stoppedReason, containers = [] }: StoppedTask): string | undefined {
  if (stopCode !== 'EssentialContainerExited' && stopCode !== 'TaskFailedToStart') return stoppedReason;
  // GuardDuty adds a container that is not essential, so its errors never cause the stop (aws/aws-cdk#32877).
  const own = containers.filter(({ name }) => !name?.startsWith('aws-guardduty-agent'));
  const details = own.flatMap(({ name, exitCode, reason }) => {
    const parts = [
      exitCode && `exit code ${exitCode}`,
      !stoppedReason?.includes(reason ?? '') && reason,
    ].filter(Boolean);
    return parts.length > 0 ? `container ${name}: ${parts.join(', ')}` : [];
  });
  return [stoppedReason ?? stopCode, ...details].join('; ');
}
