import { withinBudget } from '../../adapters/api-budget.ts';
import { CloudWatchAlarms } from '../../adapters/cloudwatch-alarms.ts';
import { CloudWatchLoads } from '../../adapters/cloudwatch-loads.ts';
import { DynamoPendingEvents } from '../../adapters/dynamo-pending-events.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { eventBridgeSink } from '../../adapters/eventbridge-sink.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { randomIds } from '../../adapters/random-ids.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { readTeams } from '../../adapters/teams-file.ts';
import { serveQueue } from '../../engine/queue.ts';
import { adviseTenant } from '../../features/1-cluster/sizing/steps.ts';
import { ensureAlarms, followTopics, removeOrphans } from '../../features/5-oversight/monitoring/steps.ts';
import { publishEvents } from '../../features/5-oversight/notification/steps.ts';
import { priorityOf } from '../../model/api-limits.ts';
import { unlessEmpty } from '../../model/part.ts';
import { envSchema } from './env.ts';

const env = envSchema.parse(process.env);
const log = jsonLog({ clock, fields: { function: 'alarms' } });
const store = new DynamoTenantStore({ tableName: env.TABLE_NAME, clock, log });
const settings = {
  deploymentName: env.DEPLOYMENT_NAME,
  topicArn: env.TOPIC_ARN,
  criticalTopicArn: env.CRITICAL_TOPIC_ARN,
  teams: readTeams(import.meta.url),
  dashboardUrl: env.DASHBOARD_URL,
  runbookUrl: env.RUNBOOK_URL,
  pageAfterMinutes: env.PAGE_AFTER_MINUTES,
  tags: unlessEmpty(env.TAGS),
  echoAlarms: env.ECHO_ALARMS,
};
const call = withinBudget({ store, clock, priority: priorityOf('alarms'), percent: env.API_BUDGET_PERCENT });
const alarms = new CloudWatchAlarms({ settings, namespace: env.METRICS_NAMESPACE, call });
const loads = new CloudWatchLoads({ namespace: env.METRICS_NAMESPACE, call });
const deps = { store, alarms, loads, settings, clock, log, ids: randomIds(clock) };

const publisher = {
  ...{ deployment: env.DEPLOYMENT_NAME, store, clock },
  pending: new DynamoPendingEvents({ tableName: env.TABLE_NAME }),
  sink: eventBridgeSink(),
  teams: settings.teams,
};
const publishingMs = 20_000;

/** Handles queue messages. The scheduled invocations publish events, or look for alarms that are left over or outdated. */
export async function handler(event: { Records?: unknown; task?: 'events' }) {
  if (event.task === 'events')
    return { handled: await publishEvents(publisher, new Date(clock.now().getTime() + publishingMs)) };
  if (event.Records === undefined)
    return { removed: await removeOrphans(deps), rerouted: await followTopics(deps) };
  return serveQueue(event, log, async (tenantId) => {
    await ensureAlarms(deps, tenantId);
    await adviseTenant(deps, tenantId);
  });
}
