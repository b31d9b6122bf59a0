// @module-tag exhaustive

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isRunning } from '../../../../node-image/src/lib/processes.ts';
import { RunDirectory } from '../../../../node-image/src/process/run-directory.ts';
import { until } from '../support/until.ts';

const scripts = join(import.meta.dirname, '../../../../node-image/src/process');

/** Shell commands for a nanny. Its etcd logs the given lines and then waits. */
const startEtcd = (logs = '') =>
  `[ -s "$NANNY_RUN_DIR/etcd.pid" ] || /bin/sh '${scripts}/run-etcd.sh' "$NANNY_RUN_DIR" /bin/sh -c '${logs}
     exec /bin/sleep 600' &
   until [ -s "$NANNY_RUN_DIR/etcd.pid" ]; do /bin/sleep 0.01; done;`;
const work = 'while true; do printf . >>"$NANNY_RUN_DIR/heartbeat"; /bin/sleep 0.05; done';
const hang = 'kill -STOP $$';

/** Runs the keeper with a shell script as its nanny. The keeper's `sleep` takes a hundredth of the time. */
function keep(nanny: string, environment: Record<string, string> = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'nanny-keeper-'));
  const run = new RunDirectory(directory);
  const starts = join(directory, 'starts');
  writeFileSync(starts, '');
  writeFileSync(join(directory, 'sleep'), '#!/bin/sh\nexec /bin/sleep "$1"e-2\n', { mode: 0o755 });
  const keeper = spawn(
    '/bin/sh',
    [join(scripts, 'keeper.sh'), '/bin/sh', '-c', `echo $$ >>'${starts}'; ${nanny}`],
    {
      env: { PATH: `${directory}:${process.env.PATH}`, NANNY_RUN_DIR: directory, ...environment },
      detached: true,
    },
  );
  let output = '';
  keeper.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const exited = new Promise((resolve) => keeper.on('close', resolve));
  onTestFinished(async () => {
    if (keeper.exitCode === null) process.kill(-keeper.pid!, 'SIGKILL');
    await exited;
    rmSync(directory, { recursive: true });
  });
  return {
    keeper,
    run,
    exited,
    output: () => output,
    nannies: () => readFileSync(starts, 'utf8').split('\n').filter(Boolean).map(Number),
    etcd: () => until('etcd runs', () => run.pids()?.etcd),
  };
}

test('a nanny in a crash loop is restarted with a growing delay, and etcd keeps running', async () => {
  const { etcd, output, keeper } = keep(`${startEtcd()} exit 1`);
  const pid = await etcd();
  const delays = () => [...output().matchAll(/restarting it in (\d+) s/g)].map(([, delay]) => Number(delay));
  await until('the nanny has failed eight times', () => delays().length >= 8);
  expect(delays().slice(0, 8)).toEqual([0, 1, 2, 4, 8, 16, 30, 30]);
  expect([isRunning(pid), keeper.exitCode]).toEqual([true, null]);
});

test('a nanny that hangs is killed and restarted, and etcd keeps running', async () => {
  const { etcd, nannies, output } = keep(`${startEtcd()} ${hang}`);
  const pid = await etcd();
  await until('a second nanny runs', () => nannies().length >= 2);
  await until('the keeper has said why', () => output().includes('has not responded for 60 s'));
  expect([isRunning(nannies()[0]!), isRunning(pid)]).toEqual([false, true]);
});

test('a nanny with a heartbeat is left alone', async () => {
  const [working, hanging] = [keep(work), keep(`${startEtcd()} ${hang}`)];
  await until('a hung nanny was restarted twice', () => hanging.nannies().length >= 3);
  expect(working.nannies()).toHaveLength(1);
});

test('the log of etcd reaches the log of the task while the nanny hangs', async () => {
  // More than a pipe holds.
  const logs = `i=0; while [ $i -lt 2000 ]; do i=$((i + 1)); echo "{\\"msg\\":\\"$i ${'x'.repeat(60)}\\"}" >&2; done
    echo "not JSON" >&2;`;
  const { output } = keep(`${startEtcd(logs)} ${hang}`);
  await until('the last line has arrived', () => output().includes('\nnot JSON\n'));
  const lines = output().match(/^\{"source":"etcd",.*$/gm)!;
  expect(lines).toHaveLength(2000);
  expect(JSON.parse(lines.at(-1)!)).toEqual({ source: 'etcd', msg: `2000 ${'x'.repeat(60)}` });
});

test('lines stay whole when etcd and the nanny log at the same time', async () => {
  const logs = (who) =>
    `i=0; while [ $i -lt 20000 ]; do i=$((i + 1)); echo "{\\"msg\\":\\"${who} $i\\"}"; done;`;
  const { output } = keep(`${startEtcd(logs('etcd'))} { ${logs('nanny')} } & ${work}`);
  await until('both have finished', () =>
    ['etcd', 'nanny'].every((who) => output().includes(`${who} 20000`)),
  );
  const lines = output().split('\n').slice(0, -1);
  expect(lines.find((line) => !/^\{[^{}]+\}$/.test(line))).toBeUndefined();
});

test('etcd can still write its log when the log of the task is closed', async () => {
  const logs = 'i=0; while [ $i -lt 20 ]; do i=$((i + 1)); echo line; /bin/sleep 0.01; done; exit 7;';
  const { keeper, run } = keep(`${startEtcd(logs)} ${work}`);
  keeper.stdout.destroy();
  expect(await until('etcd has exited', () => run.read('etcd.status') || undefined)).toBe('7\n');
});

test.each([
  ['exits with code 0', 'exit 0'],
  ['crashes after it was told to leave', 'echo removed >"$NANNY_RUN_DIR/leaving"; exit 1'],
])('a nanny that %s ends etcd and the container', async (_what, end) => {
  const { exited, nannies, run } = keep(`${startEtcd()} ${end}`);
  expect(await exited).toBe(0);
  expect(nannies()).toHaveLength(1);
  expect(run.read('etcd.status')).toBe('143\n');
});

test.each([
  ['works', `trap 'exit 0' TERM; ${startEtcd()} ${work}`],
  ['hangs', `${startEtcd()} ${hang}`],
  ['is in a crash loop', `${startEtcd()} exit 1`],
])('SIGTERM stops etcd gracefully and ends the container while the nanny %s', async (_what, nanny) => {
  const { etcd, keeper, exited, run } = keep(nanny);
  await etcd();
  keeper.kill('SIGTERM');
  expect(await exited).toBe(0);
  expect(run.read('etcd.status')).toBe('143\n');
});

test.each([
  ['a nanny that fails three times while no etcd runs', 1, {}, 3],
  ['a nanny with a wrong environment', 2, {}, 1],
  ['a worker that fails', 1, { NANNY_WORK: '1' }, 1],
])('%s ends the container with its exit code', async (_what, code, environment, starts) => {
  const { exited, nannies } = keep(`exit ${code}`, environment);
  expect(await exited).toBe(code);
  expect(nannies()).toHaveLength(starts);
});
