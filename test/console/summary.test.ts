import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { operationLines, tenantLines } from '../../cli/terminal/show-tenant.ts';
import { statusOf } from '../../console/model/fleet.ts';
import { summaryOf } from '../../console/model/summary/summary.ts';
import type { Condition, Operation, TenantDetails, TenantDocument } from '../../console/model/types.ts';
import { tenantDocument as documentOf } from '../../lambdas/api-kit/tenant-document.ts';
import { activities } from '../../lambdas/engine/activities.ts';
import { activityOf, hasActivity } from '../../lambdas/engine/activity-of.ts';
import { freshMs } from '../../lambdas/engine/age.ts';
import { apiOver } from '../lambdas/api/over-world.ts';
import { signed } from '../lambdas/api/world.ts';
import { all, paused, since } from '../lambdas/engine/activity-examples.ts';
import { failing, kill, record, started } from '../lambdas/features/repair/world.ts';
import { memberDocument, operation, tenantDocument, withNextSteps } from './documents.ts';

const now = Date.parse(since);
const alone = (tenant: TenantDocument): TenantDetails => ({ tenant, operations: [] });

/** The three answers in one line. */
function answers(details: TenantDetails): string {
  const { service, work, todos } = summaryOf(details, now);
  for (const name of todos.flatMap(({ runbooks = [] }) => runbooks))
    expect(existsSync(new URL(`../../docs/runbooks/${name}.md`, import.meta.url)), name).toBe(true);
  return [service.title, work.title, todos.map(({ title }) => title).join(', ') || 'Nothing'].join(' | ');
}

function timesStated(text: string, details: TenantDetails): number {
  const { service, work, todos, conditions } = summaryOf(details, now);
  const shown = [
    service.text,
    ...work.lines,
    ...todos.map((todo) => todo.text),
    ...conditions.map(({ message }) => message),
  ];
  return shown.filter((each) => each.includes(text)).length;
}

const healthy = 'Yes | Nothing | Nothing';

describe('with the real control plane, the Overview follows', () => {
  async function watched(spec: Parameters<typeof started>[1] = {}) {
    const world = await started({}, spec);
    const api = await apiOver(world);
    const read = async (): Promise<TenantDetails> => ({
      tenant: (await api.send('GET', '')).body,
      operations: (await api.send('GET', '/operations')).body.items,
    });
    async function shows(expected: string): Promise<TenantDetails> {
      const seen = new Set<string>();
      await world.until(async () => seen.add(answers(await read())).has(expected), 200).catch(() => {});
      expect([...seen]).toContain(expected);
      return read();
    }
    return { world, api, shows };
  }

  test('a failure during a pause, and its repair', async () => {
    const { world, api, shows } = await watched();
    await shows(healthy);
    await api.send('POST', '/pause');
    await shows('Yes | Automation is paused | End the pause when you are done');
    kill(world, 1);
    expect(statusOf((await shows('Yes, at risk | Automation is paused | End the pause')).tenant)).toBe(
      'attention',
    );
    await api.send('POST', '/resume');
    await shows('Yes, at risk | Repair in progress | Nothing');
    await shows(healthy);
  });

  test('a recovery, states its question once, and keeps the loss until it is acknowledged', async () => {
    const { world, api, shows } = await watched({ recovery: 'approve' });
    kill(world, 2);
    const asked = await shows('No | Recovery is waiting | Decide on the recovery');
    expect(timesStated('Best source is', asked)).toBe(1);
    expect(timesStated('0 of 3 members', asked)).toBe(1);
    const act = async (details: TenantDetails) => {
      const { method, path, body } = summaryOf(details, now).todos[0]!.action!.plan('acme', {}).call;
      await api.send(method, path.replace('/v1/tenants/acme', ''), body);
    };
    await act(asked);
    await shows('No | Recovery in progress | Nothing');
    await act(await shows('Yes | Nothing | Review the lost writes'));
    await shows(healthy);
  });

  test('a recovery that waits for disks, and offers to skip them', async () => {
    const { world, shows } = await watched({ volume: 'ebs' });
    failing(world.volumes, 'copy');
    kill(world, 2);
    await shows('No | Recovery in progress | Wait for the recovery, or skip the disks');
  });

  test('a hibernation, a wake and a deletion', async () => {
    const { api, shows } = await watched();
    await api.ask('POST', '/hibernate');
    await shows('No, as planned | Hibernation in progress | Nothing');
    const resting = await shows('No, hibernated | Nothing | Wake it when you need it');
    expect(summaryOf(resting, now).todos[0]?.action?.id).toBe('wake');
    await api.ask('POST', '/wake');
    await shows('Not yet | Wake-up in progress | Nothing');
    await shows(healthy);
    await api.ask('DELETE', '');
    await shows('No longer | Deletion in progress | Nothing');
  });

  test('a CA rotation that waits for its clients, and finishes it', async () => {
    const { api, shows } = await watched();
    const issue = () => api.send('POST', '/credentials', { user: 'app', ttlSeconds: 30 * 86_400 });
    await issue();
    await api.ended(await api.ask('POST', '/ca/rotate'));
    const waiting = await shows('Yes | Nothing | Finish the CA rotation');
    expect(statusOf(waiting.tenant)).toBe('attention');
    expect(tenantLines(waiting.tenant, new Date(now)).join('\n')).toMatch(
      /Next step +Finish the CA rotation.*: app\b.*Run: nanny cert rotate-ca acme --finish/s,
    );
    await issue();
    const { body } = summaryOf(waiting, now).todos[0]!.action!.plan('acme', {}).call;
    await api.ended(await api.ask('POST', '/ca/rotate', body));
    expect((await shows(healthy)).tenant.certificateAuthority?.rotation).toBeNull();
  });

  test('an upgrade that waits for its window, as the queue does, and its cancellation', async () => {
    const { world, api, shows } = await watched();
    const start = new Date(world.clock.now().getTime() + 6 * 3_600_000).toISOString().slice(11, 16);
    await api.send('PATCH', '', { spec: { maintenanceWindow: `daily ${start} 1h` } });
    const id = await api.ask('PATCH', '', { spec: { version: '3.7.5' } });
    const { tenant } = await shows('Yes | Version change is scheduled | Nothing');
    expect(statusOf(tenant)).toBe('healthy');
    const queue = async () => {
      await world.settle(10);
      return (await api.app.request('/v1/fleet/queue', {}, signed())).json();
    };
    expect(await queue()).toMatchObject({
      planned: { scheduled: 1 },
      next: [{ tenantId: 'acme', startsAt: expect.stringContaining(start) }],
    });
    const { operation } = (await api.send('POST', `/operations/${id}/cancel`)).body;
    expect(operationLines([operation], new Date(now))[0]).toMatch(/^patch +cancelled/);
    expect((await api.send('GET', '')).body.queued).toBeNull();
    expect(await queue()).toMatchObject({ next: [] });
  });

  test('a long recovery, and does not call its new cluster unknown', async () => {
    const world = await started({ dataBytes: 16 * 2 ** 30 });
    const api = await apiOver(world);
    await api.ended(await api.ask('POST', '/backups'));
    kill(world, 3);
    await world.until(async () => hasActivity(await record(world), 'regrowing'), 3_600);
    const { body: tenant } = await api.send('GET', '');
    expect(world.clock.now().getTime() - Date.parse(tenant.seenAt)).toBeGreaterThan(freshMs);
    expect(answers(alone(tenant))).toMatch(/^(Yes|No).* \| Recovery in progress \| (?!Check the control)/);
  });

  test('a control plane that has stopped checking', async () => {
    const world = await started();
    const anHourLater = new Date(world.clock.now().getTime() + 3_600_000);
    const tenant = documentOf(await record(world), world.cell, [], anHourLater);
    expect(answers(alone(withNextSteps(tenant)))).toBe(
      'Unknown | Health checks are late | Check the control plane',
    );
  });
});

const condition = (type: Condition['type'], reason: string, message = 'It is so.'): Condition => ({
  type,
  status: 'False',
  reason,
  message,
  since,
});
const down = (reason: string) => ({ conditions: [condition('Ready', reason)] });
const doing = (kind: Operation['kind']) => ({
  operation: { operationId: 'o', kind, state: 'running', message: '' },
});
const repair = (kind = 'remediate', message = '') => ({
  phase: 'degraded',
  remediation: { operationId: 'r', kind, reason: 'm1 is gone', message },
});
const migration = (stage: string, more = {}) => ({
  migration: { stage, source: { clusterId: 'ab' }, ...more },
});
const migrating = (stage: string, reason = 'AwaitingCutover') => ({
  phase: 'creating',
  ...doing('create'),
  ...down(reason),
  ...migration(stage),
});
const moved = (state: string) => ({
  phase: 'moved',
  ...down('Moved'),
  departure: { state, to: { tenantId: 'next', url: 'https://next' } },
});
const oneLost = { members: [memberDocument(0), memberDocument(1), memberDocument(2, { healthy: false })] };
const creating = { phase: 'creating', ...doing('create'), ...down('Creating') };

const examples: [activity: TenantDocument['activity'], expected: string, ...parts: object[]][] = [
  ['creating', 'Not yet | Creation in progress | Nothing', creating],
  [
    'creating',
    'Not yet | Creation in progress | Find out why members do not start',
    creating,
    { startFailure: { stage: 'launch', message: 'No capacity' } },
  ],
  ['migrating', 'Not yet | Migration in progress | Nothing', migrating('rehearsing')],
  ['migrating', 'Not yet | Migration is waiting | Cut over when you are ready', migrating('waiting')],
  ['migrating', 'Not yet | Migration is waiting | Start the members again', migrating('dormant')],
  [
    'migrating',
    'No | Migration in progress | Step in if the cutover was interrupted',
    migrating('cutting-over', 'SourceFenced'),
  ],
  ['migrating', 'No | Migration is waiting | Lift the fence', migrating('rolling-back', 'SourceFenced')],
  ['serving', 'Yes | Nothing | Finish the migration', migration('committed')],
  [
    'serving',
    'Yes | Nothing | Stop the source, then finish the migration',
    migration('committed', { danger: 'x' }),
  ],
  ['serving', healthy, migration('finished')],
  [
    'serving',
    'Yes, at risk | No repair has started | Step in if no repair starts',
    oneLost,
    { phase: 'degraded' },
  ],
  ['serving', 'No | Nothing | Step in if no repair starts', down('NameUnresolved')],
  ['serving', 'Yes | Nothing | Look into the alarms', { alarms: { etcd: [], cloudWatch: ['space'] } }],
  ['changing', 'Yes | Version change in progress | Nothing', doing('patch')],
  ['preparing', 'Yes | Restore in progress | Nothing', doing('restore'), repair()],
  ['replacing', 'No, as planned | Restore in progress | Nothing', doing('restore'), down('Stopped')],
  ['publishing', 'No | Repair in progress | Nothing', doing('wake'), repair(), down('NameUnresolved')],
  ['awaiting-repair', 'Yes, at risk | Repair is queued | Nothing', repair(), oneLost],
  ['repairing', 'Yes, at risk | Repair in progress | Nothing', doing('patch'), repair(), oneLost],
  [
    'recovering',
    'No | Recovery in progress | Look into the alarms',
    repair('recover'),
    down('QuorumLost'),
    { alarms: { etcd: [], cloudWatch: ['not-writable'] } },
  ],
  [
    'superseding',
    'No | Restore in progress | Nothing',
    doing('restore'),
    repair('recover'),
    down('QuorumLost'),
  ],
  [
    'regrowing',
    'Yes, at risk | Recovery in progress | Nothing',
    repair('recover'),
    { members: [memberDocument(0)] },
  ],
  ['hibernated', 'No, hibernated | Wake-up in progress | Nothing', { phase: 'hibernated' }, doing('wake')],
  ['moved', 'No, moved | Migration is waiting | Finish the migration', moved('moved')],
  ['moved', 'No, moved | Nothing | Delete it when you no longer need it', moved('stopped')],
  ['vacating', 'No, moved | Migration in progress | Nothing', moved('stopping')],
  ['failed', 'No | Nothing | Delete the tenant and create it again', { phase: 'failed' }],
  ['deleting', 'No longer | Deletion in progress | Nothing', doing('delete'), repair('recover'), paused],
];

/** The parts have only the fields that the answers depend on. */
const tenantWith = (...parts: object[]): TenantDocument =>
  withNextSteps(Object.assign(tenantDocument('acme'), ...parts));

test.each(examples)('while %s: %s', (activity, expected, ...parts) => {
  expect(answers(alone(tenantWith({ activity }, ...parts)))).toBe(expected);
});

test('every activity has an example', () => {
  expect(new Set(examples.map(([activity]) => activity))).toEqual(new Set(Object.keys(activities)));
});

test('work is shown as paused exactly when the control plane holds it', () => {
  for (const { tenant } of all) {
    const { name: activity, pause } = activityOf({ ...tenant, ...paused });
    const shown = answers(alone(tenantWith({ activity }, paused)));
    expect(shown.includes('Automation is paused'), activity).toBe(pause !== undefined);
  }
});

test('blocked work asks the operator, with its cause stated once', () => {
  const message = 'No member is left, and no backup can be used';
  const steps = [{ name: 'blocked', detail: message, startedAt: since, outcome: 'running' as const }];
  const tenant = tenantWith({ activity: 'recovering' }, repair('recover', message), down('QuorumLost'));
  const operations = [operation('acme', { operationId: 'r', endedAt: undefined, message, steps })];
  const details = { tenant: withNextSteps(tenant, operations), operations };
  expect(answers(details)).toBe('No | Recovery is blocked | Unblock the work');
  expect(timesStated(message, details)).toBe(1);
});

test.each([
  'ClusterIdConsistent',
  'SpaceAvailable',
  'BackupProven',
  'BackupFresh',
  'ClocksAgree',
  'UpToDate',
] as const)('a failing %s gives the operator something to do, and is stated once', (type) => {
  const [ready] = tenantDocument('acme').conditions;
  const details = alone(tenantWith({ conditions: [ready, condition(type, 'Failing', 'It fails.')] }));
  expect(answers(details)).not.toMatch(/Nothing$/);
  expect(timesStated('It fails.', details)).toBe(1);
});

test('while a member is replaced, an older message about unhealthy members is left to their cards', () => {
  const { conditions, members } = tenantDocument('acme');
  const stale = [conditions[0], condition('AllMembersHealthy', 'MemberUnhealthy', 'It fails.')];
  const replacing = [...members.slice(1), { ...members[0], state: 'leaving' }];
  expect(timesStated('It fails.', alone(tenantWith({ conditions: stale })))).toBe(1);
  expect(timesStated('It fails.', alone(tenantWith({ conditions: stale, members: replacing })))).toBe(0);
});

test('a tenant that can no longer be read is not said to serve', () => {
  expect(summaryOf(alone(tenantWith()), now, true).service.title).toBe('Unknown');
});

test('a deployment that reports no next steps is not taken to need nothing', () => {
  const tenant = { ...tenantWith(), nextSteps: undefined as never };
  expect(answers(alone(tenant))).toBe('Yes | Nothing | Upgrade the deployment');
});
