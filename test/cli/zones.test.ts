import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { cell } from '../lambdas/api/world.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const inSeconds = (seconds: number): string =>
  new Date(world.api.deps.clock.now().getTime() + seconds * 1000).toISOString();
const closure = () => world.api.store.getZoneClosure();

describe('nanny zone', () => {
  test('evacuates, lists and resumes a zone', async () => {
    const asked: string[] = [];
    const ask = async (question: string) => asked.push(question) > 0;
    const evacuated = await world.run(['zone', 'evacuate', ' US East 1a ', '--reason', 'packet loss'], {
      ask,
    });
    expect(evacuated.out).toContain('nanny zone resume us-east-1a');
    expect((await world.run(['zone', 'list'])).out).toMatch(
      /us-east-1a +evacuating +0 +0 .*paula: packet loss/,
    );
    expect((await world.run(['zone', 'evacuate', 'a'], { ask })).out).toContain('already being evacuated');
    expect((await world.run(['zone', 'resume', 'b'], { ask })).out).toContain(
      'us-east-1a is being evacuated',
    );
    expect(asked).toEqual([expect.stringMatching(/^All members in the zone.*\nEvacuate us-east-1a\?$/)]);
    const resumed = await world.run(['zone', 'resume', '1a', '--yes', '--json']);
    expect(resumed.json).toMatchObject({ zone: 'us-east-1a', state: 'open' });
  });

  test('changes nothing without confirmation', async () => {
    expect((await world.run(['zone', 'evacuate', 'a'], { ask: async () => false })).code).toBe(1);
    const { code, err } = await world.run(['zone', 'evacuate', 'a']);
    expect([code, err]).toEqual([2, expect.stringContaining('--yes')]);
    expect(await closure()).toBeUndefined();
  });

  test('explains an unknown zone and a second closed zone', async () => {
    expect((await world.run(['zone', 'evacuate', 'eu-west-1a', '-y'])).err).toContain(
      'Its zones are us-east-1a,',
    );
    await world.run(['zone', 'evacuate', 'a', '-y']);
    const { code, err } = await world.run(['zone', 'evacuate', 'b', '-y']);
    expect([code, err]).toEqual([1, expect.stringContaining('clusters need two zones')]);
  });
});

describe('nanny fleet status', () => {
  test('works before the first fleet patch', async () => {
    const { code, out } = await world.run(['fleet', 'status']);
    expect([code, out]).toEqual([0, expect.stringMatching(/Zones +all open\nRepairs +none\nPlanned +none/)]);
    expect((await world.run(['fleet', 'status', '--json'])).json).toMatchObject({
      rollout: null,
      queue: { next: [] },
    });
  });

  test('shows the closed zone and the queue with its estimate', async () => {
    await world.run(['zone', 'evacuate', 'a', '-y']);
    await world.api.store.noteQueued(cell.id, 'acme', {
      urgency: 'repair',
      reason: 'lost',
      startsAt: inSeconds(300),
    });
    const { out } = await world.run(['fleet', 'status']);
    expect(out).toContain('us-east-1a is being evacuated');
    expect(out).toMatch(/0 in progress, 1 waiting\.\n +All tenants should be redundant again in about 7 min/);
    expect(out).toMatch(/acme +cell-1 +repair +in 5 min +lost/);
  });

  test('still shows the rollout if the other routes are forbidden', async () => {
    await world.run(['fleet', 'patch', '--version', '3.6.18']);
    world.hooks.before = (_, url) =>
      url.endsWith('/patch') ? undefined : Response.json({ message: 'Forbidden' }, { status: 403 });
    expect(await world.run(['fleet', 'status'])).toMatchObject({
      code: 0,
      out: expect.stringContaining('Fleet patch to etcd 3.6.18'),
      err: expect.stringContaining('The queue cannot be read'),
    });
  });
});

describe('nanny get', () => {
  test('shows the turn of a repair and the closed zone', async () => {
    const operationId = '01J00000000000000000000099';
    await world.api.write('acme', (tenant) => ({
      ...tenant,
      health: { unhealthySince: inSeconds(0) },
      zones: { closed: { zone: 'us-east-1a' } },
      remediation: {
        operationId,
        kind: 'remediate',
        since: inSeconds(0),
        reason: 'lost',
        turn: { name: 'waiting', until: inSeconds(180) },
      },
    }));
    const { out } = await world.run(['get', 'acme']);
    expect(out).toMatch(/Queued +A repair starts in 3 min: lost\nZone +us-east-1a is closed after an outage/);
  });

  test('shows a scheduled retirement', async () => {
    const retirement = { noticedAt: inSeconds(0), date: inSeconds(7 * 86_400) };
    await world.api.write('acme', (tenant) => ({
      ...tenant,
      members: { ...tenant.members, mbbbbbbbb: { ...tenant.members.mbbbbbbbb!, retirement } },
      schedule: {
        ...tenant.schedule,
        queued: { urgency: 'planned', reason: 'retirement', startsAt: inSeconds(3 * 86_400), costMs: 1000 },
      },
    }));
    const { out } = await world.run(['get', 'acme']);
    expect(out).toMatch(
      /Planned work starts in 3 d: retirement\nRetiring +mbbbbbbbb: AWS stops its task in 7 d/,
    );
  });
});
