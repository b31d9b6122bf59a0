// @module-tag exhaustive

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command, Option } from 'commander';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { allCommands, commandPath } from '../../cli/terminal/arguments.ts';
import { isGlobalOption } from '../../cli/terminal/context.ts';
import { chaosActionSchema } from '../../local/chaos/actions.ts';
import { LocalS3 } from '../node-image/src/support/local-s3.ts';
import { commandLines } from './support/retry-scenarios.ts';
import { commandTree, createWorldWithTenant } from './world.ts';

const s3 = new LocalS3('127.75.5.17', 4758);
beforeAll(() => s3.start());
afterAll(() => s3.stop());

const pathOf = (command: Command): string => commandPath(command).join(' ');

/** Values of the wrong form, and values that are too small or too large for most options of their kind. */
function wrongValues({ flags }: Option): string[] {
  const [, kind = ''] = /<(.*)>/.exec(flags) ?? [];
  if (/^(file|dir|path)$/.test(kind)) return ['plain.txt/below', 'plain.txt', 'folder'];
  // Any word would be a host name.
  if (/^urls?$/.test(kind)) return ['no such!'];
  const byKind: Record<string, string[]> = {
    time: ['99999d', '0s'],
    what: ['99999d', '0'],
    size: ['99999GiB', '0'],
    GiB: ['99999GiB', '0'],
    MiB: ['99999GiB', '0'],
    when: ['sat 03:30 48h'],
    sizes: ['tiny..huge', 'large..small'],
    state: ['999999999', '9999d ago'],
    version: ['9.9', '3.6.999'],
    text: ['x'.repeat(2_000)],
    'key=value': ['aws:a=b', 'cells=!'],
  };
  return ['no such!', ...(byKind[kind] ?? ['999999999', '0'])];
}

/** What some commands need besides their arguments to get as far as using their options. */
const otherLines = [
  'policy renewer acme --user alice --api-arn arn:aws:execute-api:us-east-1:123456789012:abc',
  'backup recover acme --from old-backups --at 1h',
  'chaos slow-s3 --ms 10',
  'chaos slow-dns --ms 10',
  'chaos deny --service ecs',
  'chaos throttle --service ecs',
  'chaos partition maaaaaaaa',
  ...['prepare', 'rehearse', 'cutover'].map((step) => `migrate ${step} bravo`),
  'check --pre',
  'local start --no-demo',
  'local deploy folder',
];

const lineOf = (command: Command): string =>
  [...otherLines, ...Object.keys(commandLines)].find((line) =>
    `${line} `.startsWith(`${pathOf(command)} `),
  ) ??
  [pathOf(command), ...command.registeredArguments.flatMap(({ required }) => (required ? 'acme' : []))].join(
    ' ',
  );

/** A deployment in which the line can run, and which also answers as a local cloud and in place of AWS. */
async function stageFor(line: string) {
  const world = await createWorldWithTenant();
  // S3 checks the time of a signature.
  world.api.advance(Date.now() - world.api.deps.clock.now().getTime() - 600_000);
  await commandLines[line]?.({ world, s3 });
  writeFileSync(join(world.dir, 'plain.txt'), 'plain');
  writeFileSync(join(world.dir, 'cdk.json'), '{}');
  mkdirSync(join(world.dir, 'folder'));
  world.hooks.before = async (method, url) => {
    if (url === '/_local/status') return Response.json({ stateDir: world.dir, pid: 1 });
    if (url === '/_local/chaos' && method === 'POST') {
      const { error } = chaosActionSchema.safeParse(JSON.parse(world.requests.at(-1)!.body));
      return Response.json({ told: 'Done.', message: error?.message }, { status: error ? 400 : 200 });
    }
    const [, awaited] = (method === 'GET' && /^\/v1\/tenants\/([\w-]+)\/operations\//.exec(url)) || [];
    const tenant = awaited && (await world.api.store.get(awaited));
    if (tenant && tenant.operation?.kind === 'create') await world.api.finishCreation(awaited);
    return undefined;
  };
  const words = line.replace(' --wait', '').replace('tenants.yaml', join(world.dir, '$&')).split(' ');
  // The members' own addresses are made up.
  if (words[0] === 'undo') words.push('--endpoint', world.url.replace('http:', 'https:'));
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const env = { NANNY_URL: world.url, AWS_ENDPOINT_URL: world.url, AWS_ENDPOINT_URL_S3: s3.url };
  return {
    close: world.close,
    async run(...more: string[]) {
      const { promise: ready, resolve } = Promise.withResolvers<string>();
      let isWaiting = false;
      const { code, json } = await world.run(['--json', ...words.toSpliced(end, 0, ...more)], {
        env: { ...env, AWS_REGION: 'eu-central-1', ETCDCTL_ENDPOINTS: world.url },
        fetch: (url, init) =>
          [world.url, s3.url].some((own) => String(url).startsWith(own))
            ? fetch(url, init)
            : Promise.reject(new Error('not in this test')),
        now: () => new Date(),
        async sleep() {
          isWaiting = true;
          throw new Error('The command has accepted its input, and waits for work that nothing does here.');
        },
        run: async () => 0,
        startForwarding: async ({ port }) => ({ port, stop: async () => {} }),
        startLocalCloud: async () => ({
          ...{ url: world.url, apiUrl: world.url },
          ...{ stop: async () => {}, stopped: new Promise(() => {}) },
        }),
        // A command that runs until Ctrl-C is interrupted as soon as it is ready.
        interrupted: () => ready,
        report: ({ kind }) => kind === 'ready' && resolve('SIGINT'),
      });
      // A command for many tenants reports the error of each.
      const message: string | undefined = json?.error?.message ?? json?.tenants?.[0]?.problem;
      const error = message?.replaceAll(new URL(world.url).host, 'HOST').replaceAll(world.dir, 'DIR');
      const writes = world.requests
        .splice(0)
        .filter(
          ({ method, url }) => method !== 'GET' && /^\/v1\/(?!.*\/credentials\/(data|download))/.test(url),
        );
      return {
        error: isWaiting ? undefined : error,
        hasChanged: (code === 0 || isWaiting) && writes.length > 0,
      };
    },
  };
}

/** The options that all commands share are tried with one of them. */
const optionsOf = (command: Command): Option[] =>
  command.options.filter(
    (option) => option.required && (pathOf(command) === 'get' || !isGlobalOption(option)),
  );

const notAboutValue = [
  // Options that exclude or need each other.
  /^--\S+ (needs|is for|and --)|^A (password|client certificate) needs/,
  /^(Give both|(Give|Specify|Name) either|Choose the tenants in one way)/,
  // The option leads to a step that needs AWS, or a prepared migration.
  /^Cloudformation:|S3 answered UnrecognizedClient|^There is no tenant "bravo"/,
];

const commands = allCommands(commandTree())
  .filter((command) => optionsOf(command).length > 0)
  .map((command) => [lineOf(command), command] as const);

/** Commands that share an option also share its parser, so all but the first get only the value that is out of range. */
function valuesFor(option: Option): string[] {
  const values = wrongValues(option);
  const first = commands
    .flatMap(([, command]) => optionsOf(command))
    .find(({ flags, description }) => flags === option.flags && description === option.description);
  return option === first ? values : [values[1] ?? values[0]!];
}

test.each(commands)(
  'nanny %s names the option and the value that it refuses',
  async (line, command) => {
    let stage = await stageFor(line);
    async function errorOf(...more: string[]) {
      const { hasChanged, error } = await stage.run(...more);
      if (hasChanged) stage = await stage.close().then(() => stageFor(line));
      return error;
    }
    // Some commands need more than this deployment has, such as a running etcd. That error is not about an option.
    const usual = await errorOf();
    const unclear: string[] = [];
    for (const option of optionsOf(command)) {
      for (const value of valuesFor(option)) {
        const error = await errorOf(option.long!, value);
        if (value === 'no such!' && /<(n|time|port|[GM]iB)>/.test(option.flags))
          expect(error, `${option.long} accepts a word`).toContain(value);
        if (error === undefined || error === usual || notAboutValue.some((text) => text.test(error)))
          continue;
        const names = new RegExp(`${option.long}(?: <\\S+>' argument)? ['"]?${value.slice(0, 40)}`);
        const hasInternals = /Internal error|The request has|\bspec\.|[a-z](Seconds|Minutes|Hours|[KMG]iB)\b/;
        if (!names.test(error) || hasInternals.test(error.replace(/Known keys.*/, '')))
          unclear.push(`${option.long} ${value}: ${error}`);
      }
    }
    await stage.close();
    expect(unclear).toEqual([]);
  },
  120_000,
);
