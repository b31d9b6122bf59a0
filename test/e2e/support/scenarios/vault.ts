import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { anyPort } from '../cloud/any-port.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';
import { condaProgram } from './conda-program.ts';

/**
 * Real Vault servers with the storage block of `nanny connect`, and a key-value store at secret/. Each is started and
 * unsealed once, and the first is active.
 * @param settings for the configuration of each server
 */
export async function startVault(
  cloud: TestCloud,
  tenantId: string,
  folder: string,
  names: readonly string[],
  settings: object = {},
) {
  const program = await condaProgram('vault', 'vault', '2.0.1');
  const connect = [
    'connect',
    tenantId,
    '--format',
    'vault',
    '--user',
    'vault',
    '--all-keys',
    '--out',
    folder,
  ];
  const { code, stderr } = await cloud.cli(...connect);
  if (code !== 0) throw new Error(stderr);
  const addresses = new Map<string, string>();
  const stops: (() => Promise<unknown>)[] = [];
  let token = '';

  /** A standby does not pass the request on, so only the active server succeeds. */
  async function call(name: string, path: string, body?: object) {
    const answer = await fetch(`http://${addresses.get(name)}/v1/${path}`, {
      headers: { 'x-vault-token': token, 'x-vault-no-request-forwarding': 'true' },
      redirect: 'manual',
      signal: AbortSignal.timeout(20_000),
      ...(body && { method: 'PUT', body: JSON.stringify(body) }),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${answer.status} ${text}`);
    return JSON.parse(text || '{}');
  }

  async function launch(name: string): Promise<void> {
    const address = `127.0.0.1:${await anyPort()}`;
    const clusterAddress = `127.0.0.1:${await anyPort()}`;
    addresses.set(name, address);
    const server = {
      listener: { tcp: { address, cluster_address: clusterAddress, tls_disable: true } },
      api_addr: `http://${address}`,
      cluster_addr: `https://${clusterAddress}`,
      disable_mlock: true,
      ...settings,
    };
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(server));
    const configs = ['storage.hcl', `${name}.json`].map((file) => `-config=${join(folder, file)}`);
    const command = cloud.withNames(program, 'server', ...configs);
    const out = openSync(join(folder, `${name}.log`), 'a');
    const env = { PATH: process.env.PATH, HOME: folder, AWS_EC2_METADATA_DISABLED: 'true', ...command.env };
    const child = spawn(command.program, command.args, { env, stdio: ['ignore', out, out] });
    stops.push(async () => child.kill('SIGKILL') && (await once(child, 'exit')));
    await until(`${name} to listen`, () => call(name, 'sys/seal-status'));
  }

  const stop = () => Promise.all(stops.map((each) => each()));
  const [first, ...others] = names as [string, ...string[]];
  try {
    for (const name of names) await launch(name);
    const { keys, root_token } = await call(first, 'sys/init', { secret_shares: 1, secret_threshold: 1 });
    token = root_token;
    await call(first, 'sys/unseal', { key: keys[0] });
    await until('Vault to be active', () => call(first, 'sys/mounts/secret', { type: 'kv' }));
    for (const name of others) await call(name, 'sys/unseal', { key: keys[0] });
  } catch (error) {
    await stop();
    throw error;
  }
  const logs = () => names.map((name) => readFileSync(join(folder, `${name}.log`), 'utf8').slice(-8_000));
  return { call, stop, logs };
}

export type Vault = Awaited<ReturnType<typeof startVault>>;
