import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Readable } from 'node:stream';
import { type Api, createApi } from '../../../../cli/deployment/api.ts';
import { resolveTarget } from '../../../../cli/deployment/target.ts';
import { type Launch, launchWithDns } from '../../../../cli/local/run-with-dns.ts';
import { realWorld } from '../../../../cli/real-world.ts';
import { allItems } from '../../../../client/api/client.ts';
import type { TenantDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import type { Operation } from '../../../../lambdas/model/operation.ts';
import { type LocalCloud, type LocalCloudOptions, startLocalCloud } from '../../../../local/cloud.ts';
import { cloudPort } from './free-port.ts';
import { noteDecision, notePermissions } from './permissions.ts';
import { denialsOf } from './provoked-denials.ts';
import { launchLike, limits, runtime } from './runtime.ts';
import { until } from './until.ts';

export const repoDir = new URL('../../../..', import.meta.url).pathname.replace(/\/$/, '');

/** The CLI's external dependencies, for calling its code in this process. */
export const world = realWorld({ env: process.env, repoDir, entry: join(repoDir, 'bin/nanny.ts') });

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const defaultDeadlineMs = 120_000;

/** A local cloud of this test, on a port and a state folder of its own. */
export interface TestCloud {
  readonly cloud: LocalCloud;
  readonly stateDir: string;
  /** `all` reads every page of the list at a path. */
  readonly api: Api & { all<T>(path: string): Promise<T[]> };
  /** The CLI as a user runs it: a process of its own, pointed at this cloud. */
  cli(...args: string[]): Promise<CliResult>;
  /** The same for a command below a group, such as `fleet status`. */
  cliBelow(group: string, command: string, ...args: string[]): Promise<CliResult>;
  /**
   * How to start a program for which the tenants' DNS names resolve, as in the VPC:
   * `spawn(program, args, { env: { ...process.env, ...env } })`. The child is the program itself: signals reach it.
   */
  withNames(...command: string[]): Launch;
  /**
   * Creates a tenant and waits for the operation to succeed. `clientRefreshSeconds` is 0 unless `spec` sets it, so
   * members leave without waiting for clients.
   */
  create(tenantId: string, spec?: Record<string, unknown>, deadlineMs?: number): Promise<TenantDocument>;
  tenant(tenantId: string): Promise<TenantDocument>;
  /** Waits until the operation has ended. @throws Error with its message when it failed */
  ended(
    operation: Operation,
    waiting?: number | { deadlineMs?: number; everyMs?: number },
  ): Promise<Operation>;
  /** Stops the cloud, starts it again on the same state; with other options, if any are given. */
  restart(changed?: Partial<LocalCloudOptions>): Promise<void>;
  /** Stops it and deletes its state. */
  dispose(): Promise<void>;
}

export async function testCloud(options: Partial<LocalCloudOptions> = {}): Promise<TestCloud> {
  const stateDir = options.stateDir ?? mkdtempSync(join(tmpdir(), 'nanny-e2e-'));
  const port = options.port ?? (await cloudPort());
  const start = (changed: Partial<LocalCloudOptions> = {}) =>
    startLocalCloud({
      repoDir,
      runtime,
      launchLike,
      limits,
      environment: process.env,
      onIamDecision: noteDecision,
      ...options,
      ...changed,
      stateDir,
      port,
    });
  let cloud = await start();
  let edited = options.edit !== undefined;
  const stop = async () => {
    await cloud.stop();
    // Tests that change the templates cause refused calls on purpose.
    notePermissions({
      rights: cloud.iam.book.permissions(),
      denials: edited ? [] : denialsOf(cloud.iam.book),
    });
  };
  const client = createApi(world, await resolveTarget(world, { url: cloud.url, state: stateDir }));
  const api = { ...client, all: (path: string) => allItems(client, { method: 'GET', path }) };

  const tenant = (tenantId: string) =>
    api.call<TenantDocument>({ method: 'GET', path: `/v1/tenants/${tenantId}` });

  const ended: TestCloud['ended'] = (operation, waiting = {}) => {
    const patience = {
      deadlineMs: defaultDeadlineMs,
      ...(typeof waiting === 'number' ? { deadlineMs: waiting } : waiting),
    };
    return until(
      `${operation.kind} of ${operation.tenantId} to end`,
      async () => {
        const path = `/v1/tenants/${operation.tenantId}/operations/${operation.operationId}`;
        const now = await api.call<Operation>({ method: 'GET', path });
        return ['succeeded', 'failed'].includes(now.state) && now;
      },
      patience,
    ).then(async (end) => {
      if (end.state === 'failed') throw new Error(`${end.kind} of ${end.tenantId} failed: ${end.message}`);
      // The operation's end is saved a moment before the tenant's record drops it. A deleted tenant has no record.
      await until(
        `the record of ${operation.tenantId} to drop the ended operation`,
        async () => {
          const open = await tenant(operation.tenantId).catch(() => undefined);
          return open?.operation?.operationId !== operation.operationId;
        },
        patience,
      );
      return end;
    });
  };

  return {
    get cloud() {
      return cloud;
    },
    stateDir,
    api,
    tenant,
    ended,
    withNames: (...command) => launchWithDns(stateDir, command),
    cli: (...args) => runCli(args, stateDir),
    cliBelow: (group, command, ...args) => runCli([`${group} ${command}`, ...args], stateDir),
    async create(tenantId, spec = {}, deadlineMs) {
      const { operation } = await api.call<{ operation: Operation }>({
        method: 'PUT',
        path: `/v1/tenants/${tenantId}`,
        body: { spec: { clientRefreshSeconds: 0, ...spec } },
      });
      await ended(operation, deadlineMs);
      return tenant(tenantId);
    },
    async restart(changed) {
      await stop();
      edited = (changed?.edit ?? options.edit) !== undefined;
      cloud = await start(changed);
    },
    async dispose() {
      await stop();
      keepLogs(stateDir);
      rmSync(stateDir, { recursive: true, force: true });
    },
  };
}

/** The runner deletes this copy if the suite passes. */
function keepLogs(stateDir: string): void {
  const [from, to] = [join(stateDir, 'logs'), process.env.NANNY_E2E_LOGS];
  if (to && existsSync(from)) cpSync(from, join(to, basename(stateDir)), { recursive: true });
}

/** Runs the CLI as a user does, in a process of its own. */
export function runCli(
  args: readonly string[],
  stateDir: string,
  env: NodeJS.ProcessEnv = {},
  checkout = repoDir,
): Promise<CliResult> {
  const [command = '', ...rest] = args;
  const child = spawn(
    process.execPath,
    [join(checkout, 'bin/nanny.ts'), ...command.split(' '), '--state', stateDir, ...rest],
    {
      cwd: checkout,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  return finished(child);
}

/** The complete output of a process that has exited. */
export function finished(child: ChildProcessByStdio<null, Readable, Readable>): Promise<CliResult> {
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, stdout, stderr }));
  });
}
