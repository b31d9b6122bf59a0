import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CloudWatchLogsClient, FilterLogEventsCommand } from '@aws-sdk/client-cloudwatch-logs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { InvalidRequestError, TransientError } from '../../contracts/lib/errors.ts';
import { CloudWatchMemberLogs } from '../../lambdas/adapters/cloudwatch-member-logs.ts';
import type { LogQuery, MemberLogs } from '../../lambdas/engine/ports/logs.ts';
import type { CloudContext } from '../../local/aws/service.ts';
import { createLogs } from '../../local/services/logs/index.ts';
import { createStream, taskLogFile } from '../../local/services/logs/streams.ts';
import { InMemoryMemberLogs } from '../fakes/in-memory-member-logs.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';

const at = (second: number) => new Date(Date.parse('2026-11-22T12:00:00Z') + second * 1_000);
const line = (second: number) => JSON.stringify({ ts: at(second), msg: String(second) });
const query: LogQuery = {
  logGroup: 'members',
  streams: ['a', 'b'],
  since: at(0),
  newestFirst: false,
  limit: 100,
};

function memberLogsContract(logs: () => MemberLogs, write: (stream: string, second: number) => void): void {
  beforeEach(() => {
    for (const [second, stream] of ['a', 'b', 'other', 'a', 'b'].entries()) write(stream, second);
  });

  async function seconds(changes: Partial<LogQuery>): Promise<number[]> {
    const { events, next } = await logs().read({ ...query, ...changes });
    const own = events.map(({ text }) => Number(JSON.parse(text).msg));
    return next ? [...own, ...(await seconds({ ...changes, ...next }))] : own;
  }

  it('merges the requested streams by time, across pages', async () => {
    expect(await seconds({ limit: 3 })).toEqual([0, 1, 3, 4]);
  });

  it('does so newest first', async () => {
    expect(await seconds({ limit: 3, newestFirst: true })).toEqual([4, 3, 1, 0]);
  });

  it('may give a token after the last event', async () => {
    const { events, next } = await logs().read({ ...query, limit: 100 });
    expect([events.length, next === undefined]).toEqual([4, false]);
    expect(await logs().read({ ...query, ...next })).toEqual({ events: [] });
  });

  it('includes the start time', async () => {
    expect(await seconds({ since: at(3) })).toEqual([3, 4]);
  });

  it('selects the events with or without a phrase', async () => {
    write('a', 987);
    expect(await seconds({ filter: { phrase: '987', keeps: 'matching' } })).toEqual([987]);
    expect(await seconds({ filter: { phrase: '987', keeps: 'others' }, limit: 3 })).toEqual([0, 1, 3, 4]);
  });

  it('skips a stream until it exists', async () => {
    expect(await seconds({ streams: ['a', 'o'] })).toEqual([0, 3]);
    write('o', 5);
    expect(await seconds({ streams: ['a', 'o'] })).toEqual([0, 3, 5]);
  });

  it.each([[[]], [['missing']]])('returns nothing for the streams %j', async (streams) => {
    expect(await seconds({ streams })).toEqual([]);
  });

  it('keeps the ids of events when lines are added', async () => {
    const { events } = await logs().read(query);
    write('b', 4);
    const { events: later } = await logs().read(query);
    expect(later.slice(0, 4)).toEqual(events);
    expect(new Set(later.map(({ id }) => id)).size).toBe(5);
  });

  it('rejects an invalid token', async () => {
    await expect(logs().read({ ...query, token: 'nonsense' })).rejects.toThrow(InvalidRequestError);
  });
}

describe('the fake', () => {
  let logs: InMemoryMemberLogs;
  beforeEach(() => {
    logs = new InMemoryMemberLogs();
  });
  memberLogsContract(
    () => logs,
    (stream, second) => logs.append(stream, at(second), line(second)),
  );
});

describe('the adapter on the local cloud', () => {
  let cloud: TestCloud;
  let client: CloudWatchLogsClient;
  let logs: MemberLogs;
  beforeEach(async () => {
    const registry = { byRef: (_type: string, ref: string) => (ref === 'members' ? {} : undefined) };
    // The clock is frozen, so the sixth FilterLogEvents request of a test is throttled.
    cloud = await startCloud((context) => createLogs({ ...context, registry } as CloudContext, () => 0));
    client = new CloudWatchLogsClient(cloud.client);
    logs = new CloudWatchMemberLogs({ client });
  });
  afterEach(() => cloud.stop());
  memberLogsContract(
    () => logs,
    (name, second) => {
      createStream(cloud.stateDir, { group: 'members', name, taskId: name });
      appendFileSync(taskLogFile(cloud.stateDir, name), `${line(second)}\n`);
    },
  );

  it('comes to the end of a stream in which no line has a time', async () => {
    createStream(cloud.stateDir, { group: 'members', name: 'plain', taskId: 'plain' });
    appendFileSync(taskLogFile(cloud.stateDir, 'plain'), 'node: error while loading shared libraries\n');
    const { events, next } = await logs.read({ ...query, streams: ['plain'] });
    expect(events).toHaveLength(1);
    await expect.poll(() => Date.now()).toBeGreaterThan(events[0].at.getTime());
    expect(await logs.read({ ...query, ...next })).toEqual({ events: [] });
  });

  it('reports throttling', async () => {
    for (let request = 0; request < 5; request++) await logs.read(query);
    await expect(logs.read(query)).rejects.toMatchObject({ code: 'throttled', retryable: true });
  });

  it('recovers when a stream is deleted', async () => {
    await logs.read(query);
    rmSync(join(cloud.stateDir, 'logs', 'tasks', 'b.stream'));
    await expect(logs.read(query)).rejects.toThrow(TransientError);
    expect((await logs.read(query)).events.map(({ stream }) => stream)).toEqual(['a', 'a']);
  });

  it.each([
    [{ logGroupName: 'missing' }, 'ResourceNotFoundException'],
    [{ logStreamNames: ['a', 'missing'] }, 'ResourceNotFoundException'],
    [{ logStreamNames: [] }, 'InvalidParameterException'],
    [{ logStreamNames: Array(101).fill('a') }, 'InvalidParameterException'],
    [{ limit: 10_001 }, 'InvalidParameterException'],
    [{ startFromHead: false, startTime: 0 }, 'InvalidParameterException'],
  ])('the local cloud rejects invalid request %#', async (input, name) => {
    const command = new FilterLogEventsCommand({ logGroupName: 'members', ...input });
    await expect(client.send(command)).rejects.toMatchObject({ name });
  });
});
