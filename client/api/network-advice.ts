import { isPrivateUrl, privateStage } from '../../contracts/api/access/stage.ts';

// Explains failures that come from the network of the caller, which API Gateway's own messages do not.

/**
 * A VPC endpoint of `execute-api` with private DNS takes over the names of all APIs, and refuses the public ones (AWS
 * re:Post, "api-gateway-vpc-connections"). It answers as a REST API does: with `ForbiddenException`
 * ("api-gateway-troubleshoot-403-forbidden"), and without the `apigw-requestid` of an HTTP API.
 */
const isRefusedByEndpoint = (baseUrl: string, headers: Headers): boolean =>
  baseUrl.includes('.execute-api.') &&
  !isPrivateUrl(baseUrl) &&
  (headers.get('x-amzn-errortype') ?? '').startsWith('ForbiddenException') &&
  !headers.has('apigw-requestid');

/** The likely cause of a 403 that has not come from IAM. */
export function endpointAdvice(baseUrl: string, headers: Headers): string | undefined {
  if (!isRefusedByEndpoint(baseUrl, headers)) return undefined;
  return (
    'The likely cause is a VPC endpoint for execute-api with private DNS in your network, which refuses every public ' +
    'API. Call from another network, or deploy with the setting privateApi (nanny docs guides/private-api). If the ' +
    `deployment has that setting already, use its output ApiUrl, which ends in /${privateStage}.`
  );
}

export const privateApiRefusals =
  "A private API also refuses tokens, and every VPC endpoint or other account that the deployment's setting " +
  'privateApi does not list.';

/** Text to append to the message of a 403 of API Gateway. It is empty, or begins with a space. */
export function forbiddenAdvice(baseUrl: string, headers: Headers): string {
  const advice = isPrivateUrl(baseUrl) ? privateApiRefusals : endpointAdvice(baseUrl, headers);
  return advice === undefined ? '' : ` ${advice}`;
}

/** The name does not resolve outside a VPC with an endpoint, and the endpoint's security group drops packets. */
const unreachableCodes = ['ENOTFOUND', 'EAI_AGAIN', 'ETIMEDOUT', 'UND_ERR_CONNECT_TIMEOUT'];

/**
 * Text to append to the message of a request without a response. It is empty, or begins with a space.
 * @param error of `fetch`
 */
export function unreachableAdvice(baseUrl: string, error: unknown): string {
  const code = (error as { cause?: { code?: string } }).cause?.code ?? '';
  if (!isPrivateUrl(baseUrl) || !unreachableCodes.includes(code)) return '';
  return (
    ' This is a private API. Its name resolves only in a network with a VPC endpoint for execute-api, whose security ' +
    'group must admit you on port 443 (nanny docs guides/private-api).'
  );
}
