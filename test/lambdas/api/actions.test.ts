import { beforeEach, describe, expect, test } from 'vitest';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { callerArn, createWorld, type World } from './world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
  world.dispatcher.sent.length = 0;
});

const post = (below: string, body?: unknown) => world.send('POST', `/v1/tenants/acme/${below}`, body);
const stored = async (): Promise<TenantRecord> => (await world.store.get('acme'))!;
const write = (change: (tenant: TenantRecord) => TenantRecord) => world.write('acme', change);
const looks = () => world.dispatcher.sent.map(({ controller }) => controller);

describe('a reason', () => {
  const routes = ['pause', 'ca/rotate', 'members/maaaaaaaa/replace'];
  test.each(routes)('is shown as one line: %s', async (route) => {
    expect((await post(route, { reason: ' disk\n\tis  slow ' })).status).toBe(202);
    expect(JSON.stringify(await stored())).toContain('disk is slow');
  });
  test.each(routes)('with control characters is refused: %s', async (route) => {
    for (const reason of ['x\u001b[2K', 'x\u009b2K', 'x\u202ey', 'x\u0000']) {
      const { status, body } = await post(route, { reason });
      expect([status, body.problems]).toEqual([
        400,
        [{ field: 'reason', message: 'must have no control characters' }],
      ]);
    }
  });
});

describe('rotating the certificate authority', () => {
  const rollover = async () => (await stored()).pki?.rollover;
  const rotate = (body?: unknown) => post('ca/rotate', body);
  const between = { old: 'a', next: 'b', reason: 'r', immediately: false, since: '2026-11-22T12:00:00.000Z' };
  const authority = {
    certificate: 'c',
    caKey: 'k',
    controlPlaneCertificate: 'x',
    controlPlaneKey: 'x',
    validFrom: '2026-11-22T12:00:00.000Z',
    validUntil: '2036-11-22T12:00:00.000Z',
  };
  const grace = { phase: 'grace' as const, ...between, authority, until: '2027-11-22T12:00:00.000Z' };

  test('records that a new CA is wanted, and starts one operation', async () => {
    const answer = await rotate();
    expect(answer.status).toBe(202);
    expect(answer.body.operation).toMatchObject({ kind: 'rotate-ca', requestedBy: callerArn });
    expect(answer.body.tenant.certificateAuthority.rotation).toMatchObject({ phase: 'wanted' });
    expect(await rollover()).toMatchObject({ phase: 'wanted', immediately: false });
    expect(looks()).toEqual(['patch']);
    const again = await rotate({});
    expect(again.body.operation.operationId).toBe(answer.body.operation.operationId);
    expect((await rotate({ retireOldNow: 'yes', why: 1 })).body.problems).toHaveLength(2);
  });

  test('of a hibernated tenant is accepted only with retireOldNow', async () => {
    const source = {
      kind: 'survivor',
      key: 'k',
      sha256: 's',
      bytes: 1,
      revision: 1,
      bumpRevision: 1,
    } as const;
    await write((tenant) => ({
      ...tenant,
      status: { phase: 'hibernated', conditions: [], since: tenant.createdAt, source },
    }));
    expect((await rotate()).body.detail).toContain('is hibernated');
    expect((await rotate({ retireOldNow: true, reason: 'leaked' })).status).toBe(202);
    expect(await rollover()).toMatchObject({ phase: 'wanted', immediately: true });
    expect(looks()).toEqual(['patch']);
  });

  test('does not wait for clients any more after a later request with retireOldNow', async () => {
    const { body } = await rotate();
    const hurried = await rotate({ retireOldNow: true, reason: 'leaked' });
    expect(hurried.body.operation.operationId).toBe(body.operation.operationId);
    expect(await rollover()).toMatchObject({ immediately: true, reason: 'leaked' });
    // A certificate that is asked for now would be locked out.
    const credentials = await post('credentials', { user: 'alice' });
    expect([credentials.status, credentials.body.code]).toEqual([409, 'operation-under-way']);
  });

  test('accepts only a request with retireOldNow while it waits for clients', async () => {
    await write((tenant) => ({ ...tenant, pki: { ...tenant.pki!, rollover: grace } }));
    const refused = await rotate();
    expect([refused.status, refused.body.code]).toEqual([409, 'conflict']);
    expect(refused.body.detail).toContain('until 2027-11-22');
    expect((await rotate({ retireOldNow: true })).status).toBe(202);
    expect(await rollover()).toMatchObject({ phase: 'grace', immediately: true });
  });

  test('immediately tests for clients that trust only the old CA when it is requested again', async () => {
    const at = '2026-11-22T12:00:00.000Z';
    const refusal = { at, next: '2026-11-23T12:00:00.000Z', times: 9, addresses: ['10.0.0.7'] };
    const rollover = { ...grace, until: at, refusal };
    await write((tenant) => ({ ...tenant, pki: { ...tenant.pki!, rollover, clients: { alice: at } } }));
    const { status, body } = await rotate();
    expect(status).toBe(202);
    expect(body.tenant.certificateAuthority.rotation).toMatchObject({
      oldClients: [{ user: 'alice', until: at }],
      refusedBy: { at, addresses: ['10.0.0.7'], askedAgainAt: expect.stringMatching(/^2026-11-22/) },
    });
  });

  test('is refused while another operation is running', async () => {
    await post('members/mbbbbbbbb/replace');
    expect((await rotate({ retireOldNow: true })).body.code).toBe('operation-under-way');
  });
});

describe('replacing a member', () => {
  test('records the request with its reason and starts a replace operation', async () => {
    const answer = await post('members/mbbbbbbbb/replace', { reason: 'noisy neighbour' });
    expect(answer.status).toBe(202);
    expect(answer.body.operation).toMatchObject({
      kind: 'replace',
      state: 'pending',
      requestedBy: callerArn,
    });
    expect(answer.body.tenant.members[1].replaceRequested).toBe('noisy neighbour');
    expect(await stored()).toMatchObject({
      membership: { replaceRequests: { mbbbbbbbb: 'noisy neighbour' } },
      generation: 1,
    });
    expect(looks()).toEqual(['scale']);
  });

  test('requested twice is one operation, and another member is refused meanwhile', async () => {
    const first = await post('members/mbbbbbbbb/replace');
    const again = await post('members/mbbbbbbbb/replace');
    expect([again.status, again.body.operation.operationId]).toEqual([202, first.body.operation.operationId]);
    expect((await post('members/maaaaaaaa/replace')).body.code).toBe('operation-under-way');
  });

  test('does not wait for clients if the request, or a later one for the same member, has fast', async () => {
    const first = await post('members/mbbbbbbbb/replace');
    expect((await stored()).operation?.fast).toBeUndefined();
    const again = await post('members/mbbbbbbbb/replace', { fast: true });
    expect(again.body.operation.operationId).toBe(first.body.operation.operationId);
    expect((await stored()).operation?.fast).toBe(true);
    expect(looks()).toEqual(['scale', 'scale']);
  });

  test('of an unknown member is 404, and the response lists the existing members', async () => {
    const answer = await post('members/mzzzzzzzz/replace');
    expect(answer.status).toBe(404);
    expect(answer.body.detail).toContain('maaaaaaaa, mbbbbbbbb, mcccccccc');
    expect((await post('members/Bad!/replace')).status).toBe(400);
    expect((await post('members/maaaaaaaa/replace', { reason: '', why: 1 })).body.problems).toHaveLength(2);
  });

  test('of a member that is already leaving is refused', async () => {
    await write((tenant) => ({
      ...tenant,
      members: {
        ...tenant.members,
        maaaaaaaa: {
          state: 'leaving',
          name: 'maaaaaaaa',
          zone: 'us-east-1a',
          requestedAt: tenant.createdAt,
          leavingSince: tenant.createdAt,
          reason: 'dead',
        },
      },
    }));
    const answer = await post('members/maaaaaaaa/replace');
    expect([answer.status, answer.body.detail]).toEqual([409, expect.stringMatching(/maaaaaaaa is leaving/)]);
  });
});

describe('pausing', () => {
  test('switches automation off and on, and says who and why', async () => {
    const answer = await post('pause', { reason: 'looking into it' });
    expect(answer.status).toBe(202);
    expect(answer.body.tenant.paused).toEqual({
      since: '2026-11-22T12:00:00.000Z',
      by: callerArn,
      reason: 'looking into it',
    });
    expect((await post('pause')).status).toBe(200);
    expect((await stored()).paused?.reason).toBe('looking into it');
    const resumed = await post('resume');
    expect([resumed.status, resumed.body.tenant.paused]).toEqual([202, null]);
    expect((await post('resume')).status).toBe(200);
    expect(looks()).toEqual(['sweep', 'sweep']);
    const { items } = (await world.send('GET', '/v1/tenants/acme/timeline')).body;
    expect(items[0].message).toBe(`Automation resumed by ${callerArn}`);
  });

  test('wakes the operation that waited', async () => {
    await post('pause');
    expect((await world.send('PATCH', '/v1/tenants/acme', { spec: { members: 5 } })).status).toBe(202);
    world.advance(3_600_000);
    await post('resume');
    expect(looks().at(-1)).toBe('scale');
    expect((await stored()).schedule.nextCheckAt).toBe('2026-11-22T13:00:00.000Z');
  });

  test('is refused for a tenant that is being deleted or does not exist', async () => {
    expect((await world.send('POST', '/v1/tenants/nobody/pause')).status).toBe(404);
    await world.send('DELETE', '/v1/tenants/acme');
    for (const what of ['pause', 'resume']) expect((await post(what)).body.code).toBe('deleting');
    expect((await post('resume', { reason: 'x' })).status).toBe(400);
  });
});

describe('approving a recovery', () => {
  const waiting = (recovery: 'auto' | 'approve', isAsked: boolean) => (tenant: TenantRecord) => ({
    ...tenant,
    spec: { ...tenant.spec, recovery },
    status: {
      phase: 'recovering' as const,
      conditions: [],
      since: tenant.createdAt,
      reason: '2 of 3 are gone',
    },
    remediation: {
      operationId: '01J00000000000000000000RECO',
      kind: 'recover' as const,
      since: tenant.createdAt,
      reason: '2 of 3 are gone; at most the last second of writes would be lost',
    },
    handover: {
      ...{
        id: 'h',
        cause: 'recover' as const,
        operationId: '01J00000000000000000000RECO',
        incarnation: 1,
        reason: 'r',
      },
      stage: { name: 'prepare' as const, since: tenant.createdAt },
      ...(isAsked && {
        question: {
          id: 'q1',
          text: 'the last second of writes is lost',
          risks: ['policy'],
          revision: 7,
          isFirst: true,
        },
      }),
    },
  });

  test.each(['approve', 'auto'] as const)('with policy %s it continues, once', async (policy) => {
    await write(waiting(policy, true));
    expect((await world.send('GET', '/v1/tenants/acme')).body.remediation.waitsForApproval).toBe(true);
    const answer = await post('recovery/approve');
    expect(answer.status).toBe(202);
    expect(answer.body.operation).toMatchObject({
      kind: 'recover',
      operationId: '01J00000000000000000000RECO',
    });
    expect(answer.body.tenant.remediation.waitsForApproval).toBe(false);
    expect((await stored()).handover?.accepted).toEqual({ risks: ['policy'], revision: 7 });
    expect((await post('recovery/approve')).status).toBe(200);
    expect(looks()).toEqual(['remediate']);
    const { items } = (await world.send('GET', '/v1/tenants/acme/timeline')).body;
    expect(items[0].message).toMatch(/approved by .*paula \(question q1\): .*last second of writes/);
  });

  test('is refused when no recovery waits for approval', async () => {
    const answer = await post('recovery/approve');
    expect([answer.status, answer.body.code]).toEqual([409, 'nothing-to-approve']);
    await write(waiting('auto', false));
    expect((await post('recovery/approve')).body.detail).toMatch(/phase recovering/);
    expect(looks()).toEqual([]);
  });
});
