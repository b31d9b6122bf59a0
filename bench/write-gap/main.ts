import { messageOf } from '../../contracts/lib/errors.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../node-image/binaries/resolve.ts';
import { testCloud } from '../../test/e2e/support/cloud/cloud.ts';
import { type SlowResults, slowTable } from '../../test/e2e/support/recovery-times/slow-members.ts';
import {
  forgetGaps,
  type GapResults,
  type GapRow,
  gapsFile,
  gapTable,
  saveGaps,
} from '../../test/e2e/support/recovery-times/write-gaps.ts';
import { toClear } from '../clear.ts';
import type { AloneContext } from '../context.ts';
import { RequirementMissed } from '../report.ts';
import { requireSpace } from '../space.ts';
import { measureRow } from './measure.ts';
import type { GapOptions } from './options.ts';
import { benchRelease } from './release.ts';
import { describeRun } from './report.ts';
import { otherPatchOf, scenarios } from './scenarios.ts';
import { measureSlowRow } from './slow.ts';
import { databaseOf, MeasuredTenant, type Shape } from './tenant.ts';

/** Measures what connected clients notice, on a local cloud whose tasks start and stop as slowly as Fargate's. */
export async function benchWriteGap(context: AloneContext, options: GapOptions): Promise<string> {
  const { runs, say, version } = context;
  const size = databaseOf(options.gib);
  await requireSpace(size, 12);
  if (options.rows.includes('patch'))
    await resolveEtcd(otherPatchOf(version), { machine: systemMachine(process.env), onProgress: say });
  if (options.release !== undefined) {
    const rows = [...options.rows, ...options.slowRows];
    say(`Measuring ${options.release}.`);
    await benchRelease(options.release, rows, [`--gib=${options.gib}`, `--runs=${runs}`]);
    say('Measuring this checkout.');
  }
  const results: GapResults = {};
  const problems: string[] = [];
  // A row that fails must not keep the results of an earlier version.
  forgetGaps(options.rows);

  async function timed<T>(what: string, work: () => Promise<T>): Promise<T> {
    const began = Date.now();
    const result = await work();
    say(`${what} took ${Math.round((Date.now() - began) / 1000)} s.`);
    return result;
  }

  async function newTenant(shape: Shape, rows: readonly string[]) {
    const cloud = await testCloud({ launchLike: 'fargate', limits: 'memory' });
    const clear = toClear(() => cloud.dispose());
    say(`Creating a tenant of ${size.name} for ${rows.join(', ')}. Logs: ${cloud.stateDir}/logs`);
    const tenant = new MeasuredTenant(cloud, size);
    await timed('Creating and filling the tenant', () => tenant.create(shape, version, say));
    return { tenant, clear };
  }

  /** Measures rows on one tenant. @returns the rows that are left, because one has failed and may have damaged it */
  async function measureOnNewTenant(rows: readonly GapRow[]): Promise<GapRow[]> {
    const { tenant, clear } = await newTenant(scenarios[rows[0]!], rows);
    const left = [...rows];
    for (let row = left.shift(); row !== undefined; row = left.shift()) {
      const measure = measureRow.bind(undefined, tenant, row, options.withKubernetes);
      const outcome = await timed('Settling', () => tenant.settled())
        .then(() => timed(`The row ${row}`, measure))
        .catch(messageOf);
      if (typeof outcome === 'string') {
        say(`${row}: ${outcome}\n`);
        problems.push(`${row} could not be measured.`);
        break;
      }
      say(describeRun(row, outcome.run));
      results[row] = [...(results[row] ?? []), outcome.run];
      saveGaps(results);
      problems.push(...outcome.problems.map((problem) => `${row}: ${problem}.`));
    }
    await clear();
    return left;
  }

  async function measureSlowMembers(): Promise<string> {
    const slow: SlowResults = {};
    const { tenant, clear } = await newTenant(scenarios.baseline, options.slowRows);
    await tenant.settled();
    for (const row of options.slowRows) {
      slow[row] = await measureSlowRow(tenant, row, say);
      say(`${slowTable({ [row]: slow[row] })}\n`);
    }
    await clear();
    return slowTable(slow);
  }

  const groups = Map.groupBy(options.rows, (row) => `${scenarios[row].members} ${scenarios[row].volume}`);
  for (let run = 1; run <= runs; run++)
    for (let rows of groups.values()) while (rows.length > 0) rows = await measureOnNewTenant(rows);
  const tables = [
    options.rows.length > 0 && `${gapTable(results)}\n\nThe results are in ${gapsFile}.`,
    options.slowRows.length > 0 && (await measureSlowMembers()),
  ];
  const summary = tables.filter(Boolean).join('\n\n');
  if (problems.length > 0) throw new RequirementMissed([summary, ...problems].join('\n'));
  return options.withKubernetes
    ? `${summary}\nkube-controller-manager kept its leadership in every planned row.`
    : summary;
}
