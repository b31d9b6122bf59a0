import type { Exchange } from './api/client.ts';

const hasCode = (error: unknown, codes: readonly string[]): boolean =>
  codes.includes((error as { code?: string }).code ?? '');
const denials = ['forbidden', 'not-allowed'];

/** An operator may change the spec only through a narrower route. */
export const inAnyRole =
  (exchange: Exchange): Exchange =>
  async (request) => {
    try {
      return await exchange(request);
    } catch (error) {
      const changesSpec = request.method === 'PATCH' && /^\/v1\/tenants\/[^/]+$/.test(request.path);
      if (!changesSpec || !hasCode(error, denials)) throw error;
      return exchange({ ...request, path: `${request.path}/settings` }).catch((second: unknown) => {
        throw hasCode(second, denials) ? error : second;
      });
    }
  };
