import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import type { StorageAnswer } from '../../contracts/wire/work.ts';
import { callAws, clientDefaults } from './aws-errors.ts';

/**
 * A session of a role that may do what both the role and this policy allow. It lasts an hour, which is the default and
 * the most that STS grants to a caller that is itself an assumed role (API reference, AssumeRole).
 */
export async function assume(
  client: STSClient,
  { role, session, policy }: { role: string; session: string; policy: object },
): Promise<StorageAnswer> {
  const command = new AssumeRoleCommand({
    RoleArn: role,
    // STS takes at most 64 characters.
    RoleSessionName: session.slice(0, 64),
    Policy: JSON.stringify(policy),
  });
  const { Credentials: credentials } = await callAws('sts:AssumeRole', () => client.send(command));
  if (
    !credentials?.AccessKeyId ||
    !credentials.SecretAccessKey ||
    !credentials.SessionToken ||
    !credentials.Expiration
  ) {
    throw new ControlPlaneError('aws-refused', 'sts:AssumeRole answered without credentials.');
  }
  return {
    accessKeyId: credentials.AccessKeyId,
    secretAccessKey: credentials.SecretAccessKey,
    sessionToken: credentials.SessionToken,
    expiration: credentials.Expiration.toISOString(),
  };
}

/** A role with access to backup buckets, whose sessions are restricted to single objects or prefixes. */
export abstract class BucketRole {
  readonly #client: STSClient;
  readonly #roleArn: string;
  protected readonly keyArn: string;

  /** @param options.keyArn KMS key that encrypts the bucket */
  constructor(options: { roleArn: string; keyArn: string; client?: STSClient }) {
    this.#client = options.client ?? new STSClient(clientDefaults);
    this.#roleArn = options.roleArn;
    this.keyArn = options.keyArn;
  }

  protected bucketArn(bucket: string): string {
    return `arn:${this.#roleArn.split(':')[1]}:s3:::${bucket}`;
  }

  protected session(name: string, statements: readonly object[]): Promise<StorageAnswer> {
    const policy = { Version: '2012-10-17', Statement: statements };
    return assume(this.#client, { role: this.#roleArn, session: name, policy });
  }
}
