import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { ownHostsFile } from '../../local/services/servicediscovery/hosts-file.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { buildClient } from '../../test/e2e/clients/build.ts';
import { issueCredentials } from '../../test/e2e/support/cloud/clients.ts';
import type { TestCloud } from '../../test/e2e/support/cloud/cloud.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { manyEndpoints } from '../../test/e2e/support/load/many-endpoints.ts';
import { compare } from '../../test/e2e/support/load/read-back.ts';
import { ttlsOf } from './ttls.ts';

/** A line of test/e2e/clients/connected. */
export interface ClientEvent {
  readonly kind: 'write' | 'read' | 'watched' | 'failed' | 'lease-lost' | 'connected';
  readonly at: number;
  readonly number: number;
  readonly revision?: number;
  readonly clusterId?: string;
  readonly text?: string;
}

export interface ClientLog {
  readonly name: string;
  readonly prefix: string;
  readonly events: readonly ClientEvent[];
}

export interface Clients {
  readonly logs: readonly ClientLog[];
  /** Waits until each client has written, read and seen a write in its watch. */
  work(): Promise<void>;
  stop(): Promise<void>;
  /** The acknowledged writes that one of these endpoints lacks. */
  missingAt(endpoints: readonly string[]): Promise<ClientEvent[]>;
}

/**
 * Starts one client of the tenant's DNS name on each member.
 * @param withList also a client that balances over the members' addresses
 */
export async function startClients(cloud: TestCloud, tenantId: string, withList: boolean): Promise<Clients> {
  const [program, tenant, credentials, ttls] = await Promise.all([
    buildClient({ name: 'connected', takes: 'a minute' }, systemMachine(process.env)),
    cloud.tenant(tenantId),
    issueCredentials(cloud, tenantId, 'root', 86_400),
    ttlsOf(cloud, tenantId),
  ]);
  const folder = mkdtempSync(join(cloud.stateDir, 'client-'));
  const files = { ca: credentials.caBundle, cert: credentials.certificate, key: credentials.privateKey };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 });

  function start(name: string, flags: readonly string[]) {
    const prefix = `${basename(folder)}/${name}/`;
    const tls = Object.keys(files).map((file) => `--${file}=${join(folder, file)}`);
    const child = spawn(program, [...tls, `--prefix=${prefix}`, ...flags], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const events: ClientEvent[] = [];
    createInterface(child.stdout).on('line', (line) => events.push(JSON.parse(line)));
    return { name, prefix, events, child, ended: once(child, 'close') };
  }
  const byName = [
    `--endpoints=${tenant.dnsEndpoint}`,
    `--hosts=${join(cloud.stateDir, ownHostsFile)}`,
    `--ttl=${ttls.ttlMs}ms`,
    `--negative-ttl=${ttls.negativeTtlMs}ms`,
  ];
  const voters = tenant.members.filter(({ role }) => role === 'voting');
  const logs = voters.map(({ name, ip }) => start(name, [...byName, `--first=${ip}`]));
  if (withList) logs.push(start('list', [`--endpoints=${tenant.endpoints}`]));

  return {
    logs,
    async work() {
      const since = Date.now();
      const works = ({ events }: ClientLog) =>
        ['write', 'read', 'watched'].every(
          (kind) => (events.findLast((each) => each.kind === kind)?.at ?? 0) > since,
        );
      // gRPC waits up to two minutes between attempts to connect.
      await until('every client to work', () => logs.every(works), { deadlineMs: 180_000 });
    },
    async stop() {
      for (const { child } of logs) child.stdin.end();
      await Promise.all(logs.map(({ ended }) => ended));
    },
    async missingAt(endpoints) {
      const etcd = manyEndpoints(credentials);
      const missing = logs.map(async ({ prefix, events }) => {
        const writes = events.filter(({ kind }) => kind === 'write');
        const acknowledged = new Map(writes.map(({ number, revision }) => [number, revision!]));
        const lost = new Set(
          (await compare(etcd, endpoints, prefix, { acknowledged, next: events.length })).lost,
        );
        return writes.filter(({ number }) => lost.has(number));
      });
      return (await Promise.all(missing).finally(() => etcd.close())).flat();
    },
  };
}
