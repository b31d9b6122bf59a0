import { createServer, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The ways in which an answer gets lost after the server has done its work. */
export const losses = {
  reset: (response: ServerResponse) => void response.destroy(),
  cutShort(response: ServerResponse) {
    response.writeHead(200, { 'content-length': '100' }).write('{"ten', () => response.destroy());
  },
  gatewayTimeout: (response: ServerResponse) =>
    void response.writeHead(504).end('{"message":"Gateway Timeout"}'),
};

export type Loss = (typeof losses)[keyof typeof losses];

/**
 * Forwards requests to a server on loopback, and loses answers of the API.
 * @param lossOf gets the method, URL and Idempotency-Key of a request, and returns undefined to let its answer through
 */
export async function startLossyProxy(target: string, lossOf: (request: string) => Loss | undefined) {
  const { hostname, port } = new URL(target);
  const server = createServer((incoming, response) => {
    const { method, url: path = '/', headers } = incoming;
    const forwarded = request({ hostname, port, method, path, headers }, (answer) => {
      const loss = path.includes('/v1/') && lossOf(`${method} ${path} ${headers['idempotency-key'] ?? ''}`);
      if (loss) answer.resume().on('end', () => loss(response));
      else answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
    });
    incoming.pipe(forwarded).on('error', () => response.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, hostname, resolve));
  return {
    url: `http://${hostname}:${(server.address() as AddressInfo).port}`,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
