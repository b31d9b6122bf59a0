import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../examples/clients/etcd.mjs';
import { createPki } from '../lambdas/adapters/pki/x509-pki.ts';
import { createLeafKeys } from '../node-image/src/pki/csr.ts';

/** Writes a client's files. @returns the server's certificate and key */
async function issueInto(folder: string) {
  const pki = createPki({ clock: { now: () => new Date() } });
  const ca = await pki.createAuthority('acme');
  const { keys, csrs } = createLeafKeys('maaaaaaa1');
  const identity = { tenantId: 'acme', memberName: 'maaaaaaa1', ip: '127.0.0.1', dnsName: 'localhost' };
  const issued = await pki.signMemberLeaves(ca, identity, csrs, ca.certificate);
  const files = { 'ca.pem': ca.certificate, 'client.pem': issued.client, 'client-key.pem': keys.client };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return { cert: issued.server, key: keys.server };
}

function answerEmpty(stream: ServerHttp2Stream): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(Buffer.alloc(5));
}

test("a client of the Node recipe keeps its other connections when a watch's connection is lost", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-recipe-'));
  const connectionsOfReads = new Set<unknown>();
  const server = createSecureServer(await issueInto(folder)).on('stream', (stream, headers) => {
    stream.on('error', () => {});
    if (headers[':path']!.endsWith('/Watch')) return stream.session!.destroy();
    connectionsOfReads.add(stream.session);
    answerEmpty(stream);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect(`https://localhost:${(server.address() as AddressInfo).port}`, folder);
  onTestFinished(() => {
    client.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  const read = () =>
    client
      .get('key')
      .options({ deadline: Date.now() + 30_000 })
      .exec();

  await read();
  await once(await client.watchClient.watch(), 'error');
  await read();
  expect(connectionsOfReads.size).toBe(1);
});
