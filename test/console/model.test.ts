import { describe, expect, test } from 'vitest';
import { defaultCostInput } from '../../cli/commands/other/cost.ts';
import { pricing } from '../../cli/console/pricing.ts';
import { estimateCost } from '../../cli/cost/estimate.ts';
import { createFields } from '../../console/model/actions.ts';
import { nextDelay } from '../../console/model/polling.ts';
import { routeOf, tenantLink } from '../../console/model/route.ts';
import { ruleText } from '../../console/model/rules.ts';
import { settingFor } from '../../console/model/settings.ts';
import { describeSizes, soleMemberNoticeOf } from '../../console/model/sizes.ts';
import { serviceOf } from '../../console/model/summary/service.ts';
import { expectedMs, memberState, zonesOf } from '../../console/model/tenant.ts';
import { axisLabel } from '../../console/model/time.ts';
import { gapLines, summarizeLatency, summarizeWrites, windowOf } from '../../console/model/writer.ts';
import { memberDocument, operation, tenantDocument } from './documents.ts';

describe('the polling interval', () => {
  const interval = { minMs: 1_000, maxMs: 8_000 };

  test('grows while nothing changes, and is short again after a change', () => {
    const delays = [1_000];
    for (let round = 0; round < 10; round += 1) delays.push(nextDelay(interval, delays.at(-1)!, 'same'));
    expect(delays.toSorted((a, b) => a - b)).toEqual(delays);
    expect(delays.at(-1)).toBe(8_000);
    expect(nextDelay(interval, 8_000, 'changed')).toBe(1_000);
  });

  test('stays the same while the connection is lost', () => {
    expect(nextDelay(interval, 8_000, 'lost')).toBe(2_000);
  });
});

test('labels below a graph show local time, and the date at midnight', () => {
  const at = (hours: number, minutes: number, seconds = 0) =>
    new Date(2026, 11, 20, hours, minutes, seconds).getTime();
  expect(axisLabel(at(14, 5, 10), 10_000)).toBe('14:05:10');
  expect(axisLabel(at(14, 5), 300_000)).toBe('14:05');
  expect(axisLabel(at(0, 0), 3_600_000)).toBe('20 Dec');
});

test('a URL without a valid tenant name opens the list', () => {
  expect(routeOf('#/acme/logs?member=m1')).toEqual({
    at: 'tenant',
    tenantId: 'acme',
    tab: 'logs',
    member: 'm1',
  });
  expect(routeOf(tenantLink('acme'))).toEqual({ at: 'tenant', tenantId: 'acme', tab: 'overview' });
  expect(routeOf('#/?q=phase%3Adegraded')).toEqual({ at: 'fleet', query: 'phase:degraded' });
  for (const hash of ['', '#/', '#/<script>', '#/../x', '#/ACME']) expect(routeOf(hash).at).toBe('fleet');
});

test('size labels show the Fargate price of nanny cost', () => {
  const { lines } = estimateCost({ ...defaultCostInput, members: 5, size: 'medium' }).perTenant;
  const usd = Math.round(lines.find(({ what }) => what === 'Fargate')!.usd);
  const { labels } = describeSizes(pricing, 5);
  expect(Object.keys(labels)).toEqual(settingFor('size').options);
  expect(labels.medium).toBe(`medium: 1 vCPU, 2 GiB, $${usd}/month`);
});

test('a form warns while one member is selected, with the prices of the selected size', () => {
  const fields = createFields(undefined);
  expect(soleMemberNoticeOf(pricing, fields, {})).toBeUndefined();
  expect(soleMemberNoticeOf(pricing, fields, { members: '1' })).toMatch(
    /no failure.*one member of size small/,
  );
  const withoutSize = fields.filter(({ name }) => name === 'members');
  expect(soleMemberNoticeOf(pricing, withoutSize, { members: '1' }, 'large')).toContain('of size large');
});

describe('the tenant page', () => {
  const [a, b, c] = [0, 1, 2].map((index) => memberDocument(index)) as never as [
    ReturnType<typeof memberDocument>,
    ReturnType<typeof memberDocument>,
    ReturnType<typeof memberDocument>,
  ];
  const unhealthy = (member: typeof a) => ({ ...member, healthy: false, problem: 'no answer' });

  test.each([
    ['with all healthy', [a, b, c], 'Accepting writes. The cluster can tolerate 1 member failure.'],
    [
      'with one lost',
      [a, b, unhealthy(c)],
      'Accepting writes. One more member failure would cause an outage.',
    ],
  ])('%s', (_, members, expected) => {
    expect(serviceOf(tenantDocument('acme', { members })).text).toBe(expected);
  });

  test('with two lost', () => {
    const [first] = tenantDocument('acme').conditions;
    const ready = { ...first!, status: 'False', message: 'Only 1 of 3 members is serving.' } as const;
    const tenant = tenantDocument('acme', { members: [a, unhealthy(b), unhealthy(c)], conditions: [ready] });
    expect(serviceOf(tenant)).toMatchObject({ title: 'No', text: 'Only 1 of 3 members is serving.' });
  });

  test('does not call a member healthy that has not been seen lately', () => {
    const conditions = ['Ready', 'AllMembersHealthy'].map((type) => ({ type, status: 'Unknown' }));
    expect(memberState(a, tenantDocument('acme', { conditions }))).toMatch(/^Unknown/);
    expect(memberState(a, tenantDocument('acme'))).toBe('Healthy');
  });

  test('shows why a member is unhealthy', () => {
    expect(memberState(unhealthy(c))).toBe('Unhealthy: no answer');
    expect(memberState(a)).toBe('Healthy');
  });

  test('still shows a zone that has lost its member', () => {
    const zones = zonesOf({ members: [a, b] }, ['eu-west-1c']);
    expect(zones.map(({ zone, members }) => [zone, members.length])).toEqual([
      ['eu-west-1a', 1],
      ['eu-west-1b', 1],
      ['eu-west-1c', 0],
    ]);
  });
});

test('the expected time of an operation is the median of earlier ones that succeeded', () => {
  const took = (seconds: number, state: 'succeeded' | 'failed' = 'succeeded') =>
    operation('acme', {
      kind: 'scale',
      state,
      createdAt: '2026-12-01T00:00:00.000Z',
      endedAt: new Date(Date.parse('2026-12-01') + seconds * 1_000).toISOString(),
    });
  const before = [took(60), took(300), took(90), took(1, 'failed')];
  expect(expectedMs('scale', before)).toBe(90_000);
  expect(expectedMs('patch', before)).toBeUndefined();
});

test('every safety rule has a description', () => {
  for (let number = 1; number <= 11; number += 1) expect(ruleText(`S${number}`)).toMatch(/^[A-Z].+\.$/);
});

describe('the load generator', () => {
  const slices = [0, 250, 500].map((ms) => ({
    at: 1_000_000 + ms,
    writes: 50,
    medianMs: 4,
    slowestMs: 9,
    failed: 0,
  }));
  const status = {
    tenantId: 'acme',
    perSecond: 200,
    since: 0,
    acknowledged: 1_500,
    lost: 0,
    slices,
    problem: null,
  };

  test('is charted as writes per second over a fixed window', () => {
    const { writes, latency } = windowOf(slices, 1_000_500, 90);
    expect(writes[0][0]).toBe(1_000.5 - 90);
    expect(writes[1].slice(1, -1)).toEqual([200, 200, 200]);
    expect(latency[2].slice(1, -1)).toEqual([9, 9, 9]);
    expect(summarizeLatency(slices)).toBe('median 4 ms, max 9 ms');
  });

  test('shows every gap, including an ongoing gap', () => {
    const gaps = [
      { from: 1_000_000, ms: 480, isOpen: false },
      { from: 1_002_000, ms: 1_500, isOpen: true },
    ];
    expect(gapLines(gaps).map(({ label }) => label)).toEqual(['480 ms', '1.5 s']);
    expect(summarizeWrites({ ...status, gaps })).toBe('1,500 acknowledged · no writes for 1.5 s');
    expect(summarizeWrites({ ...status, gaps: gaps.slice(0, 1) })).toMatch(/1 gap, longest 480 ms/);
  });
});
