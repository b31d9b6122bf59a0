import type { Log } from '../../../contracts/lib/log.ts';
import type { Descriptors, StorageAccess } from '../../engine/ports/buckets.ts';
import type { Clock, Ids } from '../../engine/ports/clock.ts';
import type { Dispatcher } from '../../engine/ports/dispatcher.ts';
import type { MetricSink } from '../../engine/ports/metrics.ts';
import type { CertificateIssuer, KeyVault } from '../../engine/ports/pki.ts';
import type { TaskRuntime } from '../../engine/ports/tasks.ts';
import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import type { Cell } from '../../model/cell.ts';

/** The dependencies of the join function. */
export interface JoinDeps {
  readonly cell: Cell;
  readonly store: Pick<TenantStore, 'get' | 'save' | 'appendEvent' | 'getTombstone'>;
  readonly descriptors: Pick<Descriptors, 'get'>;
  readonly runtime: Pick<TaskRuntime, 'describe'>;
  readonly vault: Pick<KeyVault, 'decrypt'>;
  readonly pki: Pick<CertificateIssuer, 'checkMemberRequests' | 'signMemberLeaves'>;
  readonly storage: StorageAccess;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

/** The caller, as identified by API Gateway's IAM authorization. */
export interface JoinCaller {
  /** `arn:aws:sts::<account>:assumed-role/<role>/<session>`; ECS makes the session name of a task's role its task id. */
  readonly principalArn: string;
  /** Always an IPv4 address. */
  readonly sourceIp: string;
}
