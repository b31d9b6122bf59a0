import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { connect, type TLSSocket } from 'node:tls';
import { ports } from '../../../../contracts/etcd/addresses.ts';
import { systemMachine } from '../../../../node-image/binaries/machine.ts';
import { buildClient } from '../../clients/build.ts';
import { issueCredentials } from '../cloud/clients.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { recordsOf } from '../cloud/record.ts';

export const buildValidator = () =>
  buildClient({ name: 'validator', takes: 'three minutes' }, systemMachine(process.env));

/** Starts etcd's robustness traffic. Its clients have no TLS, so each connects through a relay that prefers one member. */
export async function startValidator(cloud: TestCloud, tenantId: string) {
  let credentials = await issueCredentials(cloud, tenantId);
  const records = recordsOf(cloud);

  async function dial(host: string): Promise<TLSSocket | undefined> {
    const { caBundle: ca, certificate: cert, privateKey: key } = credentials;
    const member = connect({ host, port: ports.client, ca, cert, key, ALPNProtocols: ['h2'] }).setNoDelay();
    member.on('error', () => {});
    return once(member, 'secureConnect', { signal: AbortSignal.timeout(2_000) }).then(
      () => member,
      () => void member.destroy(),
    );
  }

  async function relay(client: Socket, preferred: number): Promise<void> {
    client.on('error', () => {});
    const voters = Object.values((await records.read(tenantId)).members).filter((m) => m.state === 'voting');
    for (const n of voters.keys()) {
      const member = await dial(voters[(preferred + n) % voters.length]!.ip);
      if (member === undefined) continue;
      client.on('close', () => member.destroy()).pipe(member);
      member.on('close', () => client.end()).pipe(client);
      return;
    }
    client.destroy();
  }

  const relays = [0, 1, 2].map((n) =>
    createServer({ noDelay: true }, (client) => relay(client, n).catch(() => client.destroy())),
  );
  for (const server of relays) await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoints = relays.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const child = spawn(await buildValidator(), endpoints, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const { done, value } = await lines.next();
    if (done) throw new Error('The validator has ended without a verdict.');
    return value;
  };
  await nextLine();

  return {
    /** Call this after a new CA has been added. */
    async renew(): Promise<void> {
      credentials = await issueCredentials(cloud, tenantId);
    },
    async verdict() {
      child.stdin.end();
      return JSON.parse(await nextLine());
    },
    dispose(): void {
      child.kill();
      for (const server of relays) server.close();
    },
  };
}
