import { withDocsCommand } from '../../contracts/api/docs.ts';
import { releaseHeader } from '../../contracts/api/release-header.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { previousRelease, release } from '../../contracts/release.ts';
import type { ApiRequest } from './request.ts';

/** An API that states no release is of 0.8 or earlier, and refuses a request for a plan as unknown or invalid. */
const lacksPlans = (
  { path }: ApiRequest,
  { status, headers }: Pick<Response, 'status' | 'headers'>,
): boolean =>
  !headers.has(releaseHeader) &&
  headers.get('content-type') === 'application/problem+json' &&
  /\/(plan|dry-run)$/.test(path) &&
  [400, 404].includes(status);

/**
 * Why the clients cannot use a response, or undefined if they can. Other responses that state no release pass, because they
 * may be from API Gateway.
 */
export function whyTooOld(
  baseUrl: string,
  request: ApiRequest,
  response: Pick<Response, 'ok' | 'status' | 'headers'>,
): string | undefined {
  if (lacksPlans(request, response)) {
    return withDocsCommand(
      `The deployment at ${baseUrl} cannot plan changes, so nothing was changed. Upgrade it to release ${release}, or use the package of its release. See docs/guides/upgrade.md.`,
    );
  }
  const stated = response.headers.get(releaseHeader) ?? '';
  if (!/^\d+\.\d+$/.test(stated) || compareVersions(stated, previousRelease) >= 0) return undefined;
  return withDocsCommand(
    `The deployment at ${baseUrl} runs release ${stated}, which is too old for this client of release ${release}.` +
      `${response.ok && request.method !== 'GET' ? ' It has accepted the request.' : ''} Use the package of its release, or upgrade it to ${previousRelease}. See docs/guides/upgrade.md.`,
  );
}
