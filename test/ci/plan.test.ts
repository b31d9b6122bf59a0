import { execFileSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { basename } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readDurations } from '../e2e/runner/durations.ts';
import { faults, isFastTest } from '../faults/catalog.ts';
import { allFeatures, featuresOf, mainJobs } from './features.ts';
import { allJobs, durationsFile, fixedPart } from './jobs.ts';
import { budgetSeconds, inOrder, runWithin } from './plan.ts';
import { report } from './report.ts';

const jobs = allJobs();
const names = (list) => list.map(({ name }) => name);
const available = budgetSeconds - readDurations(durationsFile)[fixedPart];

/** A run in which each job takes `slowdown` times its recorded duration. */
async function runFor(lines, { known = jobs, passedAt = {}, commit = 'any', slowdown = 1 } = {}) {
  const ran = [];
  const candidates = inOrder(known, { change: new Map(Object.entries(lines)), passedAt, commit });
  const leftOut = await runWithin(available, candidates, async (job) => {
    ran.push(job);
    return job.seconds * slowdown;
  });
  return { ran, leftOut, seconds: ran.reduce((sum, { seconds }) => sum + seconds * slowdown, 0) };
}

const feature = (name) => `${globSync(`lambdas/features/*/${name}`)[0]}/plan.ts`;

describe('the tables', () => {
  test('every feature of the control plane has main jobs, and they exist', () => {
    expect(allFeatures).toEqual(
      expect.arrayContaining(globSync('lambdas/features/*/*').map((path) => basename(path))),
    );
    for (const [name, main] of Object.entries(mainJobs)) {
      expect(names(jobs), `the main jobs of ${name}`).toEqual(expect.arrayContaining(main));
      expect(main).not.toEqual([]);
    }
  });

  test('every job has its own name, a duration, known features and paths that exist', () => {
    expect(new Set(names(jobs)).size).toBe(jobs.length);
    expect([fixedPart, ...names(jobs)]).toEqual(
      expect.arrayContaining(Object.keys(readDurations(durationsFile))),
    );
    for (const { name, seconds, features, paths } of jobs) {
      expect(seconds, name).toBeGreaterThan(0);
      expect(features, `Give ${name} its features, out of: ${allFeatures.join(', ')}`).not.toEqual([]);
      expect(allFeatures, name).toEqual(expect.arrayContaining(features));
      expect(paths.filter((path) => !existsSync(path))).toEqual([]);
    }
  });

  test('every file of the product belongs to a feature', () => {
    const folders = 'bin cli client console contracts lambdas lib local node-image packaging terraform';
    const files = execFileSync('git', ['ls-files', ...folders.split(' ')], { encoding: 'utf8' }).split('\n');
    expect(files.filter((file) => /\.(tsx?|go|json)$/.test(file) && featuresOf(file).length === 0)).toEqual(
      [],
    );
  });
});

describe('a run', () => {
  test.for(Object.entries(faults))('on the fault %s has the test that catches it', async ([, fault]) => {
    const { name } = jobs.find((job) =>
      isFastTest(fault) ? job.paths.some((path) => fault.suite.startsWith(path)) : job.name === fault.suite,
    );
    // Even if every other job has waited longer.
    const { ran } = await runFor({ [fault.file]: 2 }, { passedAt: { [name]: 1 } });
    expect(names(ran)).toContain(name);
  });

  test.for(globSync('lambdas/features/*/*').map((path) => basename(path)))(
    'on a change of %s has time for all of its main jobs',
    async (name) => {
      const { leftOut } = await runFor({ [feature(name)]: 1 });
      expect(names(leftOut.filter(({ reason }) => reason === 'main test of the change'))).toEqual([]);
    },
  );

  test('begins with the journey, then the main jobs of the largest change, then the others that cover it', () => {
    const change = new Map([
      [feature('dns'), 3],
      [feature('zones'), 90],
    ]);
    const order = names(inOrder(jobs, { change, passedAt: { 'zone-slow': 1 }, commit: 'any' }));
    const expected = ['journey', 'zone-outage', 'create', 'remediate-zones', 'zone-slow', 'terraform'];
    expect(order.filter((name) => expected.includes(name))).toEqual(expected);
  });

  test('has a suite whose own file has changed', async () => {
    const { ran } = await runFor({ 'test/e2e/vault.e2e.test.ts': 1 }, { passedAt: { vault: 1 } });
    expect(names(ran).slice(0, 2)).toEqual(['journey', 'vault']);
  });

  test('without a change has the jobs that waited longest, so that each gets its turn', async () => {
    const passedAt = {};
    for (let day = 1; day <= 30; day++)
      for (const { name } of (await runFor({}, { passedAt })).ran) passedAt[name] = day;
    expect(names(jobs).filter((name) => !(name in passedAt))).toEqual([]);
  });

  test('on new machines has different jobs for different commits', async () => {
    const [one, other] = await Promise.all(['a', 'b'].map((commit) => runFor({}, { commit })));
    expect(names(one.ran)).not.toEqual(names(other.ran));
  });

  test.for([1, 2, 3])(
    'keeps its budget with any number of suites, if each takes %i times as long',
    async (slowdown) => {
      const added = Array.from({ length: 500 }, (_, n) => ({
        ...jobs.at(-1),
        name: `new-${n}`,
        seconds: 20 + n,
      }));
      const everything = Object.fromEntries(jobs.flatMap(({ paths }) => paths).map((path) => [path, 1]));
      const { seconds } = await runFor(everything, { known: [...jobs, ...added], slowdown });
      expect(seconds).toBeLessThanOrEqual(available);
      expect(seconds).toBeGreaterThan(available * 0.8);
    },
  );

  test('has the journey even if no time is left, and names every job that it leaves out', async () => {
    const candidates = inOrder(jobs, { change: new Map([[feature('zones'), 1]]), passedAt: {}, commit: 'a' });
    const leftOut = await runWithin(0, candidates, async () => 1);
    expect(names(leftOut).sort()).toEqual(
      names(jobs)
        .filter((name) => name !== 'journey')
        .sort(),
    );
    const text = report([], leftOut);
    expect(text).toMatch(
      /^Left out for lack of time \(main test of the change, [\d:]+ in all\): .*zone-outage/m,
    );
    expect(text.split(/[\s,]+/)).toEqual(expect.arrayContaining(names(leftOut)));
  });
});
