// @module-tag exhaustive

import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createApi } from '../../cli/deployment/api.ts';
import { resolveTarget } from '../../cli/deployment/target.ts';
import type { World } from '../../cli/system/world.ts';
import { allCommands, commandPath } from '../../cli/terminal/arguments.ts';
import { endpoints } from '../../lambdas/functions/api/routes/index.ts';
import { signed } from '../lambdas/api/world.ts';
import { LocalS3 } from '../node-image/src/support/local-s3.ts';
import { losses, startLossyProxy } from './support/lossy-proxy.ts';
import { commandLines, requestSequences, type Stage } from './support/retry-scenarios.ts';
import { type CliWorld, commandTree, createWorldWithTenant } from './world.ts';

const s3 = new LocalS3('127.75.5.16', 4758);
beforeAll(() => s3.start());
afterAll(() => s3.stop());

/** Every request whose answer was lost. */
const lost: string[] = [];

/** Makes each request fail before it succeeds. @returns a proxy for the CLI to use, if the fault needs one */
type Fault = (world: CliWorld) => ReturnType<typeof startLossyProxy> | undefined;

/** In each of the three ways, one after the other. S3 loses every second answer. */
const answerIsLost: Fault = (world) => {
  const dropped = new Set<string>();
  s3.intercept = (operation) => (dropped.delete(operation) ? undefined : dropped.add(operation) && 'drop');
  const [kinds, counts] = [Object.values(losses), new Map<string, number>()];
  return startLossyProxy(world.url, (request) => {
    const count = counts.get(request) ?? 0;
    counts.set(request, count + 1);
    lost.push(request);
    return kinds[count % (kinds.length + 1)];
  });
};

/** The API fails once in each request, after the first call of one of these methods of its store. */
const failsAfter =
  (isLast: (method: string, ...args: unknown[]) => boolean, isDone: boolean): Fault =>
  ({ api: { deps, store }, requests }) => {
    const failed = new Set<unknown>();
    const failing = new Proxy(store, {
      get:
        (_, method: string) =>
        async (...args: unknown[]) => {
          const key = requests.findLast(({ method }) => method !== 'GET')?.headers['idempotency-key'];
          if (failed.has(key) || !isLast(method, ...args, key)) return store[method](...args);
          failed.add(key);
          if (isDone) await store[method](...args);
          throw new Error('The function has timed out.');
        },
    });
    Object.assign(deps, { store: failing });
    return undefined;
  };

/** The first attempt is still running when the second one arrives. */
const overlaps: Fault = (world) => {
  const { before } = world.hooks;
  world.hooks.before = (method, url) => {
    const { headers, body } = world.requests.at(-1)!;
    if (method !== 'GET') void world.api.app.request(url, { method, headers, body }, signed());
    return before!(method, url);
  };
  return undefined;
};

const faultsOfWrites: Readonly<Record<string, Fault>> = {
  'the API fails after its change': failsAfter((method) => /^(create|save\w*)$/.test(method), true),
  'the API fails before it stores its answer': failsAfter(
    (method, _tenantId, name, _record, key) => method === 'putIdempotent' && name === key,
    false,
  ),
  'two attempts overlap': overlaps,
};

/** Runs a scenario in a new world. */
async function resultOf(scenario: string, fault?: Fault) {
  const world = await createWorldWithTenant();
  const stage: Stage = { world, s3 };
  // S3 checks the time of a signature.
  world.api.advance(Date.now() - world.api.deps.clock.now().getTime() - 600_000);
  await commandLines[scenario]?.(stage);
  world.requests.length = 0;
  world.hooks.before = async (method, url) => {
    const [, awaited] = (method === 'GET' && /^\/v1\/tenants\/([\w-]+)\/operations\//.exec(url)) || [];
    const tenant = awaited && (await world.api.store.get(awaited));
    if (tenant) await world.api.sweepUsers();
    if (tenant && tenant.operation?.kind === 'create') await world.api.finishCreation(awaited);
    return undefined;
  };
  const proxy = await fault?.(world);
  try {
    const url = proxy?.url ?? world.url;
    const { code, out, err } = await run(scenario, stage, url);
    const output = withoutChance(out.replaceAll(world.dir, '').replaceAll(new URL(url).host, ''));
    const writes = world.requests.some(({ method }) => method !== 'GET');
    return { code, err, output, writes, state: await stateOf(world) };
  } finally {
    s3.intercept = () => undefined;
    await proxy?.close();
    await world.close();
  }
}

async function run(scenario: string, stage: Stage, url: string) {
  const { promise: ready, resolve } = Promise.withResolvers<string>();
  const machine = {
    env: { NANNY_URL: url, AWS_ENDPOINT_URL: s3.url, AWS_REGION: 'eu-central-1' },
    now: () => new Date(),
    sleep: async () => {},
    run: async () => 0,
    capture: async () => ({ code: 0, stdout: '', stderr: '' }),
    startForwarding: async ({ port }) => ({ port, stop: async () => {} }),
    // A command that runs until Ctrl-C is interrupted as soon as it is ready.
    interrupted: () => ready,
    report: ({ kind }) => kind === 'ready' && resolve('SIGINT'),
  } satisfies Partial<World>;
  const sequence = requestSequences[scenario];
  if (sequence === undefined) {
    const [command, ...rest] = scenario.replace('tenants.yaml', join(stage.world.dir, '$&')).split(' ');
    return stage.world.run([command!, '--json', ...rest], machine);
  }
  const world = stage.world.worldWith(machine);
  const answer = await sequence(createApi(world, await resolveTarget(world, {})), stage);
  return { code: 0, out: JSON.stringify(answer, undefined, 2), err: '' };
}

/** Removes times, ids, keys and serial numbers. */
const withoutChance = (text: string): string =>
  text
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/\b[0-9A-Za-z]{26}\b|\b[0-9a-f]{30,}\b/g, 'ID')
    .replaceAll(/-----BEGIN[^"]*/g, 'PEM');

/** What has been started or changed. */
async function stateOf({ api: { store } }: CliWorld) {
  const { items: names } = await store.list({ limit: 10 });
  const tenants = names.map(async (name) => {
    const { spec, status, operation, deferred, paused, migration } = (await store.get(name))!;
    const { items } = await store.listOperations(name, { limit: 10 });
    return {
      ...{ name, spec, phase: status.phase, isPaused: paused !== undefined, migration },
      running: [operation, ...(deferred ?? [])].map((each) => each?.kind),
      // An update is over within a moment, and its item is only history.
      operations: items.flatMap(({ kind, state }) => (kind === 'update' ? [] : `${kind} ${state}`)),
    };
  });
  const rollout = (await store.getRollout())?.state;
  return withoutChance(JSON.stringify({ tenants: await Promise.all(tenants), rollout }, undefined, 2));
}

const scenarios = Object.keys({ ...commandLines, ...requestSequences });

test.each(scenarios)('nanny %s has the same result if each request has to be repeated', async (scenario) => {
  const usual = await resultOf(scenario);
  expect(usual.code, usual.err).toBe(0);
  const lossy = await resultOf(scenario, answerIsLost);
  expect.soft([lossy.code, lossy.output, lossy.state], lossy.err).toEqual([0, usual.output, usual.state]);
  if (!usual.writes) return;
  // The output may differ: a change that the first attempt has made is "nothing to change" for the second.
  for (const [name, fault] of Object.entries(faultsOfWrites)) {
    const { code, err, state } = await resultOf(scenario, fault);
    expect.soft([code, state], `${name}: ${err}`).toEqual([0, usual.state]);
  }
});

test('the scenarios cover every command that calls the API, and every route', () => {
  const callNoApi = /^(local|chaos|context|docs|cost|completion|help|policy|purge)\b/;
  // The console passes its requests to the same client. `backup recover` only lists the sources, as `sources` does.
  const others = ['console', 'backup recover'];
  const untried = allCommands(commandTree())
    .filter(({ commands }) => commands.length === 0)
    .map((command) => commandPath(command).join(' '))
    .filter((path) => !callNoApi.test(path) && !others.includes(path))
    .filter(
      (path) => !scenarios.some((line) => `${line} `.startsWith(`${path} `) || path.startsWith(`${line} `)),
    );
  expect(untried).toEqual([]);

  const neverLost = endpoints.filter(({ method, path }) => {
    const pattern = new RegExp(`^${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, '[^/]+')}[? ]`);
    return !lost.some((request) => pattern.test(request));
  });
  expect(neverLost.map(({ operationId }) => operationId)).toEqual([]);
});
