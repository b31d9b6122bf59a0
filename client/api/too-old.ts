import { withDocsCommand } from '../../contracts/api/docs.ts';
import { previousRelease, release } from '../../contracts/release.ts';
import type { ApiRequest } from './request.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The first tenant document in a response. */
function tenantIn(body: unknown): Fields | undefined {
  const { tenant, items } = (body ?? {}) as { tenant?: Fields; items?: readonly Fields[] };
  return (
    [body as Fields | null, tenant, items?.[0]].find((each) => each?.members && each.generation) ?? undefined
  );
}

/**
 * Why the clients cannot use a response, or undefined if they can. The API does not state its release, but the tenant
 * documents up to 0.5 lack fields that the clients rely on, the newest of which is `deprecation`.
 */
export function whyTooOld(baseUrl: string, { method }: ApiRequest, body: unknown): string | undefined {
  const tenant = tenantIn(body);
  if (tenant === undefined || 'deprecation' in tenant) return undefined;
  return withDocsCommand(
    `The deployment at ${baseUrl} runs release 0.5 or earlier, which is too old for this client of release ${release}.` +
      `${method === 'GET' ? '' : ' It has accepted the request.'} Use the package of its release, or upgrade it to ${previousRelease}. See docs/guides/upgrade.md.`,
  );
}
