import { describe, expect, test } from 'vitest';
import { nothingSeen, type Observation } from '../../../lambdas/engine/observe/observation.ts';
import type { Step } from '../../../lambdas/engine/step.ts';
import type { Member } from '../../../lambdas/model/record/member.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { newTenant } from '../../fakes/sim/tenants.ts';

const now = new Date('2026-01-01T00:00:00Z');
const zones = ['us-east-1a', 'us-east-1b', 'us-east-1c'];
const at = now.toISOString();
const ids = { ulid: () => '1', clusterToken: () => 'token' };

const voting = (name: string, zone: string): Member => ({
  state: 'voting',
  name,
  zone,
  requestedAt: at,
  taskArn: `task/${name}`,
  launchedAt: at,
  ip: '10.0.0.1',
  joinedAt: at,
  etcdId: name.slice(-1),
});
const initialCluster = { maaaaaaaa: 'https://10.0.0.1:2380', mbbbbbbbb: 'https://10.0.0.2:2380' };
const gathering: TenantRecord['incarnation'] = { state: 'gathering', number: 1, token: 't' };
const booting: TenantRecord['incarnation'] = { ...gathering, state: 'booting', initialCluster, bootedAt: at };
const formed: TenantRecord['incarnation'] = {
  state: 'formed',
  number: 1,
  token: 't',
  initialCluster,
  clusterId: 'c1',
  formedAt: at,
};

const tenant = (over: Partial<TenantRecord>): TenantRecord => ({
  ...newTenant('acme', now, ids).record,
  ...over,
});
const cluster = (state: TenantRecord['incarnation'], over: Partial<TenantRecord> = {}) =>
  tenant({
    incarnation: state,
    members: {
      maaaaaaaa: voting('maaaaaaaa', zones[0]!),
      mbbbbbbbb: voting('mbbbbbbbb', zones[1]!),
    },
    ...over,
  });
const deleting: TenantRecord['status'] = { phase: 'deleting', conditions: [], since: at };

const speaking = (...clusterIds: string[]): Observation => ({
  ...nothingSeen,
  nannies: Object.fromEntries(
    clusterIds.map((clusterId, index) => [
      ['maaaaaaaa', 'mbbbbbbbb'][index]!,
      { reachable: true, status: { incarnation: 1, view: { clusterId } } as never },
    ]),
  ),
});

const request = (...wanted: string[]): Step => ({ kind: 'request-members', zones: wanted });
const boot = (member = 'maaaaaaaa', incarnation = 1): Step => ({ kind: 'boot-new', member, incarnation });
const latch = (clusterId = 'c1'): Step => ({ kind: 'latch-cluster', incarnation: 1, clusterId, etcdIds: {} });
const abandon: Step = { kind: 'abandon-incarnation', incarnation: 1, reason: 'r' };
const stop: Step = { kind: 'stop-tasks', taskArns: ['task/maaaaaaaa'], reason: 'r' };

const table: [string, Step, TenantRecord, Observation, string | undefined][] = [
  ['allows the first members, spread over the zones', request(...zones), tenant({}), nothingSeen, undefined],
  [
    'allows a cluster of one member',
    request(zones[0]!),
    tenant({ spec: { ...tenant({}).spec, members: 1 } }),
    nothingSeen,
    undefined,
  ],
  [
    'refuses two of three members in one zone',
    request(zones[0]!, zones[0]!, zones[1]!),
    tenant({}),
    nothingSeen,
    'S4',
  ],
  [
    'refuses a zone that the cell does not have',
    request('eu-west-1a', zones[1]!, zones[2]!),
    tenant({}),
    nothingSeen,
    'S4',
  ],
  ['refuses more members than the spec says', request(...zones, zones[0]!), tenant({}), nothingSeen, 'S2'],
  [
    'allows another initial member before the cluster boots',
    request(zones[2]!),
    cluster(gathering),
    nothingSeen,
    undefined,
  ],
  [
    'refuses another initial member while the cluster boots',
    request(zones[2]!),
    cluster(booting),
    nothingSeen,
    'S2',
  ],
  ['allows a new member to a formed cluster', request(zones[2]!), cluster(formed), nothingSeen, undefined],
  ['refuses two new members at once', request(zones[2]!, zones[2]!), cluster(formed), nothingSeen, 'S2'],
  ['allows a member of the initial cluster to boot as new', boot(), cluster(booting), nothingSeen, undefined],
  [
    'refuses to boot a member as new before the initial cluster is fixed',
    boot(),
    cluster(gathering),
    nothingSeen,
    'S3',
  ],
  [
    'refuses to boot a member outside the initial cluster as new',
    boot('mcccccccc'),
    cluster(booting),
    nothingSeen,
    'S3',
  ],
  [
    'refuses to boot a member as new for an incarnation that is over',
    boot('maaaaaaaa', 2),
    cluster(booting),
    nothingSeen,
    'S3',
  ],
  ['refuses to boot a member as new once the cluster has formed', boot(), cluster(formed), nothingSeen, 'S3'],
  ['allows giving up an incarnation that is booting', abandon, cluster(booting), nothingSeen, undefined],
  ['refuses giving up an incarnation that has formed', abandon, cluster(formed), nothingSeen, 'S3'],
  [
    'allows latching the cluster id that all members report',
    latch(),
    cluster(booting),
    speaking('c1', 'c1'),
    undefined,
  ],
  [
    'refuses latching a cluster id while members report two',
    latch(),
    cluster(booting),
    speaking('c1', 'c2'),
    'S9',
  ],
  [
    'refuses latching a cluster id that no member reports',
    latch('c3'),
    cluster(booting),
    speaking('c1', 'c1'),
    'S9',
  ],
  ['refuses latching a second cluster id', latch('c2'), cluster(formed), nothingSeen, 'S3'],
  [
    'refuses any step while members report two cluster ids',
    { kind: 'publish' },
    cluster(formed),
    speaking('c1', 'c2'),
    'S9',
  ],
  [
    'refuses any step while members report another cluster id than the latched one',
    { kind: 'publish' },
    cluster(formed),
    speaking('c2'),
    'S9',
  ],
  ['refuses stopping the task of a voting member', stop, cluster(formed), nothingSeen, 'S1'],
  [
    'allows stopping the task of a voting member when the tenant is deleted',
    stop,
    cluster(formed, { status: deleting }),
    nothingSeen,
    undefined,
  ],
  [
    'allows stopping tasks in split brain when the tenant is deleted',
    stop,
    cluster(formed, { status: deleting }),
    speaking('c1', 'c2'),
    undefined,
  ],
];

describe('safety', () => {
  test.each(table)('%s', (_name, step, record, observation, rule) => {
    const verdict = checkStep({ step, tenant: record, observation, now, zones });
    expect(verdict.allowed ? undefined : verdict.rule).toBe(rule);
    if (!verdict.allowed) expect(verdict.reason.length).toBeGreaterThan(20);
  });
});
