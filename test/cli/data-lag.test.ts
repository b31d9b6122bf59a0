import { beforeEach, describe, expect, test } from 'vitest';
import { useDataWorld } from './support/data-world.ts';
import { del, put, type SyntheticBackups } from './support/synthetic-backups.ts';
import type { CliWorld } from './world.ts';

let world: CliWorld;
let backups: SyntheticBackups;
const { s3, run, json } = useDataWorld('127.75.5.21', (...started) => {
  [backups, world] = started;
});

/** Runs a command whose waits take no real time. @param onWait gets the seconds that it has waited */
function runWaiting(
  command: string,
  args: string[],
  onWait = async (_seconds: number): Promise<unknown> => 0,
) {
  let waitedMs = 0;
  return run(command, args, {
    now: () => new Date(Date.now() + waitedMs),
    async sleep(ms) {
      waitedMs += ms;
      world.api.advance(ms);
      await onWait(waitedMs / 1_000);
    },
  });
}

const commands: [command: string, args: string[], showsDeletion: RegExp][] = [
  ['undo', ['--key', 'key', '--to', '2', '--dry-run'], /1 key to recreate/],
  ['diff', ['--from', '2'], /1 deleted/],
  ['history', ['key'], /\n3 .*delete/],
];
beforeEach(async () => {
  await backups.ship([put('key', 'a')]);
});

describe('while a deletion is not in the backups', () => {
  beforeEach(async () => {
    s3.bucket.remove(await backups.ship([del('key')]));
  });

  test.each(commands)('%s waits for the snapshot that has it', async (command, args, showsDeletion) => {
    const result = await runWaiting(command, args, async (seconds) => seconds === 6 && backups.snapshot(1));
    expect(result).toMatchObject({ code: 0, out: expect.stringMatching(showsDeletion) });
    expect(result.err).toContain('Waiting');
    const { text } = await world.api.send('GET', '/v1/tenants/acme/timeline');
    expect(text.match(/Read access to the data/g)).toHaveLength(1);
  });

  test.each(commands)('%s fails if none comes, and says where the backups end', async (command, args) => {
    const result = await runWaiting(command, args, async () => world.api.advance(5 * 60_000));
    expect(result).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringMatching(/have not caught up.*revision 2/),
    });
  });

  test.each(commands)('%s fails at once if the cluster is down', async (command, args) => {
    backups.cluster = 'down';
    expect(await run(command, args)).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringMatching(/not answering.* end at revision 2 /),
    });
  });

  test('the earlier states can be read without waiting', async () => {
    expect((await json('history', 'key', '--revision', '2')).versions).toMatchObject([{ revision: 2 }]);
    expect((await json('diff', '--from', '1', '--to', '2')).counts).toMatchObject({ created: 1 });
  });

  test('a command does not also wait for the writes that followed its start', async () => {
    const result = await runWaiting('diff', ['--from', '2'], async (seconds) => {
      if (seconds === 6) await backups.snapshot();
      backups.revision += 1;
    });
    expect(result).toMatchObject({ code: 0, out: expect.stringContaining('1 deleted') });
  });
});

test('while the cluster is down, history and diff say so and read the backups, and undo fails', async () => {
  backups.cluster = 'down';
  world.api.advance(10_000);
  const warnings = [expect.stringContaining('not answering')];
  expect(await json('history', 'key')).toMatchObject({ versions: [{ revision: 2 }], warnings });
  expect(await json('diff', '--from', '1')).toMatchObject({ counts: { created: 1 }, warnings });
  expect(await run('undo', ['--key', 'key', '--to', '2', '--yes'])).toMatchObject({ code: 1, out: '' });
});

describe('after a gap whose changes etcd has compacted', () => {
  beforeEach(async () => {
    s3.bucket.remove(await backups.ship([put('key', 'lost'), put('key', 'b')]));
    await backups.snapshot();
    await backups.ship([put('key', 'c')]);
  });

  test('history fails, and names a period for which it is complete', async () => {
    const { code, err } = await run('history', ['key']);
    expect(code).toBe(1);
    const [, since] = /complete with --since (\S+)\./.exec(err)!;
    expect((await json('history', 'key', '--since', since!)).interruptions).toEqual([]);
    expect((await json('history', 'key', '--revision', '2')).interruptions).toEqual([]);
  });

  test('history prints no earlier value in place of one from the gap', async () => {
    const print = (revision: string) =>
      run('history', ['key', '--revision', revision, '--print', 'raw', '--json']);
    expect(await print('3')).toMatchObject({ code: 1, out: expect.stringContaining('--revision 2') });
    expect(await print('2')).toMatchObject({ code: 0, json: { base64: btoa('a') } });
    expect(await print('4')).toMatchObject({ code: 0, json: { base64: btoa('b') } });
  });
});

test('diff refuses a time for which the backups have only an earlier state', async () => {
  world.api.advance(30_000);
  const untimed = backups.now;
  world.api.advance(30_000);
  await backups.ship([put('key', 'b')], { followsGap: true });
  expect(await run('diff', ['--from', untimed])).toMatchObject({
    code: 1,
    err: expect.stringContaining('revision 2'),
  });
});
