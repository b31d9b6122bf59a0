import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { AlarmKind } from '../../../../contracts/api/monitoring/alarm-names.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import {
  type AlarmSettings,
  alarmsOf,
  missingDataOf,
  statisticOf,
} from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { isEchoName } from '../../../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import { cellAlarms } from '../../../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { Alarms } from '../../../../local/services/cloudwatch/alarms.ts';
import { Metrics } from '../../../../local/services/cloudwatch/metrics.ts';
import { compositeAlarmSchema, metricAlarmSchema } from '../../../../local/services/cloudwatch/model.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

/**
 * The whole control plane in virtual time, with its metrics in the local cloud's CloudWatch and each tenant's alarms.
 * All periods are those on AWS. Each fault fires its own alarm, pages once, and the alarm clears by itself when the
 * fault ends.
 */
const settings: AlarmSettings = {
  deploymentName: 'etcd-nanny',
  topicArn: 'arn:topic',
  runbookUrl: 'docs/runbooks',
  pageAfterMinutes: 15,
};
const hours = 3_600;
const MiB = 1024 * 1024;

let world: World;
let alarms: Alarms;
let pages: string[];
/** Whether rule S8 suspends repairs, as the sweep reports once a minute. */
let storm = false;
/** No message arrives any more: the functions are throttled, or wait for their turn. */
let held = false;
let directory: string;
const record = async () => (await world.store.get('acme'))!;
const change = async (mutate: (tenant: TenantRecord) => TenantRecord) =>
  updateTenant(world, await record(), mutate);
const memberTasks = () => world.ecs.alive('acme').filter(({ isWorker }) => !isWorker);
const nameOf = (kind: AlarmKind | 'page') => `etcd-nanny/acme/${kind}`;
const on = () =>
  alarms
    .all()
    .filter(({ kind, state }) => kind === 'metric' && state === 'ALARM')
    .map(({ alarm }) => alarm.AlarmName.split('/')[2]);
const stateOf = (kind: AlarmKind | 'page') => alarms.get(nameOf(kind))?.state;

beforeEach(async () => {
  held = false;
  world = new World({ messages: { lost: () => held } });
  world.members.hashAt = (revision) => revision % 1_000;
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  directory = mkdtempSync(path.join(tmpdir(), 'alarms-'));
  pages = [];
  const metrics = new Metrics();
  alarms = new Alarms({
    context: { accountId: '1', region: 'us-east-1', emit: () => undefined, log: () => undefined },
    metrics,
    topics: { publish: (_topic, _alarm, { subject }) => void pages.push(subject) },
    file: path.join(directory, 'alarms.json'),
    now: () => world.clock.now().getTime(),
  });
  const { metric: ofCell } = cellAlarms({ ...settings, maxTenantsPerCell: 1 }, (await record()).cell);
  for (const echo of ofCell.filter(({ name }) => isEchoName(name))) alarms.putMetric(metricAlarm(echo));
  storm = false;
  const { metric, composite } = alarmsOf(await record(), settings)!;
  for (const alarm of metric)
    alarms.putMetric(
      metricAlarm({ ...alarm, statistic: statisticOf(alarm), missingData: missingDataOf(alarm) }),
    );
  const putPage = (OKActions: string[]) =>
    alarms.putComposite(
      compositeAlarmSchema.parse({
        AlarmName: composite.name,
        AlarmRule: composite.rule,
        AlarmActions: ['arn:topic'],
        OKActions,
      }),
    );
  // Like the adapter, begin without OK actions: a new alarm must not report the end of a fault that it has not
  // reported.
  putPage([]);
  // CloudWatch evaluates alarms once a minute.
  const everyMinute = (): void => {
    world.clock.at(60_000, everyMinute);
    for (const { at, tenantId, figures } of world.figures.splice(0))
      for (const [name, value] of Object.entries(figures))
        metrics.put({ namespace: 'EtcdNanny', name, dimensions: { TenantId: tenantId }, value, at });
    if (storm) {
      const at = world.clock.now().getTime();
      metrics.put({
        namespace: 'EtcdNanny',
        name: 'StormStop',
        dimensions: { TenantId: 'acme' },
        value: 1,
        at,
      });
    }
    alarms.evaluate();
  };
  everyMinute();
  // By then the first full snapshot has been taken and verified.
  await world.settle(1_200);
  expect(on()).toEqual([]);
  expect(stateOf('page')).toBe('OK');
  expect(pages).toEqual([]);
  putPage(['arn:topic']);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function metricAlarm(alarm: {
  readonly name: string;
  readonly metric: string;
  readonly above?: number;
  readonly below?: number;
  readonly periodSeconds?: number;
  readonly periods?: number;
  readonly datapoints?: number;
  readonly statistic?: string;
  readonly missingData?: string;
}) {
  return metricAlarmSchema.parse({
    AlarmName: alarm.name,
    Namespace: 'EtcdNanny',
    MetricName: alarm.metric,
    Dimensions: [{ Name: 'TenantId', Value: 'acme' }],
    Statistic: alarm.statistic ?? 'Maximum',
    Period: alarm.periodSeconds ?? 60,
    EvaluationPeriods: alarm.periods ?? 1,
    DatapointsToAlarm: alarm.datapoints ?? alarm.periods ?? 1,
    Threshold: alarm.above ?? alarm.below,
    TreatMissingData: alarm.missingData,
    ComparisonOperator: alarm.above === undefined ? 'LessThanThreshold' : 'GreaterThanThreshold',
  });
}

/** Launches fail until `over`. */
function refuseLaunches(): { over: () => void } {
  const { ecs } = world;
  ecs.isFull = true;
  return {
    over() {
      ecs.isFull = false;
    },
  };
}
/** Changes the status that one nanny reports, or all of them. */
const say = (part: (status: NannyStatus) => Partial<NannyStatus>, of?: string): void => {
  world.members.alter = (status) =>
    of === undefined || status.memberName === of ? { ...status, ...part(status) } : status;
};
const sayNothing = (): void => {
  world.members.alter = (status) => status;
};

async function pagesOnce(
  kind: AlarmKind,
  fault: () => Promise<void> | void,
  over: () => Promise<void> | void,
): Promise<void> {
  await fault();
  await world.until(() => stateOf('page') === 'ALARM', 3 * hours);
  await world.until(() => stateOf(kind) === 'ALARM', 3 * hours);
  expect(on()).toContain(kind);
  // A fault that lasts pages only once.
  await world.settle(hours);
  expect(stateOf(kind)).toBe('ALARM');
  expect(pages).toEqual([`ALARM: "${nameOf('page')}"`]);
  await over();
  await world.until(() => stateOf('page') === 'OK', 3 * hours);
  await world.settle(hours);
  expect(on()).toEqual([]);
  expect(pages).toEqual([`ALARM: "${nameOf('page')}"`, `OK: "${nameOf('page')}"`]);
  expect(world.errors).toEqual([]);
}

describe('a fault that is repaired automatically', () => {
  test('does not page: a lost member', async () => {
    world.ecs.end(memberTasks()[0]!, 'Host EC2 terminated');
    await world.settle(hours);
    expect(memberTasks()).toHaveLength(3);
    expect(pages).toEqual([]);
  });

  test('does not page: a lost quorum, when it is back within minutes', async () => {
    for (const task of memberTasks().slice(0, 2)) world.ecs.end(task, 'Host EC2 terminated');
    await world.settle(2 * hours);
    expect((await record()).status.phase).toBe('available');
    expect(pages).toEqual([]);
  });
});

describe("the metric of the cell's alarm quorum-at-risk", () => {
  const limit = settings.pageAfterMinutes * 60;
  const highest = () => Math.max(0, ...world.atRiskSeconds);

  test('passes its limit while a replacement cannot launch, and ends with the repair', async () => {
    const capacity = refuseLaunches();
    world.ecs.end(memberTasks()[0]!, 'gone');
    await world.settle(limit - 60);
    expect(highest()).toBeLessThanOrEqual(limit);
    await world.settle(7 * 60);
    expect(highest()).toBeGreaterThan(limit);
    capacity.over();
    await world.settle(hours);
    world.atRiskSeconds.length = 0;
    await world.settle(hours);
    expect(world.atRiskSeconds).toEqual([]);
  });

  test('does not count the outage before a recovery', async () => {
    const capacity = refuseLaunches();
    for (const task of memberTasks()) world.ecs.end(task, 'gone');
    await world.settle(hours);
    capacity.over();
    await world.settle(2 * hours);
    expect((await record()).status.phase).toBe('available');
    expect(highest()).toBeLessThan(limit);
  });
});

describe('a control plane that cannot reconcile', () => {
  const halt = (state: 'not-ready' | 'ready') => {
    for (const { memberName } of memberTasks().slice(0, 2)) world.members.setState(memberName, state);
  };

  test('does not page for the tenant, even if the tenant was unhealthy at the last reconcile', async () => {
    // Start with a period of CloudWatch, so that all values of one period are bad.
    await world.until(() => world.clock.now().getTime() % 120_000 < 1_000);
    halt('not-ready');
    await world.look('acme', 'sweep');
    held = true;
    halt('ready');
    await world.settle(hours);
    expect(on()).toEqual([]);
    held = false;
    await world.settle(hours);
    expect(on()).toEqual([]);
    expect(pages).toEqual([]);
    expect((await record()).status.phase).toBe('available');
  });

  test('does not page for the tenant while ECS says that the unreachable members are running', async () => {
    const status = world.members.status.bind(world.members);
    world.members.status = async () => {
      throw new Error('no answer within 2 s');
    };
    await world.settle(hours);
    expect(on()).toEqual([]);
    expect((await record()).status.conditions.filter((entry) => entry.status === 'False')).toEqual([]);
    world.members.status = status;
    await world.settle(hours);
    expect(pages).toEqual([]);
  });
});

describe('a storm pages by itself', () => {
  test('a tenant that the storm has hit does not page, neither during the storm nor after it', async () => {
    const capacity = refuseLaunches();
    storm = true;
    world.ecs.end(memberTasks()[0]!, 'gone');
    await world.until(() => stateOf('quorum-at-risk') === 'ALARM', 3 * hours);
    await world.settle(hours);
    storm = false;
    capacity.over();
    await world.settle(hours);
    expect(on()).toEqual([]);
    expect(pages).toEqual([]);
  });

  test('a tenant that is still unhealthy a quarter of an hour after the storm pages', async () => {
    const capacity = refuseLaunches();
    storm = true;
    world.ecs.end(memberTasks()[0]!, 'gone');
    await world.settle(hours);
    storm = false;
    await world.settle(hours / 2);
    expect(pages).toEqual([`ALARM: "${nameOf('page')}"`]);
    capacity.over();
    await world.settle(hours);
    expect(on()).toEqual([]);
  });
});

describe('one page, and its resolution, for', { tags: 'exhaustive' }, () => {
  test('quorum at risk: a lost member, and no capacity for another', async () => {
    const capacity = refuseLaunches();
    await pagesOnce('quorum-at-risk', () => world.ecs.end(memberTasks()[0]!, 'gone'), capacity.over);
  });

  test('not writable: a lost quorum while the automation is paused', async () => {
    await pagesOnce(
      'not-writable',
      async () => {
        const since = world.clock.now().toISOString();
        await change((tenant) => ({ ...tenant, paused: { since, by: 'paula', reason: 'a look' } }));
        for (const task of memberTasks().slice(0, 2)) world.ecs.end(task, 'gone');
      },
      () => change(({ paused: _paused, ...tenant }) => tenant).then(() => undefined),
    );
  });

  test('repeated outages: writes stop for 90 seconds of every two minutes', async () => {
    const setState = async (state: 'not-ready' | 'ready', seconds: number) => {
      for (const { memberName } of memberTasks()) world.members.setState(memberName, state);
      await world.look('acme', 'sweep');
      await world.settle(seconds);
    };
    const since = world.clock.now().toISOString();
    await change((tenant) => ({ ...tenant, paused: { since, by: 'paula', reason: 'a look' } }));
    for (let round = 0; round < 5; round++) {
      await setState('not-ready', 90);
      await setState('ready', 30);
    }
    expect(on()).toEqual(['repeated-outages']);
    await world.settle(600);
    expect(pages).toEqual([`ALARM: "${nameOf('page')}"`, `OK: "${nameOf('page')}"`]);
  });

  test('not writable: an etcd alarm', async () => {
    await pagesOnce(
      'not-writable',
      () => say(({ self }) => ({ alarms: [{ etcdId: self?.etcdId ?? '1', alarm: 'CORRUPT' }] })),
      sayNothing,
    );
  });

  test('split brain: a member reports a different cluster', async () => {
    const [stray] = memberTasks();
    await pagesOnce(
      'split-brain',
      () => say(({ self }) => (self ? { self: { ...self, clusterId: 'bad' } } : {}), stray!.memberName),
      sayNothing,
    );
  });

  test('split brain that holds up a repair: the cell does not page too', async () => {
    const [stray, lost] = memberTasks();
    say(({ self }) => (self ? { self: { ...self, clusterId: 'bad' } } : {}), stray!.memberName);
    world.ecs.end(lost!, 'Host EC2 terminated');
    await world.settle(600);
    const { items } = await world.store.listEvents('acme', { limit: 100 });
    expect(items.map(({ message }) => message)).toContainEqual(
      expect.stringMatching(/^Blocked.*split brain/),
    );
    expect([stateOf('split-brain'), pages.length]).toEqual(['ALARM', 1]);
    expect(world.blockedAt).toEqual([]);
  });

  test('backup not fresh: S3 accepts no uploads', async () => {
    let since: string | undefined;
    await pagesOnce(
      'backup-not-fresh',
      () =>
        say(({ backup, at }) => {
          since ??= at;
          return backup
            ? { backup: { ...backup, upToDateAt: since, pending: 3, problem: 'S3 answers AccessDenied' } }
            : {};
        }),
      sayNothing,
    );
  });

  test("backup not verified: no restore matches the cluster's data", async () => {
    const { failures } = world.members.bucket;
    await pagesOnce(
      'backup-not-proven',
      async () => {
        for (let n = 0; n < 1_000; n += 1) {
          failures.push({ state: 'failed', code: 'damaged', problem: 'its sha256 is another' });
        }
        await change((tenant) => ({
          ...tenant,
          deferred: [{ operationId: world.ids.ulid(), kind: 'drill' }],
        }));
        await world.dispatcher.enqueue('acme', 'backup');
      },
      () => void failures.splice(0),
    );
  });

  test('space: the database stays above nine tenths of its quota', async () => {
    const quota = (await record()).spec.quotaMiB * MiB;
    await pagesOnce(
      'space',
      () =>
        say(({ self }) =>
          self ? { self: { ...self, dbSize: 0.95 * quota, dbSizeInUse: 0.95 * quota } } : {},
        ),
      sayNothing,
    );
  });

  test('operation stuck: a cluster is to grow, and there is no capacity', async () => {
    let capacity: { over: () => void };
    await pagesOnce(
      'operation-stuck',
      async () => {
        capacity = refuseLaunches();
        await world.changeSpec('acme', 'scale', { members: 5 });
      },
      () => capacity.over(),
    );
  });

  test('certificate near expiry: renewals do not happen', async () => {
    const notAfter = new Date(world.clock.now().getTime() + 6 * 24 * 3_600_000).toISOString();
    await pagesOnce(
      'certificate-expiry',
      () => say(({ certificates }) => (certificates ? { certificates: { ...certificates, notAfter } } : {})),
      sayNothing,
    );
  });
});
