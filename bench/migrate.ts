import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { testCloud } from '../test/e2e/support/cloud/cloud.ts';
import { type Migrate, startMigrate, succeeds } from '../test/e2e/support/scenarios/migrating.ts';
import { type SourceCluster, startSource } from '../test/e2e/support/scenarios/source-cluster.ts';
import { toClear } from './clear.ts';
import type { AloneContext } from './context.ts';
import { quotaOf, type Size } from './size.ts';
import { requireSpace } from './space.ts';

/** Seconds of pause by the size of the database, GiB. */
const targets = [
  { gib: 0.1, seconds: 10 },
  { gib: 1, seconds: 45 },
];
const predictionTolerance = 1 / 3;
/** The source's three members, the CLI's two files, two uploads, and a download next to the data of three members twice. */
const copiesOnDisk = 19;

/**
 * Migrates a three-member source on a local cloud with Fargate's launch times and CPU limits. The pause is what a client
 * sees: from the last write that the source acknowledged until the command reports that the tenant serves.
 */
export async function benchMigrate({ runs, say }: AloneContext, size: Size): Promise<string> {
  await requireSpace(size, copiesOnDisk);
  const cloud = await testCloud({ launchLike: 'fargate' });
  toClear(() => cloud.dispose());
  const rows = [];
  for (let run = 1; run <= runs; run += 1) {
    const source = await startSource({ flags: [`--quota-backend-bytes=${quotaOf(size) * 2 ** 20}`] });
    const clear = toClear(source.dispose);
    say(`Filling the source with ${size.name}.`);
    await fill(source, size);
    const tenantId = `moved-${run}`;
    const migrate = startMigrate(cloud, source, tenantId, '--yes', '--json', '--max-pause', '30m');
    const kill = toClear(async () => migrate.signal('SIGKILL'));
    const [lastWriteAt, phases, peakBytes, { stdout, endedAt }] = await Promise.all([
      writeUntilFenced(source, migrate),
      phasesOf(migrate),
      peakMemoryOf(migrate),
      succeeds(migrate).then((result) => ({ ...result, endedAt: Date.now() })),
    ]);
    const { migration, spec } = JSON.parse(stdout).tenant;
    const pause = (endedAt - lastWriteAt) / 1_000;
    rows.push(`${describe(size, pause, migration.rehearsal.pauseSeconds, peakBytes)}; ${phases}`);
    say(`run ${run}, members of size ${spec.size}: ${rows.at(-1)}`);
    await Promise.all([
      kill(),
      clear(),
      cloud.cli('delete', tenantId, '--yes', '--no-final-backup', '--wait'),
    ]);
  }
  return [`migration of ${size.name}:`, ...rows.map((row) => `  ${row}`)].join('\n');
}

async function fill(source: SourceCluster, { bytes, keys, valueBytes, together }: Size): Promise<void> {
  const client = source.client();
  const total = keys ?? Math.ceil(bytes / valueBytes);
  let next = 0;
  const write = async () => {
    while (next < total) {
      const put = () => ({ put: { key: Buffer.from(`key/${next++}`), value: randomBytes(valueBytes) } });
      await client.call('txn', { success: Array.from({ length: together }, put) as never }, 60_000);
    }
  };
  await Promise.all(Array.from({ length: 8 }, write));
}

/** @returns when the last write was acknowledged */
async function writeUntilFenced(source: SourceCluster, migrate: Migrate): Promise<number> {
  await migrate.says(/^The cutover fences/);
  const client = source.client();
  for (let lastAt = Date.now(); ; lastAt = Date.now()) {
    const error = await client.call('put', { key: Buffer.from('probe') }).then(
      () => undefined,
      (refusal: Error) => refusal,
    );
    if (error?.message.includes('corrupt cluster')) return lastAt;
    if (error !== undefined) throw error;
  }
}

/** How long each phase of the cutover took, by the command's lines of progress. */
async function phasesOf(migrate: Migrate): Promise<string> {
  await migrate.says(/^Fenced/);
  const phases = { save: /^Saved/, 'rewrite and upload': /^Uploaded/, 'restore and verify': /^Verified/ };
  const fencedAt = Date.now();
  const ends = await Promise.all(Object.values(phases).map((line) => migrate.says(line).then(Date.now)));
  return Object.keys(phases)
    .map((name, n) => `${name} ${((ends[n]! - (ends[n - 1] ?? fencedAt)) / 1_000).toFixed(1)} s`)
    .join(', ');
}

/** The kernel's high-water mark of the resident set, as last read before the process ended. */
async function peakMemoryOf({ pid, ended }: Migrate): Promise<number> {
  let peak = 0;
  const timer = setInterval(async () => {
    const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
    peak = Math.max(peak, 1024 * Number(/^VmHWM:\s+(\d+) kB/m.exec(status)?.[1] ?? 0));
  }, 200);
  await ended;
  clearInterval(timer);
  return peak;
}

function describe({ bytes }: Size, pause: number, predicted: number, peakBytes: number): string {
  const verdict = (isMet: boolean) => (isMet ? 'met' : 'MISSED');
  const target = targets.find(({ gib }) => gib * 2 ** 30 === bytes);
  const deviation = Math.abs(pause - predicted) / predicted;
  return [
    `pause ${pause.toFixed(1)} s${target ? ` (target ${target.seconds} s: ${verdict(pause < target.seconds)})` : ''}`,
    `predicted ${predicted.toFixed(1)} s (within a third: ${verdict(deviation <= predictionTolerance)})`,
    `peak memory of the CLI ${Math.round(peakBytes / 1e6)} MB`,
  ].join('; ');
}
