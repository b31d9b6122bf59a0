import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { accessSync, constants } from 'node:fs';
import { homedir, constants as osConstants } from 'node:os';
import { createInterface } from 'node:readline/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { resolveCompatible } from '../node-image/binaries/any.ts';
import { systemMachine } from '../node-image/binaries/machine.ts';
import { resolveEtcd } from '../node-image/binaries/resolve.ts';
import { isRunning, processStartedAt } from '../node-image/for-cli.ts';
import { clientOf, requestHandler } from './system/aws-access.ts';
import { startBackground } from './system/background.ts';
import { CliError } from './system/errors.ts';
import { startForwarding } from './system/forward.ts';
import { machineZone } from './system/machine-zone.ts';
import { runLimited } from './system/run-limited.ts';
import type { World } from './system/world.ts';

/** If the resolver does not answer within this time, the name counts as unknown. */
const resolveMs = 2_000;

/** @param entry the CLI's own script, to be started again in the background */
export function realWorld(options: {
  readonly env: World['env'];
  readonly repoDir: string;
  readonly entry: string;
  /** The default state folder of the local cloud. @default `.local` in `repoDir` */
  readonly stateDir?: string;
}): World {
  const env = withoutCarriageReturns(options.env);
  const world: World = {
    env,
    cwd: process.cwd(),
    homeDir: homedir(),
    repoDir: options.repoDir,
    stateDir: options.stateDir,
    output: createOutput(),
    writeBytes: (bytes) => void process.stdout.write(bytes),
    columns: process.stdout.isTTY ? process.stdout.columns : undefined,
    fetch: globalThis.fetch,
    now: () => new Date(),
    timeZone: () => machineZone(env),
    sleep: async (ms) => {
      await sleep(ms);
    },
    randomId: randomUUID,
    ask: askHere,
    askText,
    askSecret,
    sayOnInterrupt,
    async awsCredentials(profile) {
      // Loaded lazily because the credential chain takes several hundred milliseconds to import.
      const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
      return defaultProvider({
        clientConfig: { requestHandler },
        ...(profile !== undefined && { profile }),
      })();
    },
    async identityOf({ region, awsEndpoint, credentials }) {
      const { GetCallerIdentityCommand, STSClient } = await import('@aws-sdk/client-sts');
      const sts = new STSClient({
        ...clientOf({ region, endpoint: awsEndpoint, credentials }),
        maxAttempts: 1,
      });
      try {
        return (await sts.send(new GetCallerIdentityCommand({}))).Arn ?? null;
      } catch (error) {
        // STS answers with one of these when it does not accept the credentials. If it does not answer at all, there is
        // no status.
        const { $metadata } = error as { $metadata?: { httpStatusCode?: number } };
        if ([400, 401, 403].includes($metadata?.httpStatusCode ?? 0)) return null;
        throw error;
      } finally {
        sts.destroy();
      }
    },
    async awsRegion() {
      const { STSClient } = await import('@aws-sdk/client-sts');
      return new STSClient({}).config.region().catch(() => undefined);
    },
    etcdBinaries: (version, onProgress) =>
      resolveCompatible(version, {
        machine: systemMachine(env),
        onProgress,
        ...(env.NANNY_ETCD_DIR === undefined ? {} : { directory: env.NANNY_ETCD_DIR }),
      }),
    async fetchEtcd(version, onProgress, signal) {
      const cacheDir = env.NANNY_ETCD_DIR;
      await resolveEtcd(version, {
        machine: systemMachine(env, signal),
        onProgress,
        ...(cacheDir && { cacheDir }),
      });
    },
    resolves: async (name) => (await addressesOf(name)).length > 0,
    addressesOf,
    run: (program, args, env, limitMs) =>
      limitMs === undefined ? runHere(program, args, env) : runLimited(program, args, env, limitMs),
    capture,
    async startLocalCloud(request) {
      // Loaded lazily because it imports the CDK and a database.
      const [{ startLocalCloud }, { LocalCloudError }, { machineHostsFile }] = await Promise.all([
        import('../local/cloud.ts'),
        import('../local/runtime/state.ts'),
        import('../local/services/servicediscovery/resolvable.ts'),
      ]);
      const { hosts, ...rest } = request;
      try {
        return await startLocalCloud({
          ...rest,
          ...(hosts && isWritable(machineHostsFile) ? { hostsFile: machineHostsFile } : {}),
          environment: env,
          ...(env.NANNY_ETCD_DIR === undefined ? {} : { etcdDir: env.NANNY_ETCD_DIR }),
        });
      } catch (error) {
        if (error instanceof LocalCloudError)
          throw new CliError(error.message, { code: 'not-started', cause: error });
        throw error;
      }
    },
    async startConsole(request) {
      // Loaded lazily because it imports a bundler.
      const { startConsole } = await import('./console/serve.ts');
      return startConsole(world, request);
    },
    startForwarding,
    startBackground: (args, logFile) => startBackground(options.entry, args, logFile, env),
    report: (message) => {
      if (process.connected) process.send?.(message);
    },
    interrupted: () =>
      new Promise((resolve) => {
        // The handler stays installed, because a second Ctrl-C while members stop must not end the process half way.
        // npm and the terminal both pass on each Ctrl-C, so signals within one second count as one. The third one ends
        // the process at once.
        let count = 0;
        let last = 0;
        const onSignal = (name: NodeJS.Signals) => {
          if (Date.now() - last > 1_000) count += 1;
          last = Date.now();
          if (count >= 3) process.exit(130);
          resolve(name);
        };
        for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, onSignal);
      }),
    processAlive: isRunning,
    processStartedAt,
    signal: (pid, name) => void process.kill(pid, name),
  };
  return world;
}

/** A shell that reads a file with the line ends of Windows leaves one at the end of each value. */
const withoutCarriageReturns = (env: World['env']): World['env'] =>
  Object.fromEntries(
    Object.entries(env).map(([name, value]) => [
      name,
      /^(NANNY|ETCDCTL)_/.test(name) ? value?.replace(/\r$/, '') : value,
    ]),
  );

async function addressesOf(name: string): Promise<string[]> {
  const found = lookup(name, { all: true }).catch(() => []);
  return (await Promise.race([found, sleep(resolveMs, [], { ref: false })])).map(({ address }) => address);
}

function createOutput(): World['output'] {
  let transient = false;
  const next = (isTransient = false): void => {
    // Back to the first column, and clear to the end of the line (ECMA-48: CR, EL).
    if (transient) process.stdout.write('\r\u001b[K');
    transient = isTransient;
  };
  return {
    out(line, as) {
      next(as === 'transient' && process.stdout.isTTY);
      process.stdout.write(transient ? line : `${line}\n`);
    },
    err(line) {
      next();
      process.stderr.write(`${line}\n`);
    },
  };
}

async function askHere(question: string): Promise<boolean | undefined> {
  const answer = await askText(`${question} [y/N]`);
  return answer === undefined ? undefined : /^y(es)?$/i.test(answer.trim());
}

async function askText(question: string): Promise<string | undefined> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D close it without an answer.
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')));
  const answer = await Promise.race([terminal.question(`${question} `), closed]);
  terminal.close();
  return answer;
}

async function askSecret(question: string): Promise<string | undefined> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  // Without an output, readline echoes nothing.
  const terminal = createInterface({ input: process.stdin, terminal: true });
  process.stderr.write(`${question} `);
  const answer = await new Promise<string | undefined>((resolve) =>
    terminal.once('line', resolve).once('close', resolve),
  );
  terminal.close();
  process.stderr.write('\n');
  return answer;
}

const lastWords = new Set<string>();

function onLastInterrupt(): void {
  // Another listener means that the command handles Ctrl-C itself.
  if (process.listenerCount('SIGINT') > 1) return;
  process.stderr.write(`\n${[...lastWords].join('\n')}\n`);
  process.off('SIGINT', onLastInterrupt).kill(process.pid, 'SIGINT');
}

function sayOnInterrupt(line: string): () => void {
  if (lastWords.size === 0) process.on('SIGINT', onLastInterrupt);
  lastWords.add(line);
  return () => {
    lastWords.delete(line);
    if (lastWords.size === 0) process.off('SIGINT', onLastInterrupt);
  };
}

function isWritable(file: string): boolean {
  try {
    accessSync(file, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

const runHere: World['run'] = (program, args, env) =>
  new Promise((resolve, reject) => {
    const child = spawn(program, [...args], { stdio: 'inherit', env });
    // The terminal sends Ctrl-C to both; the program decides what it means (etcdctl watch).
    const ignore = () => {};
    process.on('SIGINT', ignore);
    // Only this process gets these signals, so it passes them on.
    const pass = (name: NodeJS.Signals) => void child.kill(name);
    process.on('SIGTERM', pass).on('SIGHUP', pass);
    child.on('error', reject);
    child.on('exit', (code, signal) => {
      process.off('SIGINT', ignore).off('SIGTERM', pass).off('SIGHUP', pass);
      resolve(code ?? 128 + (signal === null ? 0 : osConstants.signals[signal]));
    });
  });

const capture: World['capture'] = (program, args, env, { input, isAttended } = {}) =>
  new Promise((resolve, reject) => {
    const stdin = input !== undefined ? 'pipe' : isAttended ? 'inherit' : 'ignore';
    const child = spawn(program, [...args], { stdio: [stdin, 'pipe', 'pipe'], env });
    // A program that ends without reading its input says why in its own output.
    child.stdin?.on('error', () => {}).end(input);
    let stdout = '';
    let stderr = '';
    child.stdout!.setEncoding('utf8').on('data', (text) => {
      stdout += text;
    });
    child.stderr!.setEncoding('utf8').on('data', (text) => {
      stderr += text;
      if (isAttended && process.stderr.isTTY) process.stderr.write(text);
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code: code ?? 1, stdout, stderr }));
  });
