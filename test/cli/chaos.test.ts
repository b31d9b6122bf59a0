import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type CliWorld, createCliWorld } from './world.ts';

/** What a local cloud answers below /_local/, with a record of what it was asked. */
let asked: unknown[] = [];
let local: Server;
let url: string;
let world: CliWorld;
beforeEach(async () => {
  asked = [];
  world = await createCliWorld();
  local = createServer(async (incoming, outgoing) => {
    const chunks: Buffer[] = [];
    for await (const chunk of incoming) chunks.push(chunk as Buffer);
    const text = Buffer.concat(chunks).toString();
    const answer = (status: number, document: unknown) =>
      outgoing.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(document));
    if (incoming.url === '/_local/status') return answer(200, { stateDir: world.dir, pid: 1, url });
    if (incoming.url !== '/_local/chaos') return answer(404, { message: 'no' });
    if (incoming.method === 'GET') {
      const since = '2026-11-22T11:59:00.000Z';
      return answer(200, {
        hurts: [{ what: 'cut', target: 'm00000001', how: 'process freeze', since }],
        rules: [{ id: 1, match: { service: 'ecs' }, action: { type: 'deny' }, struck: 2 }],
      });
    }
    asked.push(JSON.parse(text));
    if (text.includes('mnobody'))
      return answer(404, { message: 'There is no member "mnobody" with a task.' });
    return answer(200, { told: 'It hurts.' });
  });
  await new Promise<void>((resolve) => local.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(local.address() as AddressInfo).port}`;
});
afterEach(async () => {
  await world.close();
  local.closeAllConnections();
  await new Promise((resolve) => local.close(resolve));
});
const chaos = (...args: string[]) => world.run(['chaos', ...args, '--url', url]);

test.each([
  [['kill-member', 'm00000001'], { do: 'kill-member', member: 'm00000001' }],
  [['stop-task', 'm00000001', '--hard'], { do: 'stop-task', member: 'm00000001', hard: true }],
  [['cut', 'm00000001'], { do: 'cut', member: 'm00000001' }],
  [['cut', '--zone', 'us-east-1a'], { do: 'cut-zone', zone: 'us-east-1a' }],
  [['slow', 'm00000001', '--percent', '60'], { do: 'slow', member: 'm00000001', share: 0.6 }],
  [['fill-disk', 'm00000001'], { do: 'fill-disk', member: 'm00000001' }],
  [['corrupt', 'm00000001', '--wal'], { do: 'corrupt', member: 'm00000001', what: 'wal' }],
  [['hold-zone', 'us-east-1b'], { do: 'hold-zone', zone: 'us-east-1b', at: 'launch' }],
  [['kill-proxy', 'us-east-1b', '--hold'], { do: 'kill-proxy', zone: 'us-east-1b', hold: true }],
  [['deny', '--service', 'ecs', '--times', '2'], { do: 'deny', service: 'ecs', times: 2 }],
  [['deny', '--resource', 'c1/acme/'], { do: 'deny', resource: 'c1/acme/' }],
  [['corrupt-backup', 'acme/1/full/'], { do: 'flip-backup', key: 'acme/1/full/' }],
  [['delete-backup', 'acme/1/full/'], { do: 'lose-backup', key: 'acme/1/full/' }],
  [['stop-all', 'acme', '--lose-disks'], { do: 'stop-all', tenant: 'acme', loseDisks: true }],
  [['slow-s3', '--ms', '50'], { do: 'slow-s3', ms: 50 }],
  [['cut-s3', '--after-bytes', '9', '--times', '1'], { do: 'cut-s3', afterBytes: 9, times: 1 }],
  [['partition', 'm00000001'], { do: 'partition', member: 'm00000001' }],
  [
    ['partition', 'm00000001', '--from', 'Peers, clients', '--from', 'control-plane'],
    { do: 'partition', member: 'm00000001', from: ['peers', 'clients', 'control-plane'] },
  ],
  [
    ['partition', 'm00000001', '--link', 'm00000002', '--direction', 'out'],
    { do: 'partition', member: 'm00000001', link: 'm00000002', direction: 'out' },
  ],
  [
    ['partition', '--zone', 'us-east-1a', '--loss', '20%'],
    { do: 'partition', zone: 'us-east-1a', lossPercent: 20 },
  ],
  [['crash-nanny', 'm00000001'], { do: 'crash-nanny', member: 'm00000001' }],
  [['hang-nanny', 'm00000001'], { do: 'hang-nanny', member: 'm00000001' }],
  [['crash-loop', 'm00000001', '--after', '3000'], { do: 'crash-loop', member: 'm00000001', afterMs: 3000 }],
  [['heal'], { do: 'heal' }],
  [['heal', '--zone', 'us-east-1a'], { do: 'heal', zone: 'us-east-1a' }],
  [['clear'], { do: 'clear' }],
  [['clear', '--tenant', 'acme'], { do: 'clear', tenant: 'acme' }],
  [['deny', '--service', 'ecs', '--tenant', 'acme'], { do: 'deny', service: 'ecs', tenant: 'acme' }],
  [['damage-record', 'acme'], { do: 'damage-record', tenant: 'acme' }],
  [['silence', 'EveryMinute'], { do: 'silence', rule: 'EveryMinute' }],
  [['hold-messages', 'Scale'], { do: 'hold-messages', function: 'Scale' }],
  [['swap-etcd', 'm00000001'], { do: 'usurp', member: 'm00000001' }],
])('chaos %j sends the fault to the local cloud and prints the response', async (args, body) => {
  const { code, out } = await chaos(...args);
  expect([code, out, asked]).toEqual([0, 'It hurts.', [body]]);
});

test.each([
  [[], 'Name either a member or a zone'],
  [['m00000001', '--zone', 'us-east-1a'], 'Name either a member or a zone'],
  [['m00000001', '--link', 'm00000001'], 'two different members'],
  [['m00000001', '--link', 'm00000002', '--from', 'peers'], 'not both'],
  [['m00000001', '--from', 'm00000002'], 'Choose from peers, control-plane, clients'],
  [['m00000001', '--from', 'clients', '--direction', 'out'], 'would drop nothing'],
  [['m00000001', '--loss', '0.2'], 'percentage from 1 to 100'],
])('chaos partition %j is refused with the reason, and nothing is sent', async (args, reason) => {
  const { code, err } = await chaos('partition', ...args);
  expect([code, err, asked]).toEqual([2, expect.stringContaining(reason), []]);
});

test('status lists the active faults with their details', async () => {
  const { out } = await chaos('status');
  expect(out).toMatch(/^cut +m00000001 +process freeze +1 min ago$/m);
  expect(out).toMatch(/^deny +ecs +applied 2 times/m);
  expect((await chaos('status', '--json')).json.hurts).toHaveLength(1);
});

describe('nanny chaos is refused with a sentence and sends nothing', () => {
  test('for a deployment that is not on this machine', async () => {
    const fetched: string[] = [];
    const fetch = async (input: Parameters<typeof globalThis.fetch>[0]) => {
      fetched.push(String(input));
      return new Response('{}');
    };
    const real = 'https://abc.execute-api.eu-west-1.amazonaws.com';
    const { code, err } = await world.run(['chaos', 'clear', '--url', real], { fetch });
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/^This command is for the local cloud only, and https:\/\/abc/),
    ]);
    expect(fetched).toEqual([]);
    const byVariable = await world.run(['chaos', 'clear'], { fetch, env: { NANNY_URL: real } });
    expect([byVariable.code, fetched]).toEqual([1, []]);
  });

  test('for a server on this machine that is not a local cloud', async () => {
    const { code, err } = await world.run(['chaos', 'kill-member', 'm00000001']);
    expect([code, err]).toEqual([1, expect.stringMatching(/is not a local cloud: nothing was done/)]);
    expect(world.requests.filter(({ method }) => method === 'POST')).toEqual([]);
  });
});

test("nanny chaos prints the local cloud's own refusal", async () => {
  const { code, err } = await chaos('cut', 'mnobody');
  expect([code, err]).toEqual([1, 'There is no member "mnobody" with a task.']);
});

test.each([[['cut']], [['cut', 'm00000001', '--zone', 'a']], [['deny']]])(
  'chaos %j is wrong use',
  async (args) => {
    expect([(await chaos(...args)).code, asked]).toEqual([2, []]);
  },
);
