// Makes a request through one of the clients, and returns when that client reports its result.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCli } from '../../cli/commands/program.ts';
import { keyFor } from '../../cli/credentials/client-files.ts';
import { type Api, createApi } from '../../cli/deployment/api.ts';
import { CliError } from '../../cli/system/errors.ts';
import type { World } from '../../cli/system/world.ts';
import { createClient } from '../../client/api/client.ts';
import { actionNamed } from '../../console/model/actions.ts';
import { changedValues } from '../../console/model/fields.ts';
import { asReviewed, reviewOf } from '../../console/model/review.ts';
import { addUser, removeUser } from '../../console/model/users.ts';
import { ApiRefusal } from '../../lambdas/adapters/tenant-api-client.ts';
import { handle } from '../../lambdas/functions/tenant-resource/handle.ts';
import { event, roleName } from '../lambdas/tenant-resource/world.ts';
import { hashOf } from './etcdctl.ts';
import { call, ended, type Site } from './site.ts';
import type { Client, Grants, Request } from './steps.ts';

/** The client has told its user that the request has failed. */
class Refusal extends Error {}

/** One request's way to the API. */
interface Line {
  readonly site: Site;
  readonly world: World;
  readonly api: Api;
}

type Begun = { operation?: Parameters<typeof ended>[1] | null };

const key = keyFor('client');

function permissionsOf(grants: Grants) {
  const prefixes = (level: string) => Object.keys(grants).filter((prefix) => grants[prefix] === level);
  return { read: prefixes('read'), write: prefixes('write') };
}

const specOf = ({ users }: { users?: Readonly<Record<string, Grants>> }) =>
  users === undefined
    ? {}
    : { users: Object.fromEntries(Object.entries(users).map(([name, each]) => [name, permissionsOf(each)])) };

async function awaitSuccess(site: Site, { operation }: Begun): Promise<void> {
  const end = operation && (await ended(site, operation));
  if (end && end.state !== 'succeeded') throw new Refusal(end.message);
}

function sendToApi({ site, api }: Line, request: Request): Promise<Begun> {
  const send = (method: string, path: string, body: object) => call(site, method, path, body, api);
  if (request.kind === 'declare') return send('PUT', '', { spec: specOf(request) });
  if (request.kind === 'auth') return send('PATCH', '', { spec: { auth: request.isOn ? 'on' : 'off' } });
  const { user, grants, password } = request as { user: string; grants?: Grants; password?: string };
  const permissions = grants && permissionsOf(grants);
  const passwordHash = password && hashOf(password);
  if (request.kind === 'certificate') {
    const etcdUser = { createUser: 'required', permissions, passwordHash };
    return send('POST', '/credentials', { user, csr: key.csr, commonName: !password, ...etcdUser });
  }
  const change = request.kind === 'remove' ? null : { ...permissions, passwordHash };
  return send('PATCH', '/users', { users: { [user]: change } });
}

function optionsOf(grants: Grants): string[] {
  const { read, write } = permissionsOf(grants);
  const each = (option: string, prefixes: string[]) => prefixes.flatMap((prefix) => [option, prefix]);
  if (write.includes('')) return ['--all-keys'];
  if (write.length > 0) return [...each('--prefix', write), ...each('--read-prefix', read)];
  return read.length === 0 ? ['--no-keys'] : ['--read-only', ...each('--prefix', read.filter(Boolean))];
}

/** @param file writes a file for the command, and returns its path */
function commandOf(tenantId: string, request: Request, file: (text: string) => string): string[] {
  if (request.kind === 'declare')
    return [
      'apply',
      '-f',
      file(JSON.stringify({ tenants: { [tenantId]: specOf(request) } })),
      '--yes',
      '--wait',
    ];
  if (request.kind === 'auth')
    return ['update', tenantId, '--auth', request.isOn ? 'on' : 'off', '--yes', '--wait'];
  const { user, grants, password } = request as { user: string; grants?: Grants; password?: string };
  const options = [
    ...(grants ? optionsOf(grants) : []),
    ...(password ? ['--password-file', file(password)] : []),
    ...(request.kind === 'also-read' ? ['--read-prefix', request.prefix] : []),
  ];
  if (request.kind === 'certificate')
    return [
      'connect',
      tenantId,
      '--user',
      user,
      '--out',
      'out',
      ...options,
      ...(password ? ['--no-common-name'] : []),
    ];
  return ['user', request.kind === 'remove' ? 'remove' : 'set', tenantId, user, ...options, '--yes'];
}

async function byCli({ site, world }: Line, request: Request): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'nanny-access-'));
  const file = (text: string) => {
    writeFileSync(join(cwd, 'input.json'), text);
    return join(cwd, 'input.json');
  };
  const lines: string[] = [];
  const output = { out: (line: string) => lines.push(line), err: (line: string) => lines.push(line) };
  try {
    const code = await runCli(commandOf(site.tenantId, request, file), { ...world, cwd, output });
    if (code !== 0) throw new Refusal(lines.join(' '));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function formOf(request: Request) {
  if (request.kind === 'auth') return [actionNamed('auth'), { auth: request.isOn ? 'on' : 'off' }] as const;
  const { user, grants } = request as { user: string; grants?: Grants };
  if (grants === undefined) return [removeUser(user), {}] as const;
  const { read, write } = permissionsOf(grants);
  const typed = (prefixes: string[]) => prefixes.map((prefix) => JSON.stringify(prefix)).join(', ');
  return [addUser, { user, read: typed(read), write: typed(write) }] as const;
}

async function byConsole({ site, api }: Line, request: Request): Promise<void> {
  const [action, typed] = formOf(request);
  const [tenant, versions] = [await call(site, 'GET'), await api.call('getVersions')];
  const values = changedValues(action.fields?.({ tenant, versions }) ?? [], typed);
  if (action.needsChange && Object.keys(values).length === 0) throw new Refusal('The form has no change.');
  const plan = action.plan(site.tenantId, values);
  await awaitSuccess(site, await api.call(asReviewed(plan, await reviewOf(api, plan.wish!)).call));
}

/** The calls of the provider's Update: terraform/internal/provider/tenant.go. It sends a removed attribute's default. */
async function byTerraform({ site, api }: Line, request: Request): Promise<void> {
  const wish = {
    action: 'declare',
    spec: { users: {}, ...specOf(request) },
    keepHigher: true,
    whenIdle: true,
  };
  const { requests } = await call(site, 'POST', '/plan', wish, api);
  for (const { spec, ifPlan } of requests)
    await awaitSuccess(site, await call(site, 'PUT', `?ifPlan=${ifPlan}`, { spec }, api));
}

/** The template's old and new properties. One that only gets another client declares nothing. */
function propertiesOf(TenantId: string, request: Request): [old: object, next: object] {
  const common = { TenantId, Adopt: 'true' };
  if (request.kind === 'declare')
    return [
      { ...common, Spec: { users: { former: {} } } },
      { ...common, Spec: specOf(request) },
    ];
  const same = { ...common, User: (request as { user: string }).user, Spec: {} };
  return [same, { ...same, Retained: 'true' }];
}

async function byConstruct({ site, world, api }: Line, request: Request): Promise<void> {
  const [old, next] = propertiesOf(site.tenantId, request);
  const OldResourceProperties = event('Update', old).ResourceProperties;
  const update = { ...event('Update', next), PhysicalResourceId: site.tenantId, OldResourceProperties };
  const ignore = () => undefined;
  const secrets = new Map<string, string>();
  await handle(
    update,
    { invokedFunctionArn: 'function', getRemainingTimeInMillis: () => 900_000 },
    {
      api: createClient((each) =>
        api.exchange(each).catch((error) => Promise.reject(new ApiRefusal(error.code, error.message))),
      ),
      stacks: { isRollingBack: async () => false },
      vault: {
        read: async (arn) => secrets.get(arn),
        write: async (arn, value) => void secrets.set(arn, value),
      },
      clock: { now: world.now, sleep: world.sleep },
      log: { info: ignore, warn: ignore, error: ignore },
      createKey: async () => key,
      createPassword: () => 'unused',
      roleName,
      async respond(_event, { status, reason }) {
        if (status !== 'SUCCESS') throw new Refusal(reason);
      },
      continueIn: () => Promise.reject(new Error('The construct has not finished.')),
    },
  );
}

const clients: Record<Client, (line: Line, request: Request) => Promise<void>> = {
  api: async (line, request) => awaitSuccess(line.site, await sendToApi(line, request)),
  cli: byCli,
  apply: byCli,
  console: byConsole,
  construct: byConstruct,
  terraform: byTerraform,
};

export interface Result {
  refusal?: string;
  /** It was accepted, and has failed later. */
  isLate?: boolean;
  /** An answer of the API had the effect `interrupts-clients`. */
  warns: boolean;
  /** The gateway has answered for the API, so a failure says nothing about the request. */
  isOverloaded?: boolean;
}

/** All clients share the CLI's transport, which repeats a request whose answer is lost. */
function lineFor(site: Site, request: Request, result: Result): Line {
  let losesNext = request.loses === 'api';
  const fetch: World['fetch'] = async (url, init) => {
    const response = await site.world.fetch(url, init);
    result.isOverloaded ||= response.status > 500;
    if ((init?.method ?? 'GET') === 'GET') return response;
    const text = await response.text();
    if (response.status === 500) throw new Error(`${url} answers 500: ${text}`);
    result.warns ||= text.includes('"interrupts-clients"');
    if (!losesNext || String(url).includes('/plan')) return new Response(text, response);
    losesNext = false;
    throw new TypeError('fetch failed', { cause: Object.assign(new Error('reset'), { code: 'ECONNRESET' }) });
  };
  const world = { ...site.world, fetch };
  return { site, world, api: createApi(world, site.api.target) };
}

async function noting(result: Result, work: () => Promise<unknown>): Promise<Result> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof Refusal || error instanceof CliError)) throw error;
    if (result.isOverloaded) throw new Error(`The API was unavailable: ${error.message}`);
    result.refusal = error.message;
  }
  return result;
}

export function make(site: Site, request: Request): Promise<Result> {
  const result: Result = { warns: false };
  return noting(result, () => clients[request.by](lineFor(site, request, result), request));
}

/** Sends a request to the API. @returns what waits for its result */
export async function begin(site: Site, request: Request): Promise<() => Promise<Result>> {
  const result: Result = { warns: false };
  let begun: Begun | undefined;
  await noting(result, async () => {
    begun = await sendToApi(lineFor(site, request, result), request);
  });
  return () => noting({ ...result, isLate: begun !== undefined }, () => awaitSuccess(site, begun ?? {}));
}
