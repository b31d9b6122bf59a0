import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { isPeerPortOpen } from '../../../../node-image/src/etcd/peer-port.ts';

// Voters probe at different moments. If a port counted as blocked until etcd opened it, one voter could report it
// blocked and the next one open, which is how a cut link looks.
test('a peer port never counts as blocked while etcd is starting', async () => {
  const etcd = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  await once(etcd, 'listening');
  const url = `https://127.0.0.1:${etcd.address().port}`;
  expect(await isPeerPortOpen(url, 10_000)).toBe(true);

  await once(etcd.close(), 'close');
  expect(await isPeerPortOpen(url, 10_000)).toBeUndefined();
});
