import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { durationsOf, readDurations, recordDurations } from '../e2e/runner/durations.ts';
import { imageFor, obstacleTo, readOptions, UsageError } from '../e2e/runner/options.ts';
import { attemptsOf, report, verdictOf } from '../e2e/runner/results.ts';
import { schedule } from '../e2e/runner/schedule.ts';
import { allSuites, describedSuites } from '../e2e/suites.ts';

const suites = allSuites();
const select = (...args) => readOptions(args, suites).suites;
const names = (selected) => selected.map(({ name }) => name);

describe('the selection', () => {
  test('without a selection, the journey runs as in CI, and needs no Docker', () => {
    expect(readOptions([], suites)).toMatchObject({ suites: [{ name: 'journey' }], thorough: false });
    expect(obstacleTo(select()[0], 'process', true)).toBeUndefined();
    expect(readOptions(['scale', '--ci-cases'], suites)).toMatchObject({
      suites: [{ name: 'scale' }],
      thorough: false,
    });
  });

  test('the suites of the image build it for this machine and for arm64, and a run with Docker builds none', () => {
    const images = (runtime) =>
      new Set(
        suites.filter((suite) => !obstacleTo(suite, runtime, true)).map((suite) => imageFor(suite, runtime)),
      );
    expect(select('image').map((suite) => imageFor(suite, 'process'))).toEqual(
      expect.arrayContaining(['native', 'arm64']),
    );
    expect(images('runc')).toEqual(new Set(['native']));
    expect(images('docker')).toEqual(new Set([undefined]));
  });

  test('every described suite exists', () => {
    expect(names(suites)).toEqual(expect.arrayContaining(describedSuites));
    expect(names(suites)).toEqual(expect.arrayContaining(Object.keys(readDurations())));
  });

  test('--feature selects the suites of these features with all their cases, in addition to named suites', () => {
    const known = [
      { name: 'a', features: ['backup', 'zones'] },
      { name: 'b', features: ['dns'] },
      { name: 'c', features: ['space'] },
    ].map((suite) => ({ ...suite, seconds: 1 }));
    const chosen = (...args) => names(readOptions(args, known).suites);
    expect(chosen('--feature', 'zones')).toEqual(['a']);
    expect(chosen('--feature', 'space,zones', '--feature', 'backup')).toEqual(['a', 'c']);
    expect(chosen('--feature', 'space', 'b')).toEqual(['b', 'c']);
    expect(readOptions(['--feature', 'dns'], known).thorough).toBe(true);
  });

  test.for([2, 4, 6])(
    '%i shards of all suites differ by less than 2 % in their recorded duration',
    (count) => {
      const sums = Array.from({ length: count }, (_, index) =>
        select('--all', '--shard', `${index + 1}/${count}`).reduce((sum, { seconds }) => sum + seconds, 0),
      );
      expect(Math.max(...sums) / Math.min(...sums)).toBeLessThan(1.02);
    },
  );

  test('--all omits nothing, and its shards hold each suite once', () => {
    expect(select('--all')).toEqual(suites);
    const sharded = [1, 2, 3, 4].flatMap((shard) => names(select('--all', '--shard', `${shard}/4`)));
    expect(sharded.sort()).toEqual(names(suites));
  });

  test('a name selects its family, and a file name one suite', () => {
    expect(names(select('alarms'))).toEqual([
      'alarms',
      'alarms-cells',
      'alarms-fleet',
      'alarms-sites',
      'alarms-warnings',
    ]);
    expect(names(select('test/e2e/alarms.e2e.test.ts'))).toEqual(['alarms']);
  });

  test.for([
    [['alarm'], /no suite "alarm". Suites: access-model, alarms,/],
    [['--all', 'alarms'], /either --all or/],
    [['--shard', '5/4'], /--shard must be/],
    [['--shard', '1/2', 'kill'], /2 parts, but the number of selected suites is 1/],
    [['--feature', 'backups'], /No suite covers a feature "backups". Features: api, availability, backup,/],
    [['--all', '--feature', 'backup'], /either --all or --feature/],
    [['--record-durations', 'kill', '--ci-cases'], /--record-durations needs/],
    [['--record-durations'], /--record-durations needs/],
    [['--record-durations', 'kill', '-t', 'leader'], /--record-durations needs/],
    [['--jobs', '9'], /--jobs must be/],
    [['--al'], /Unknown option '--al'/],
  ])('%j is refused', ([args, message]) => {
    expect(() => select(...args)).toThrow(UsageError);
    expect(() => select(...args)).toThrow(message);
  });
});

describe('results', () => {
  const pass = { passed: 3, skipped: 0, failures: [], seconds: 61, cpuSeconds: 80 };
  const fail = {
    passed: 2,
    skipped: 0,
    failures: ['opens the page'],
    seconds: 30,
    cpuSeconds: 10,
    mayRepeat: true,
  };
  const run = async (name, retry, ...outcomes) => ({
    name,
    attempts: await attemptsOf(async () => outcomes.shift(), retry),
  });

  test('a failed suite is repeated once, and only on request', async () => {
    expect(verdictOf(await run('a', true, pass, fail))).toBe('passed');
    expect(verdictOf(await run('a', false, fail, pass))).toBe('FAILED');
    expect(verdictOf(await run('a', true, fail, pass))).toBe('FLAKY');
    expect(verdictOf(await run('a', true, fail, fail, pass))).toBe('FAILED');
  });

  test('a failure that is not known to be harmless is never repeated', async () => {
    for (const mayRepeat of [false, undefined])
      expect(verdictOf(await run('a', true, { ...fail, mayRepeat }, pass))).toBe('FAILED');
  });

  test('only a suite that passed at once gets a new duration', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'nanny-durations-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'durations.json');
    writeFileSync(file, JSON.stringify({ failed: 1, flaky: 2, other: 3, passed: 4 }));
    const results = [
      await run('passed', true, pass),
      await run('added', true, pass),
      await run('flaky', true, fail, pass),
      await run('failed', false, fail),
    ];
    recordDurations(durationsOf(results), file);
    expect(readDurations(file)).toEqual({ added: 61, failed: 1, flaky: 2, other: 3, passed: 61 });
  });

  test('the table has each result and time, and names the flaky test', async () => {
    const results = [
      await run('create', true, pass),
      await run('scale', true, fail, pass),
      { name: 'docker', attempts: [], obstacle: 'needs --runtime docker' },
    ];
    expect(report(results, 160, 2).split('\n')).toEqual([
      'SUITE   RESULT   TESTS     TIME     CPU WAITING',
      'create  passed       3     1:01    1:20    0:21',
      'scale   FLAKY        3     1:31    1:30    0:46',
      'docker  not run      -        -       -       -  needs --runtime docker',
      '',
      'Suites passed: 1, FLAKY: 1, not run: 1. Their times add up to 2:32; this run took 2:40.',
      'FLAKY scale: opens the page',
      expect.stringContaining('That is a bug'),
    ]);
  });
});

test('with two jobs every suite runs once, and never concurrently with a suite that it would disturb', async () => {
  const running = new Map();
  const ran = [];
  let most = 0;
  await schedule(suites, 2, async (suite, slot) => {
    expect(running.has(slot)).toBe(false);
    for (const other of running.values()) {
      expect(Boolean(suite.alone || other.alone)).toBe(false);
      expect(['fixedAddresses', 'busy'].filter((flag) => suite[flag] && other[flag])).toEqual([]);
    }
    running.set(slot, suite);
    most = Math.max(most, running.size);
    await new Promise(setImmediate);
    running.delete(slot);
    ran.push(suite.name);
  });
  expect(ran.sort()).toEqual(names(suites));
  expect(most).toBe(2);
});
