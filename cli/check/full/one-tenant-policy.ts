import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { type ApiRequest, requestFor } from '../../../client/api/request.ts';
import { stageArnOf } from '../../../contracts/api/access/stage.ts';
import { ambiguousArns } from '../../../lib/policies/api-roles.ts';
import type { Api } from '../../deployment/api.ts';
import { clientOf } from '../../system/aws-access.ts';
import { CliError } from '../../system/errors.ts';
import type { AwsCredentials } from '../../system/world.ts';
import { ask } from '../aws/ask.ts';
import type { CheckStep, Run } from './run.ts';

/**
 * Uses the policy of docs/reference/api.md as the session policy of a role that may read both tenants of the run. Only
 * that policy can therefore tell the two apart.
 */
export const oneTenantPolicy: CheckStep = {
  id: 'policy',
  title: 'An IAM policy for one tenant',
  isIndependent: true,
  async run(run) {
    const { CheckRoleArn: role } = run.deployment.outputs;
    if (role === undefined) return 'left out: the stack has no output CheckRoleArn, because it uses tokens';
    const { first, restored } = run.tenants;
    const credentials = await sessionFor(run, role, first);
    const api = run.apiWith(credentials);
    const wrong: string[] = [];
    const readsOf = (tenantId: string) => [
      requestFor('getTenant', { tenantId }),
      requestFor('getTimeline', { tenantId }),
    ];
    for (const request of readsOf(first))
      if (!(await mayRead(api, request))) wrong.push(`refused ${request.path}`);
    for (const request of [...readsOf(restored), requestFor('listTenants')])
      if (await mayRead(api, request)) wrong.push(`allowed ${request.path}`);
    const escapes: string[] = [];
    for (const request of encodedReadsOf(first, restored))
      if (await mayRead(api, request, refusalsOfPath)) escapes.push(`allowed ${request.path}`);
    Object.assign(run.evidence, { policyErrors: [...wrong], pathErrors: escapes });
    wrong.push(...escapes);
    if (wrong.length > 0)
      throw new CliError(`With a policy for "${first}", API Gateway ${wrong.join(', ')}.`);
    return 'it grants that tenant, and neither the other one nor the list';
  },
};

/** Paths below the first tenant that name the other one once they are decoded. `fetch` cannot send a literal `..`. */
const encodedReadsOf = (own: string, other: string): ApiRequest[] =>
  ['%252e%252e/', '..%2f'].map((up) => ({ method: 'GET', path: `/v1/tenants/${own}/${up}${other}` }));

/** IAM, the function or API Gateway itself may be the first to refuse such a path. */
const refusalsOfPath = ['forbidden', 'invalid-request', 'not-found', 'unexpected-answer'];

async function sessionFor({ aws, deployment }: Run, role: string, tenantId: string): Promise<AwsCredentials> {
  const [, partition, , , account] = role.split(':');
  const { ApiId, ApiArn: api = `arn:${partition}:execute-api:${aws.region}:${account}:${ApiId}` } =
    deployment.outputs;
  const tenant = `${stageArnOf(api)}/*${requestFor('getTenant', { tenantId }).path}`;
  const statement = { Effect: 'Allow', Action: 'execute-api:Invoke', Resource: [tenant, `${tenant}/*`] };
  const command = new AssumeRoleCommand({
    RoleArn: role,
    RoleSessionName: tenantId,
    Policy: JSON.stringify({
      Version: '2012-10-17',
      Statement: [statement, { ...statement, Effect: 'Deny', Resource: ambiguousArns(api) }],
    }),
  });
  const { Credentials: issued } = await ask('sts:AssumeRole', () =>
    new STSClient(clientOf(aws)).send(command),
  );
  const {
    AccessKeyId: accessKeyId = '',
    SecretAccessKey: secretAccessKey = '',
    SessionToken: sessionToken = '',
  } = issued ?? {};
  return { accessKeyId, secretAccessKey, sessionToken };
}

const mayRead = (api: Api, request: ApiRequest, refusals = ['forbidden']): Promise<boolean> =>
  api.call(request).then(
    () => true,
    (error) =>
      error instanceof CliError && refusals.includes(error.code ?? '') ? false : Promise.reject(error),
  );
