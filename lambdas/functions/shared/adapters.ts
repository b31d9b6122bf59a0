import type * as z from 'zod';
import type { UnreadableRecordError } from '../../../contracts/lib/errors.ts';
import { type Priority, withinBudget } from '../../adapters/api-budget.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { EcsTaskRuntime } from '../../adapters/ecs-task-runtime.ts';
import { emfMetrics } from '../../adapters/emf-metrics.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { KmsKeyVault } from '../../adapters/kms-key-vault.ts';
import { NannyHttpClient } from '../../adapters/nanny-http-client.ts';
import { randomIds } from '../../adapters/random-ids.ts';
import { SqsDispatcher } from '../../adapters/sqs-dispatcher.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { systemResolver } from '../../adapters/system-resolver.ts';
import { readTeams } from '../../adapters/teams-file.ts';
import { priorityOf } from '../../model/api-limits.ts';
import type { ControllerName } from '../../model/controller-name.ts';
import { callerEnvSchema, controllerEnvSchema } from './env.ts';

/** The adapters that every controller needs. Each handler adds its own. */
export function adapters(name: ControllerName, environment: NodeJS.ProcessEnv) {
  return adaptersOf(name, controllerEnvSchema.parse(environment));
}

/** The same for a controller that calls nannies. */
export function callerAdapters(name: ControllerName, environment: NodeJS.ProcessEnv, priority?: Priority) {
  const env = callerEnvSchema.parse(environment);
  const vault = new KmsKeyVault({ keyArn: env.KEY_ARN });
  const nannies = new NannyHttpClient({ keyVault: vault });
  return { ...adaptersOf(name, env, priority), vault, nannies, resolver: systemResolver };
}

function adaptersOf(
  name: ControllerName,
  env: z.infer<typeof controllerEnvSchema>,
  priority: Priority = priorityOf(name),
) {
  const log = jsonLog({ clock, fields: { function: name } });
  const metrics = emfMetrics({ namespace: env.METRICS_NAMESPACE, cellId: env.CELL.id, clock });
  const onUnreadable = ({ message, code }: UnreadableRecordError): void => {
    log.error(message, { code });
    metrics.fleet({ UnreadableRecords: 1 });
  };
  const store = new DynamoTenantStore({ tableName: env.TABLE_NAME, clock, onUnreadable, log });
  const call = withinBudget({ store, clock, metrics, priority, percent: env.CELL.apiBudgetPercent });
  return {
    cell: env.CELL,
    store,
    /** For further adapters whose API has a budget. */
    call,
    runtime: new EcsTaskRuntime({ call, teams: readTeams(import.meta.url) }),
    dispatcher: new SqsDispatcher(env.CELL),
    clock,
    ids: randomIds(clock),
    log,
    metrics,
  };
}
