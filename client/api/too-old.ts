import { withDocsCommand } from '../../contracts/api/docs.ts';
import { releaseHeader } from '../../contracts/api/release-header.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { previousRelease, release } from '../../contracts/release.ts';
import type { ApiRequest } from './request.ts';

/**
 * Why the clients cannot use a response, or undefined if they can. A response that states no release passes, because it may
 * be from API Gateway or from release 0.8.
 */
export function whyTooOld(
  baseUrl: string,
  { method }: ApiRequest,
  { ok, headers }: Pick<Response, 'ok' | 'headers'>,
): string | undefined {
  const stated = headers.get(releaseHeader) ?? '';
  if (!/^\d+\.\d+$/.test(stated) || compareVersions(stated, previousRelease) >= 0) return undefined;
  return withDocsCommand(
    `The deployment at ${baseUrl} runs release ${stated}, which is too old for this client of release ${release}.` +
      `${ok && method !== 'GET' ? ' It has accepted the request.' : ''} Use the package of its release, or upgrade it to ${previousRelease}. See docs/guides/upgrade.md.`,
  );
}
