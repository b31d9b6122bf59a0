import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { createApp } from '../../lambdas/functions/api/app.ts';
import { signed } from '../lambdas/api/world.ts';

/** Serves the real API on loopback. A test can delay or lose the answers to writes, after the API has done their work. */
export async function serveApp(app: ReturnType<typeof createApp>) {
  const answers = { areLost: false, heldUntil: Promise.resolve() };
  const writes: string[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url = '' } = request;
    const [headers, body] = [request.headers as Record<string, string>, (await text(request)) || null];
    const answer = await app.request(url, { method, headers, body }, signed());
    if (method !== 'GET' && !url.includes('/plan')) {
      writes.push(`${method} ${url}`);
      await answers.heldUntil;
      if (answers.areLost) return void response.destroy();
    }
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.text());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    answers,
    writes,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** @returns the function that lets the answers through */
    holdAnswers(): () => void {
      const { promise, resolve } = Promise.withResolvers<void>();
      answers.heldUntil = promise;
      return resolve;
    },
    close: () => void server.close().closeAllConnections(),
  };
}
