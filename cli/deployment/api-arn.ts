import { isPrivateUrl, privateStage } from '../../contracts/api/access/stage.ts';
import type { Target } from './target.ts';

/** Undefined behind a custom domain. */
export function apiIdOf(url: string): string | undefined {
  return (/\/\/(\w+)\.execute-api\./.exec(url) ?? /\/_api\/(\w+)/.exec(url))?.[1];
}

/**
 * The ARN as `stageArnOf` takes it, in the caller's account. That is always right for the public API, which admits no
 * other account. Undefined behind a custom domain.
 */
export function apiArnOf({ url, region }: Target, callerArn: string | null | undefined): string | undefined {
  const id = apiIdOf(url);
  const stage = isPrivateUrl(url) ? `/${privateStage}` : '';
  const [, partition, , , account] = callerArn?.split(':') ?? [];
  return id && account ? `arn:${partition}:execute-api:${region}:${account}:${id}${stage}` : undefined;
}
