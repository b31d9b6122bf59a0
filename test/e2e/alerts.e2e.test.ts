import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Stack } from 'aws-cdk-lib';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { metricNamespace } from '../../contracts/api/monitoring/tenant-metrics.ts';
import { fleetWidgets } from '../../lib/dashboards/fleet.ts';
import { anyTenant, tenantWidgets } from '../../lib/dashboards/tenant.ts';
import { samplesIn } from '../../local/services/cloudwatch/emf.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { alarming, deployment, keepLooking } from './support/scenarios/alarming.ts';
import { operating } from './support/scenarios/operating.ts';

const quotaMiB = 16;
const timeout = 600_000;
const [page, outage] = ['page', 'outage'].map((kind) => `${deployment}/acme/${kind}`);
let cloud: TestCloud;
let stopLooking: () => Promise<void>;
const alarms = alarming(() => cloud);
const { command } = operating(() => cloud, 'acme');

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create('acme', { quotaMiB }, 300_000);
  cloud.cloud.alarms.speed = 20;
  stopLooking = keepLooking(() => cloud, ['acme'], 3_000);
}, timeout);
afterEach(({ task }) => (task.result?.state === 'fail' ? alarms.print() : undefined));
afterAll(async () => {
  await stopLooking?.();
  await cloud?.dispose();
});

test('a tenant fills up: the subscriber gets the warning and then the outage, and the pager only the outage', {
  timeout,
}, async () => {
  const received = (topic) => alarms.paged(topic).filter((name) => name.includes('/acme/'));
  await alarms.becomes(outage, 'OK');
  await command('pause', 'acme');
  const client = await etcd3Client(cloud, 'acme');
  let key = 0;
  const fillTo = async (share) => {
    while (Number((await client.maintenance.status()).dbSize) < share * quotaMiB * 2 ** 20) {
      await client.put(`big/${key++}`).value(Buffer.alloc(64 * 1024));
    }
  };
  await fillTo(0.92);
  await alarms.becomes(page, 'ALARM');
  expect([received('all'), received('critical')]).toEqual([[page], []]);

  await expect(fillTo(2).finally(() => client.close())).rejects.toThrow('space exceeded');
  await alarms.becomes(outage, 'ALARM');
  expect([received('all'), received('critical')]).toEqual([[page, outage], [outage]]);
});

test('a test alert takes the route of that outage, and fails if no one would receive it', {
  timeout,
}, async () => {
  const routeOf = (name) => [
    cloud.cloud.alarms.get(name).kind,
    ...cloud.cloud.pages
      .pages()
      .filter(({ subject }) => subject === `ALARM: "${name}"`)
      .map(({ topic }) => topic),
  ];
  const { code, stderr } = await cloud.cli('check', '--alert');
  expect([code, stderr]).toEqual([1, expect.stringContaining('no confirmed subscription')]);
  expect(routeOf(`${deployment}-test-alert`)).toEqual(routeOf(outage));
  await alarms.becomes(`${deployment}-test-alert`, 'OK');
});

const linesIn = (folder: string): string[] =>
  readdirSync(join(cloud.stateDir, folder))
    .filter((name) => name.endsWith('.log') && name !== 'cloud.log')
    .flatMap((name) => readFileSync(join(cloud.stateDir, folder, name), 'utf8').split('\n'))
    .filter((line) => line.startsWith('{"') && line.endsWith('}'));

/** The fields of a query that none of the lines that it selects has. */
function missingFields(query: string): string[] {
  const lines = [...query.matchAll(/SOURCE '(.*?)'/g)]
    .flatMap(([, folder]) => linesIn(folder))
    .map((line) => JSON.parse(line));
  const filters = [...query.matchAll(/filter (\w+) = "(.*?)"/g)];
  const selected = lines.filter((line) => filters.every(([, field, value]) => line[field] === value));
  // Aliases begin with a capital letter.
  const fields = query
    .replaceAll(/'.*?'|".*?"|\w+\(|@\w+|\b(filter|fields|stats|sort|desc|limit|dedup|as|by|in)\b/g, ' ')
    .match(/\b[a-z][\w.]*/g);
  const has = (line, field) => field.split('.').reduce((value, name) => value?.[name], line) !== undefined;
  return fields.filter((field) => !selected.some((line) => has(line, field)));
}

/** The product's own series that a graph draws, and that nothing has published. */
function missingMetrics(metrics: unknown[][]): string[] {
  const samples = linesIn('logs').flatMap(samplesIn);
  const published = samples.map(({ namespace, name, dimensions }) =>
    [namespace, name, ...Object.entries(dimensions).flat()].join(),
  );
  return metrics.flatMap((row) => {
    // A search finds a cell only during its fault, so it is enough that the metric exists.
    const [, searched] = /(?:MetricName="|MIN\()(\w+)/.exec(row[0].expression ?? '') ?? [];
    if (searched) return samples.some(({ name }) => name === searched) ? [] : searched;
    const series = row.filter((part) => typeof part === 'string').join();
    return published.includes(series) ? [] : series;
  });
}

test('every widget has metrics and log fields that this run has published', { timeout }, async () => {
  const sources = {
    deploymentName: deployment,
    namespace: metricNamespace(deployment),
    cellIds: ['c1'],
    alarms: [],
    functionLogs: ['logs'],
    memberLogs: ['logs/tasks'],
  };
  const widgets = [...fleetWidgets(sources), ...tenantWidgets(sources)]
    .flatMap((widget) =>
      JSON.parse(JSON.stringify(new Stack().resolve(widget.toJson())).replaceAll(anyTenant, 'acme')),
    )
    .filter(({ type }) => type === 'log' || type === 'metric');
  expect(missingFields("SOURCE 'logs' | stats max(noSuchField) by tenantId")).toEqual(['noSuchField']);
  const check = () => {
    const missing = widgets.flatMap(({ properties: { query, metrics } }) =>
      query ? missingFields(query) : missingMetrics(metrics),
    );
    expect(missing.join(' ')).toBe('');
    return true;
  };
  await until('all widgets to have data', check, { deadlineMs: 130_000, everyMs: 5_000 });
});

test("the outage stays in the fleet's report after the tenant is deleted", { timeout }, async () => {
  await stopLooking();
  await command('resume', 'acme');
  await command('delete', 'acme', '--yes', '--no-final-backup', '--wait');
  const deleted = await until('the deleted tenant', async () => (await command('availability')).deleted[0]);
  expect(deleted).toMatchObject({ tenantId: 'acme', outages: [{ reason: 'AlarmRaised', isOngoing: false }] });
  expect((await cloud.cli('availability')).stdout).toContain('acme (deleted)');
});
