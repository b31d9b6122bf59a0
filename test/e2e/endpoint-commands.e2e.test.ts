import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, test } from 'vitest';
import type { StepResult } from '../../cli/check/full/run.ts';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { finished, repoDir, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { type ConsumerNetwork, consumerNetwork } from './support/cloud/consumer-network.ts';
import { changeGrace } from './support/cloud/rotation.ts';
import { until } from './support/cloud/until.ts';

/** The CLI in a network that has routes only to the API and to the cell's endpoint, with the real proxy behind it. */
const folder = mkdtempSync(join(tmpdir(), 'nanny-endpoint-commands-'));
let cloud: TestCloud;
let network: ConsumerNetwork;
beforeAll(async () => {
  cloud = await testCloud({ context: { cellEndpoint: true } });
  network = await consumerNetwork(cloud, { names: [], withApi: true });
});
afterAll(async () => {
  await network?.close();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

const runMs = 1_500_000;
const patience = { deadlineMs: 300_000 };

function start(...command: string[]) {
  const { program, args, env } = network.launch(...command);
  return spawn(program, args, {
    cwd: folder,
    env: { ...process.env, ...env, XDG_CACHE_HOME: join(folder, 'cache') },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}
const startNanny = (command: string, ...args: string[]) =>
  start(
    process.execPath,
    join(repoDir, 'bin/nanny.ts'),
    ...command.split(' '),
    '--state',
    cloud.stateDir,
    ...args,
  );

/** @returns what it has printed @throws Error unless it exits with code 0 */
async function nanny(command: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await finished(startNanny(command, ...args));
  if (code !== 0)
    throw new Error(`nanny ${command} ${args.join(' ')} exited with ${code}: ${stderr}${stdout}`);
  return stdout;
}

/** With one member, every client that reconnects meets the trial of a CA. */
async function create(tenantId: string): Promise<TenantDocument> {
  const tenant = await cloud.create(tenantId, { members: 1 }, patience.deadlineMs);
  network.addName(tenant.dnsName);
  return tenant;
}

test.concurrent(
  'connect, etcdctl and undo need no option, and what needs a member says so',
  async ({ expect }) => {
    const { endpoints } = await create('acme');
    const etcdctl = (...args: string[]) => nanny('etcdctl', 'acme', '--', ...args);
    const { header } = JSON.parse(await etcdctl('put', '/config/mode', 'old', '-w', 'json'));
    await etcdctl('put', '/config/mode', 'new');
    await nanny('undo', 'acme', '--prefix', '/config/', '--to', String(header.revision), '--yes');
    expect(await etcdctl('get', '/config/mode', '--print-value-only')).toBe('old\n');

    const settings = JSON.parse(await nanny('connect', 'acme', '--out', 'app', '--json'));
    const { ca, certificate, key } = settings.files;
    const curl = (url: string) =>
      finished(
        start(
          'curl',
          '-sS',
          '--noproxy',
          '*',
          '--cacert',
          ca,
          '--cert',
          certificate,
          '--key',
          key,
          `${withPort(url, ports.http)}/version`,
        ),
      );
    expect(await curl(settings.endpoints[0])).toMatchObject({
      stdout: expect.stringContaining('etcdserver'),
    });
    // curl's code for a connection that could not be opened.
    expect((await curl(endpoints[0]!)).code).toBe(7);

    expect(
      await finished(startNanny('etcdctl', 'acme', '--', 'endpoint', 'status', '--cluster')),
    ).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("through its cell's endpoint"),
    });
  },
  runMs,
);

test.concurrent(
  'a client that trusts only the old CA holds up a rotation until it has been restarted',
  async ({ expect, onTestFinished }) => {
    const tenantId = 'rotating';
    await create(tenantId);
    const rotation = async () => (await cloud.tenant(tenantId)).certificateAuthority?.rotation;
    /** etcdctl reads the CA once, and prints a line after each third of the lease's TTL. */
    async function startClient() {
      const [, lease = ''] = (await nanny('etcdctl', tenantId, '--', 'lease', 'grant', '45')).split(' ');
      const client = startNanny('etcdctl', tenantId, '--', 'lease', 'keep-alive', lease);
      onTestFinished(() => void client.kill());
      let renewals = 0;
      client.stdout.on('data', (line) => {
        if (String(line).includes('keepalived')) renewals += 1;
      });
      const goesOn = () => {
        const before = renewals;
        return until('the client to renew its lease', () => renewals > before, { deadlineMs: 90_000 });
      };
      await goesOn();
      return { goesOn, stop: () => client.kill() };
    }

    const stale = await startClient();
    await nanny('cert rotate-ca', tenantId, '--wait');
    await stale.goesOn();
    await changeGrace(cloud, tenantId, () => ({ until: new Date().toISOString() }));
    const tried = await until(
      'the trial to end',
      async () => {
        const now = await rotation();
        return (now?.phase !== 'grace' || now.refusedBy !== null) && { now };
      },
      patience,
    );
    expect(tried.now).toMatchObject({
      phase: 'grace',
      refusedBy: { addresses: expect.arrayContaining([expect.any(String)]) },
    });
    await stale.goesOn();

    stale.stop();
    const restarted = await startClient();
    await changeGrace(cloud, tenantId, ({ refusal }) => ({
      refusal: { ...refusal!, next: new Date().toISOString() },
    }));
    await until('the rotation to end', async () => (await rotation()) === null, patience);
    await restarted.goesOn();
  },
  runMs,
);

test.concurrent(
  'check --full verifies its data through the endpoint',
  async ({ expect, onTestFinished }) => {
    const child = startNanny('check', '--full', '--yes', '--json', '--report', 'report.md');
    onTestFinished(() => void child.kill());
    const end = finished(child);
    // Instead of the wildcard record. A tenant is listed long before it serves.
    await until(
      'the check to end',
      async () => {
        for (const { dnsName } of await cloud.api.all<TenantDocument>('/v1/tenants'))
          network.addName(dnsName);
        return child.exitCode !== null;
      },
      { deadlineMs: runMs, everyMs: 1_000 },
    );
    const { code, stdout, stderr } = await end;
    expect(stdout, stderr).toContain('"steps"');
    const { steps, route } = JSON.parse(stdout) as { steps: StepResult[]; route: string | null };
    expect([code, route, steps.filter(({ outcome }) => outcome === 'failed')], stderr).toEqual([
      0,
      'direct',
      [],
    ]);
  },
  runMs,
);
