import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const stored = async (): Promise<TenantRecord> => (await world.api.store.get('acme'))!;
async function write(change: (tenant: TenantRecord) => TenantRecord): Promise<void> {
  const tenant = await stored();
  await world.api.store.save(
    { ...change(tenant), recordVersion: tenant.recordVersion + 1 },
    tenant.recordVersion,
  );
}
/** Ends the operation under way as its function would, as soon as a request asks for it. */
function endWhenAsked(): void {
  world.hooks.before = async (method, url) => {
    const { operation: current } = await stored();
    if (method !== 'GET' || !url.includes('/operations/') || current === undefined) return undefined;
    const operation = (await world.api.store.getOperation('acme', current.operationId))!;
    const at = operation.createdAt;
    const steps = [{ name: 'promote', detail: 'm1', startedAt: at, endedAt: at, outcome: 'done' as const }];
    const done = { state: 'succeeded' as const, message: 'Done', endedAt: at, steps };
    await world.api.store.putOperation({ ...operation, ...done });
    await write(({ operation: _, ...tenant }) => tenant);
    return undefined;
  };
}

test('--if-id refuses a command when another tenant has the name now', async () => {
  const { id } = await stored();
  expect((await world.run(['get', 'acme'])).out).toContain(`acme (id ${id})`);
  const other = ['--if-id', '01J00000000000000000000000'];
  for (const argv of [
    ['delete', 'acme', '--yes'],
    ['scale', 'acme', '--members', '5'],
    ['timeline', 'acme'],
    ['create', 'acme'],
  ]) {
    const { code, err } = await world.run([...argv, ...other]);
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/now belongs to a different tenant.*Nothing was changed/),
    ]);
  }
  expect((await stored()).status.phase).toBe('available');
  expect((await world.run(['delete', 'acme', '--yes', '--if-id', id!])).code).toBe(0);
  expect((await stored()).operation?.kind).toBe('delete');
});

describe('the fleet', () => {
  test('nanny fleet begins, shows, stops and resumes a patch', async () => {
    const version = world.api.deps.versions.offered.at(-1)!;
    const begun = await world.run([
      'fleet',
      'patch',
      '--version',
      version,
      '--canary',
      'acme',
      '--bake-minutes',
      '5',
    ]);
    expect([begun.code, begun.out]).toEqual([
      0,
      expect.stringContaining(`Fleet patch to etcd ${version}: running, wave canary\n0 tenants patched`),
    ]);
    expect(await world.api.store.getRollout()).toMatchObject({ canary: ['acme'], bakeMinutes: 5 });
    const stopped = await world.run(['fleet', 'stop', '--reason', 'looking into it']);
    expect(stopped.out).toMatch(/: stopped, wave canary\n.*\nStopped at .* by .*: looking into it/);
    expect((await world.run(['fleet', 'resume'])).out).toContain(': running');
    const { rollout } = JSON.parse((await world.run(['fleet', 'status', '--json'])).out);
    expect(rollout).toMatchObject({ state: 'running', version });
  });

  test('patch without a version is a usage error', async () => {
    const { code, err } = await world.run(['fleet', 'patch']);
    expect([code, err]).toEqual([2, expect.stringContaining('nanny fleet patch --version 3.6.18')]);
  });
});

describe('operations', () => {
  test('scale --wait shows the steps, and at the end the number of members', async () => {
    endWhenAsked();
    const { code, out, err } = await world.run(['scale', 'acme', '--members', '5', '--wait']);
    expect(code).toBe(0);
    expect(err).toMatch(/^Note: .* costs .*\nScaling "acme"\n +\d+ ms {2}✓ promote learner: m1/);
    expect(out).toMatch(/^Tenant "acme" has 3 members, after \d+ ms\.$/);
    expect((await stored()).spec.members).toBe(5);
  });

  test('rotate-ca retires the old CA immediately only with --retire-old-now', async () => {
    expect((await world.run(['cert', 'rotate-ca', 'acme'])).out).toContain(
      'The rotate-ca of "acme" is pending',
    );
    expect((await stored()).pki?.rollover).toMatchObject({ immediately: false });
    endWhenAsked();
    const args = ['cert', 'rotate-ca', 'acme', '--retire-old-now', '--reason', 'leaked', '--wait'];
    const { code, out } = await world.run(args);
    expect([code, out]).toEqual([0, expect.stringContaining('trusts only the new certificate authority')]);
    expect((await stored()).pki?.rollover).toMatchObject({ immediately: true, reason: 'leaked' });
  });

  test('withdraw (cert revoke) takes a serial number, a file or a user; credentials without a user lists the certificates', async () => {
    await world.run(['cert', 'issue', 'acme', '--user', 'alice', '--out', 'alice']);
    await world.run(['cert', 'issue', 'acme', '--user', 'bob', '--out', 'bob']);
    const listed = await world.run(['cert', 'list', 'acme', '--json']);
    const [{ serialNumber }] = listed.json.certificates.filter(
      ({ user }: { user: string }) => user === 'bob',
    );
    const colons = serialNumber.toUpperCase().match(/../g).join(':');
    expect((await world.run(['cert', 'revoke', 'acme', colons])).out).toContain(
      'The withdraw of "acme" is pending',
    );
    expect(Object.keys((await stored()).pki!.revoked!.certificates)).toEqual([serialNumber]);
    writeFileSync(
      join(world.dir, 'both.pem'),
      readFileSync(join(world.dir, 'alice/client.pem'), 'utf8') +
        readFileSync(join(world.dir, 'alice/client-key.pem'), 'utf8'),
    );
    endWhenAsked();
    const file = await world.run(['cert', 'revoke', 'acme', 'both.pem', '--reason', 'stolen', '--wait']);
    expect([file.code, file.out]).toEqual([
      0,
      expect.stringContaining('"acme" rejects the revoked certificate'),
    ]);
    expect(world.requests.at(-1)?.body ?? '').not.toContain('PRIVATE KEY');
    expect(world.requests.map(({ body }) => body).join()).not.toContain('PRIVATE KEY');
    const table = (await world.run(['cert', 'list', 'acme'])).out;
    expect(table.match(/REVOKED/g)).toHaveLength(2);
    const none = await world.run(['cert', 'revoke', 'acme', '--user', 'carol']);
    expect([none.code, none.err]).toEqual([1, expect.stringContaining('nanny cert list acme')]);
    const missing = await world.run(['cert', 'revoke', 'acme', 'none.pem']);
    expect([missing.code, missing.err]).toEqual([
      1,
      expect.stringContaining('is neither a hexadecimal serial number'),
    ]);
  });

  test('resize without --wait says how to follow the operation', async () => {
    const { out } = await world.run(['resize', 'acme', '--size', 'medium', '--quota', '1GiB']);
    expect(out).toMatch(/^The resize of "acme" is pending \((\w+)\)\. Follow it: nanny operations acme \1$/);
    expect((await stored()).spec).toMatchObject({ size: 'medium', quotaMiB: 1024, storageGiB: 10 });
  });

  test('resize raises the request limits, and get shows them', async () => {
    expect(
      (await world.run(['resize', 'acme', '--max-request', '2048KiB', '--max-txn-ops', '512'])).code,
    ).toBe(0);
    expect((await stored()).spec).toMatchObject({ maxRequestKiB: 2048, maxTxnOps: 512 });
    expect((await world.run(['get', 'acme'])).out).toContain('up to 2048 KiB, 512 operations a transaction');
    expect(await world.run(['resize', 'acme', '--max-request', '2GiB'])).toMatchObject({ code: 2 });
  });

  test('--fast also speeds up an operation that is under way', async () => {
    await world.run(['resize', 'acme', '--size', 'medium']);
    expect((await stored()).operation?.fast).toBeUndefined();
    expect((await world.run(['resize', 'acme', '--size', 'medium', '--fast'])).code).toBe(0);
    expect((await stored()).operation?.fast).toBe(true);
    expect((await world.run(['update', 'acme', '--client-refresh', '30s'])).code).toBe(0);
    expect((await stored()).spec.clientRefreshSeconds).toBe(30);
  });

  test('patch takes the newest release of a minor, by default of the minor that the tenant runs', async () => {
    expect((await world.run(['upgrade', 'acme', '--version', '3.5'])).code).toBe(0);
    expect((await stored()).spec.version).toBe('3.5.37');
    await write(({ operation: _, ...tenant }) => ({
      ...tenant,
      spec: { ...tenant.spec, version: '3.6.15' },
    }));
    const { code } = await world.run(['upgrade', 'acme']);
    expect(code).toBe(0);
    expect((await stored()).spec.version).toBe('3.6.18');
    const unknown = await world.run(['upgrade', 'acme', '--version', '3.4']);
    expect([unknown.code, unknown.err]).toEqual([
      2,
      expect.stringMatching(/no version of etcd 3\.4 is offered/),
    ]);
  });

  test('a patch that changes nothing says so', async () => {
    const { code, out } = await world.run(['upgrade', 'acme', '--wait']);
    expect([code, out]).toEqual([0, 'Tenant "acme" runs etcd 3.6.18: nothing to do.']);
  });

  test('a second operation is refused, and the message names the first', async () => {
    await world.run(['upgrade', 'acme', '--version', '3.5']);
    const { code, err } = await world.run(['scale', 'acme', '--members', '5']);
    expect([code, err]).toEqual([1, expect.stringMatching(/has a version change in progress/)]);
  });

  test('replace names member and reason, and get shows it', async () => {
    const { json } = await world.run(['replace', 'acme', 'mbbbbbbbb', '--reason', 'slow disk', '--json']);
    expect(json.operation).toMatchObject({ kind: 'replace', state: 'pending' });
    expect((await world.run(['get', 'acme'])).out).toMatch(/^Replacing {3}mbbbbbbbb: slow disk$/m);
    expect((await world.run(['replace', 'acme', 'mzzzzzzzz'])).err).toMatch(/has no member "mzzzzzzzz"/);
  });

  test.each([['scale'], ['resize'], ['update']])('%s without an option is a usage error', async (command) => {
    const { code, err } = await world.run([command, 'acme']);
    expect([code, err]).toEqual([2, expect.stringMatching(/^Specify (what to change|the number)/)]);
  });
});

describe('automation', () => {
  test('is paused and resumed, and get shows who and why', async () => {
    expect((await world.run(['pause', 'acme', '--reason', 'drill'])).out).toMatch(/nanny resume acme$/);
    expect((await world.run(['get', 'acme'])).out).toMatch(/^Paused +since now by .*paula: drill$/m);
    expect((await world.run(['resume', 'acme'])).code).toBe(0);
    expect((await stored()).paused).toBeUndefined();
  });

  test('get shows the recovery policy and the maintenance window when they are not the defaults', async () => {
    const words = ['--recovery', 'approve', '--unreachable', '30s', '--window', 'sat,sun 03:30 2h'];
    const { out } = await world.run(['update', 'acme', ...words]);
    expect(out).toContain('recovery auto → approve');
    expect((await stored()).spec).toMatchObject({
      unreachableSeconds: 30,
      maintenanceWindow: { days: ['sat', 'sun'], start: '03:30', minutes: 120 },
    });
    const shown = (await world.run(['get', 'acme'])).out;
    expect(shown).toMatch(/^Recovery +only when approved/m);
    expect(shown).toMatch(/^Window +sat, sun 03:30 UTC, 120 min$/m);
    await world.run(['update', 'acme', '--window', 'none']);
    expect((await stored()).spec.maintenanceWindow).toBeUndefined();
    expect((await world.run(['update', 'acme', '--window', 'whenever'])).code).toBe(2);
  });

  test('get shows the loss of a recovery that waits, and approve accepts it', async () => {
    expect((await world.run(['approve', 'acme'])).err).toMatch(/No recovery of tenant "acme" waits/);
    await write((tenant) => ({
      ...tenant,
      remediation: {
        operationId: 'op-1',
        kind: 'recover',
        since: tenant.createdAt,
        reason: 'at most 1 s of writes would be lost',
        recovery: { incarnation: 1, survivor: 'maaaaaaaa', key: 'k', mustBeApproved: true },
      },
    }));
    const shown = (await world.run(['get', 'acme'])).out;
    expect(shown).toMatch(/^Next step +Decide on the recovery\n +at most 1 s of writes would be lost$/m);
    expect(shown).toContain('nanny approve acme');
    expect((await world.run(['approve', 'acme'])).code).toBe(0);
    expect((await stored()).handover).toMatchObject({ accepted: expect.anything() });
  });

  test('get shows an offer to skip disks, which approve accepts only by its id', async () => {
    const offer = { id: 's1234567', text: 'Revision 9 is the last.', risks: ['disk maaaaaaaa'], revision: 9 };
    await write((tenant) => ({
      ...tenant,
      remediation: { operationId: 'op-2', kind: 'recover', since: tenant.createdAt, reason: 'lost' },
      handover: {
        ...{ id: 'h', cause: 'recover', operationId: 'op-2', incarnation: 1, reason: 'lost', offer },
        stage: { name: 'verify', since: tenant.createdAt },
      },
    }));
    expect((await world.run(['get', 'acme'])).out).toMatch(
      /^Next step .*skip the disks.*\n +Revision 9 .*\n.*--question s1234567$/m,
    );
    expect((await world.run(['approve', 'acme', '--yes'])).err).toContain('Nothing was approved');
    expect((await world.run(['approve', 'acme', '--question', offer.id])).code).toBe(0);
    expect((await stored()).handover!.accepted).toEqual({ risks: offer.risks, revision: 9 });
  });
});
