import { spawn } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { Finding } from '../../cli/check/finding.ts';
import { judges, type Verdict } from '../../cli/check/full/assumptions.ts';
import type { StepResult } from '../../cli/check/full/run.ts';
import { finished, repoDir, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { askAws, type Truth } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';

let cloud: TestCloud;
let aws: Truth;
const folder = mkdtempSync(join(tmpdir(), 'nanny-check-'));
beforeAll(async () => {
  cloud = await testCloud();
  aws = askAws(cloud);
});
afterEach(() => cloud?.cloud.faults.clear());
afterAll(async () => {
  aws?.close();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** A run takes a few minutes here; a slow machine may take longer. */
const runMs = 1_500_000;
const full = (name: string, ...more: string[]) =>
  cloud.cli('check', '--full', '--yes', '--json', '--report', join(folder, name), ...more);

function startFull(name: string, ...more: string[]) {
  const args = [
    'check',
    '--state',
    cloud.stateDir,
    '--full',
    '--yes',
    '--report',
    join(folder, name),
    ...more,
  ];
  return spawn(process.execPath, [join(repoDir, 'bin/nanny.ts'), ...args], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

/** Checked right after the run, but not for messages: a failed reconcile is retried only after six minutes. */
async function nothingIsLeft(): Promise<void> {
  const left = [await cloud.api.all('/v1/tenants'), await aws.tasks('RUNNING'), await aws.services()];
  expect(left).toEqual([[], [], []]);
}

const outcomes = (steps: readonly StepResult[]) =>
  Object.fromEntries(steps.map(({ id, outcome }) => [id, outcome]));

test('nanny check checks each part of a deployment', async () => {
  const { code, stdout } = await cloud.cli('check', '--json');
  const { findings } = JSON.parse(stdout) as { findings: Finding[] };
  const levels = Object.fromEntries(findings.map(({ id, level }) => [id, level]));
  // The pages of a local cloud have no subscriber.
  expect(levels).toEqual({
    ...Object.fromEntries(Object.keys(levels).map((id) => [id, 'ok'])),
    pages: 'warning',
  });
  expect([code, findings.length]).toEqual([0, 15]);
});

test('nanny check --full says what it costs, and does nothing without --yes', async () => {
  const { code, stderr } = await cloud.cli('check', '--full');
  expect([code, stderr]).toEqual([
    2,
    expect.stringMatching(/It costs about \$0\.\d\d .* nanny .*check --full --yes/),
  ]);
  expect(await cloud.api.all('/v1/tenants')).toEqual([]);
});

test('nanny check --full creates nothing if it could not write its report', async () => {
  const { code, stdout, stderr } = await full('missing/report.md');
  expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('The report cannot be written')]);
  expect(await cloud.api.all('/v1/tenants')).toEqual([]);
});

test(
  'an acceptance run runs every step, reports how AWS behaved, and leaves nothing behind',
  async () => {
    const { code, stdout, stderr } = await full('plain.md');
    const { steps, assumptions } = JSON.parse(stdout);
    expect(steps.filter(({ outcome }: StepResult) => outcome !== 'done')).toEqual([]);
    expect([code, steps.length]).toEqual([0, 17]);
    expect(steps.filter(({ says }: StepResult) => says.startsWith('left out'))).toEqual([]);
    expect(
      steps.filter(({ keys = 0 }: StepResult) => keys <= 10_000).map(({ id }: StepResult) => id),
    ).toEqual(['create', 'delete', 'gone']);
    // No member runs for some seconds of this step.
    expect(steps.find(({ id }: StepResult) => id === 'recover').gapSeconds).toBeGreaterThan(2);
    expect(stderr).toContain('It costs about');
    const wrong = assumptions.filter(({ held }: { held?: boolean }) => held === false);
    expect(wrong).toEqual([]);
    // This deployment has no NAT instance, existing VPC or copy.
    const open = assumptions.filter(({ held }: Verdict) => held === undefined);
    expect(
      Object.keys(judges).filter((words) =>
        open.some(({ assumption }: Verdict) => assumption.includes(words)),
      ),
    ).toEqual([
      'registers with Systems Manager',
      "the replication role's KMS calls",
      'A private hosted zone may have the name of one API',
    ]);
    expect(steps[0].says).toContain('a name of 39 characters');
    expect(cloud.cloud.pages.pages().filter(({ message }) => message.includes('Test alert'))).toHaveLength(2);
    expect(readFileSync(join(folder, 'plain.md'), 'utf8')).toContain(
      '| Restore into another tenant | done |',
    );
    // Kept for people to read.
    copyFileSync(join(folder, 'plain.md'), join(repoDir, '.cache/check-report.md'));
    await nothingIsLeft();
  },
  runMs,
);

test(
  'through a tunnel, the run fails if the restored tenant lacks one key',
  async () => {
    const child = startFull('lost.md', '--json', '--via', 'i-0123456789abcdef0');
    const end = finished(child);
    const ids = await until(
      'the restore to begin',
      async () => {
        const tenants = await cloud.api.all('/v1/tenants');
        return tenants.length === 2 && tenants.map(({ tenantId }) => tenantId).sort();
      },
      { deadlineMs: runMs },
    );
    const [restored, first] = ids;
    const key = `/nanny-check/${first}/4711`;
    // The run is frozen meanwhile, so the key is gone before it first reads the new tenant.
    child.kill('SIGSTOP');
    try {
      await until('the restore', async () => (await cloud.tenant(restored)).phase === 'available', {
        deadlineMs: 300_000,
      });
      expect((await cloud.cli('etcdctl', restored, '--', 'del', key)).stdout.trim()).toBe('1');
    } finally {
      child.kill('SIGCONT');
    }
    const { code, stdout } = await end;
    const { steps, route } = JSON.parse(stdout);
    expect([code, route]).toEqual([1, 'tunnel']);
    expect(steps.filter(({ outcome }: StepResult) => outcome === 'failed')).toMatchObject([
      { id: 'restore', says: expect.stringContaining(`1 key missing, first ${key}`) },
    ]);
    await nothingIsLeft();
  },
  runMs,
);

test(
  'when a step fails the run deletes its tenants and exits, and the report says why',
  async () => {
    cloud.cloud.faults.add({
      match: { service: 'ecs', operation: 'StopTask', principal: 'local-admin' },
      action: { type: 'deny' },
    });
    cloud.cloud.faults.add({ match: { operation: 'PutEvents' }, action: { type: 'deny' }, times: 1 });
    const { code, stdout } = await full('denied.md');
    const { steps } = JSON.parse(stdout);
    expect(outcomes(steps)).toMatchObject({
      create: 'done',
      heal: 'failed',
      restore: 'left out',
      delete: 'done',
      gone: 'done',
    });
    expect(steps[4].says).toContain('ecs:StopTask');
    expect(code).toBe(1);
    const report = readFileSync(join(folder, 'denied.md'), 'utf8');
    expect(report).toMatch(/ecs:StopTask.*## The tenants before their deletion.*Tasks launched/s);
    expect(report).toMatch(/## Log: Members of .* etcd info .*## Log: .*events:PutEvents/s);
    expect(report).not.toContain('Could not be read');
    for (const hidden of ['000000000000', cloud.cloud.apiUrl, ...Object.values(cloud.cloud.credentials)])
      expect(report).not.toContain(hidden);
    await nothingIsLeft();
  },
  runMs,
);

test(
  'after Ctrl-C the run deletes its tenants and exits',
  async () => {
    const child = startFull('c.md');
    const end = finished(child);
    await until('a task to run', async () => (await aws.tasks('RUNNING')).length > 0, {
      deadlineMs: 240_000,
    });
    child.kill('SIGINT');
    const { code, stderr } = await end;
    expect([code, stderr]).toEqual([1, expect.stringContaining('stopped by SIGINT')]);
    await nothingIsLeft();
  },
  runMs,
);
