/**
 * The stage of the private API. A REST API cannot have the stage `$default` of the public API, so this name ends its
 * base URL and is part of its IAM resources.
 */
export const privateStage = 'private';

export const stageOf = (isPrivate: boolean): string => (isPrivate ? privateStage : '$default');

export const isPrivateUrl = (baseUrl: string): boolean =>
  baseUrl.replace(/\/+$/, '').endsWith(`/${privateStage}`);

/**
 * The beginning of the IAM resource of every route.
 * @param apiArn `arn:aws:execute-api:<region>:<account>:<api id>`, followed by `/private` for a private API
 */
export const stageArnOf = (apiArn: string): string =>
  apiArn.includes('/') ? apiArn : `${apiArn}/${stageOf(false)}`;
