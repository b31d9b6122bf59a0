import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { HistoryDocument, TopDocument } from '../../client/text/data/documents.ts';
import { del, put, SyntheticBackups } from '../../test/cli/support/synthetic-backups.ts';
import { createWorldWithTenant } from '../../test/cli/world.ts';
import { repoDir } from '../../test/e2e/support/cloud/cloud.ts';
import { seeded } from '../../test/e2e/support/history/random-writes.ts';
import { LocalS3 } from '../../test/node-image/src/support/local-s3.ts';
import { toClear } from '../clear.ts';
import type { AloneContext } from '../context.ts';
import { placeOf, s3Address } from './fleets.ts';
import { measure } from './measure.ts';

const deltasPerHour = 720;
const writesPerDelta = 250;
const keys = 10_000;
const valueBytes = 256;

/**
 * Runs history and top on the backups of a tenant with 50 writes a second. Those are generated, because a real tenant
 * would need a day. The API runs in this process, and S3 is that of the local cloud.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export async function benchHistory(context: AloneContext, hours: number): Promise<string> {
  const s3 = new LocalS3(...s3Address);
  await s3.start();
  toClear(() => s3.stop());
  const world = await createWorldWithTenant();
  toClear(() => world.close());
  const backups = new SyntheticBackups(world, s3);
  toClear(async () => backups.close());
  world.api.advance(Date.now() - Date.parse(backups.now) - hours * 3_600_000);

  const random = seeded(1);
  const noise = randomBytes(2 ** 24);
  const write = (key: string) => {
    const at = Math.floor(random() * (noise.length - valueBytes));
    return put(key, noise.subarray(at, at + valueBytes));
  };
  await backups.ship([write('config'), write('deleted')]);
  let compact = (await backups.snapshot()).revision;
  for (let hour = 0; hour < hours; hour += 1) {
    for (let n = 0; n < deltasPerHour; n += 1) {
      const writes = Array.from({ length: writesPerDelta }, () =>
        write(`busy/${Math.floor(random() * keys)}`),
      );
      if (n === 100 && hour === Math.floor(hours / 2)) writes[0] = write('config');
      if (n === 200) writes[0] = write('hourly');
      if (n === 700 && hour === hours - 1) writes[0] = del('deleted');
      await backups.ship(writes);
    }
    // The last snapshot is an hour old, which is the worst case. By default, etcd keeps an hour of history.
    if (hour < hours - 1) compact = (await backups.snapshot(compact)).revision;
    context.say(`  ${hour + 1} of ${hours} hours written`);
  }

  const lines: string[] = [];
  async function add<T>(
    name: string,
    args: readonly string[],
    isRight: (document: T) => boolean,
  ): Promise<void> {
    const command = [process.execPath, join(repoDir, 'bin/nanny.ts'), ...args, '--json'];
    const what = { ...placeOf(world, s3), command, isRight: (output: string) => isRight(JSON.parse(output)) };
    const { seconds, peakBytes = 0 } = await measure(what, context.runs);
    lines.push(`  ${name}: ${seconds.toFixed(1)} s, ${Math.round(peakBytes / 1e6)} MB`);
  }
  for (const [name, key, least] of [
    ['changed once', 'config', 2],
    ['deleted minutes ago', 'deleted', 2],
    ['changed every few minutes, newest 50 versions', 'busy/0', Math.min(50, 5 * hours)],
    ['changed once an hour', 'hourly', hours],
  ] as const) {
    await add<HistoryDocument>(`history of a key ${name}`, ['history', 'acme', key], ({ versions }) =>
      key === 'busy/0' ? versions.length >= least : versions.length === least,
    );
  }
  await add<TopDocument>(
    'top',
    ['top', 'acme'],
    ({ revision, total }) => revision === backups.revision && Math.round(total.writesPerSecond) === 50,
  );
  const written = `${hours} hours of 50 writes a second to ${keys.toLocaleString('en')} keys of ${valueBytes} bytes`;
  return `${written}, ${context.runs} runs each:\n${lines.join('\n')}`;
}
