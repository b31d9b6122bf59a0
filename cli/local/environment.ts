import { parse, resolve } from 'node:path';
import { GetFederationTokenCommand, STSClient, STSServiceException } from '@aws-sdk/client-sts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { apiIdOf } from '../deployment/api-arn.ts';
import { type CloudFile, readCloudFile } from '../deployment/target.ts';
import { requestHandler } from '../system/aws-access.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { readInput } from '../system/read-input.ts';
import { decodeText } from '../system/text-file.ts';
import type { AwsCredentials, World } from '../system/world.ts';

/** Environment variables. Those that are null must be unset. */
export type Variables = Readonly<Record<string, string | null>>;

/**
 * The variables that point this CLI, the AWS CLI and the AWS SDKs at a local cloud.
 * @param policyFile limits the credentials, which are otherwise the administrator's
 */
export async function environmentOf(world: World, stateDir: string, policyFile?: string): Promise<Variables> {
  const cloud = await readCloudFile(stateDir);
  if (cloud === undefined)
    throw new CliError(`The credentials in ${stateDir}/cloud.json cannot be read.`, {
      code: 'no-credentials',
    });
  const region = cloud.region ?? 'us-east-1';
  const key =
    policyFile === undefined ? cloud : await limitedKey(cloud, region, resolve(world.cwd, policyFile));
  return {
    NANNY_URL: cloud.apiUrl ?? cloud.url,
    AWS_ENDPOINT_URL: cloud.url,
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    AWS_ACCESS_KEY_ID: key.accessKeyId,
    AWS_SECRET_ACCESS_KEY: key.secretAccessKey,
    AWS_SESSION_TOKEN: key.sessionToken ?? null,
    AWS_PROFILE: null,
  };
}

/** Temporary credentials of a federated user that is named after the file. */
async function limitedKey(cloud: CloudFile, region: string, file: string): Promise<AwsCredentials> {
  const Policy = shortened(await readPolicy(file), cloud, region);
  const Name = parse(file)
    .name.replaceAll(/[^\w=,.@-]/g, '-')
    .slice(0, 32)
    .padEnd(2, '-');
  const { url: endpoint, accessKeyId, secretAccessKey } = cloud;
  const sts = new STSClient({
    endpoint,
    region,
    credentials: { accessKeyId, secretAccessKey },
    requestHandler,
  });
  try {
    const {
      AccessKeyId = '',
      SecretAccessKey = '',
      SessionToken = '',
    } = (await sts.send(new GetFederationTokenCommand({ Name, Policy }))).Credentials ?? {};
    return { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey, sessionToken: SessionToken };
  } catch (error) {
    if (!(error instanceof STSServiceException)) throw error;
    throw new UsageError(`The local cloud refuses the policy in ${file}: ${error.message}`);
  } finally {
    sts.destroy();
  }
}

/** STS API reference, GetFederationToken. */
const longestPolicy = 2_048;

/** Most of a role's policy is the repeated ARN of this cloud's API, which a wildcard can replace. @throws UsageError */
function shortened(policy: string, { apiUrl = '' }: CloudFile, region: string): string {
  if (policy.length <= longestPolicy) return policy;
  const ownApi = new RegExp(`arn:aws:execute-api:${region}:\\d{12}:${apiIdOf(apiUrl)}/[$\\w]+/`, 'g');
  const short = policy.replaceAll(ownApi, 'arn:*:*:*:*:*/');
  if (short.length <= longestPolicy) return short;
  throw new UsageError(
    `Temporary credentials take a policy of at most ${longestPolicy} characters. Try it with one tenant, or a prefix such as "team-*".`,
  );
}

/** Takes a policy document, or only its statements, with or without the placeholders of the manual. */
async function readPolicy(file: string): Promise<string> {
  let given: unknown;
  try {
    given = JSON.parse(
      decodeText(await readInput(file, 'json')).replaceAll(/<(region|account|api id)>/g, '*'),
    );
  } catch (error) {
    throw new UsageError(`${file} cannot be read as JSON: ${messageOf(error)}`);
  }
  if (typeof given !== 'object' || given === null)
    throw new UsageError(`${file} is neither an IAM policy nor a statement of one.`);
  return JSON.stringify('Statement' in given ? given : { Version: '2012-10-17', Statement: given });
}
