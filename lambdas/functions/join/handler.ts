import { withinBudget } from '../../adapters/api-budget.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { EcsTaskRuntime } from '../../adapters/ecs-task-runtime.ts';
import { emfMetrics } from '../../adapters/emf-metrics.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { KmsKeyVault } from '../../adapters/kms-key-vault.ts';
import { createPki } from '../../adapters/pki/x509-pki.ts';
import { randomIds } from '../../adapters/random-ids.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { SqsDispatcher } from '../../adapters/sqs-dispatcher.ts';
import { StsStorageAccess } from '../../adapters/sts-storage-access.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { envSchema } from './env.ts';
import { answer, type HttpAnswer } from './route.ts';

const env = envSchema.parse(process.env);
const log = jsonLog({ clock: systemClock, fields: { function: 'join' } });
const store = new DynamoTenantStore({ tableName: env.TABLE_NAME, clock: systemClock, log });
const metrics = emfMetrics({ namespace: env.METRICS_NAMESPACE, cellId: env.CELL.id, clock: systemClock });
const percent = env.CELL.apiBudgetPercent;
const call = withinBudget({ store, clock: systemClock, metrics, priority: 'urgent', percent });
const deps = {
  cell: env.CELL,
  store,
  descriptors: s3Buckets()(env.CELL.backupBucket).descriptors,
  runtime: new EcsTaskRuntime({ call }),
  vault: new KmsKeyVault({ keyArn: env.KEY_ARN }),
  storage: new StsStorageAccess({ keyArn: env.KEY_ARN }),
  pki: createPki({ clock: systemClock }),
  dispatcher: new SqsDispatcher(env.CELL),
  clock: systemClock,
  ids: randomIds(systemClock),
  metrics,
  log,
};

/** Answers the calls of nannies, which come through the private REST API. */
export const handler = (event: unknown): Promise<HttpAnswer> => answer(deps, event);
