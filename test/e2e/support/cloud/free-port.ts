import { createServer } from 'node:net';
import { slot } from './runtime.ts';

/** Suites that run at the same time choose from different ranges, so they cannot race for a port. */
const count = 25;
const lowest = 4800 + slot * count;

/** A port from 4800 to 4899. Each gives the local cloud a loopback network of its own. */
export const freePort = (): Promise<number> => freePortFrom(Math.floor(Math.random() * count));

/** The lowest free port. Templates contain the port's network, so only clouds on the same port can reuse them. */
export const cloudPort = (): Promise<number> => freePortFrom(0);

async function freePortFrom(first: number): Promise<number> {
  for (let offset = 0; offset < count; offset++) {
    const port = lowest + ((first + offset) % count);
    if (await canListen(port)) return port;
  }
  throw new Error(`No free port between ${lowest} and ${lowest + count - 1}.`);
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
