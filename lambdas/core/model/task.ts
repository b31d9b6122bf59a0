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
