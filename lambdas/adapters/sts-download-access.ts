import { STSClient } from '@aws-sdk/client-sts';
import type { DownloadAccess } from '../core/ports.ts';
import type { StorageAnswer } from '../core/wire/work.ts';
import { assume } from './assume-role.ts';
import { clientDefaults } from './aws-errors.ts';

/**
 * Sessions of the role DownloadAccess. Their session policy allows reading one full snapshot and one prefix of deltas.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | lend | sts:AssumeRole | the role DownloadAccess |
 */
export class StsDownloadAccess implements DownloadAccess {
  readonly #client: STSClient;
  readonly #roleArn: string;
  readonly #keyArn: string;

  /** @param options.keyArn KMS key that encrypts the bucket */
  constructor(options: { roleArn: string; keyArn: string; client?: STSClient }) {
    this.#client = options.client ?? new STSClient(clientDefaults);
    this.#roleArn = options.roleArn;
    this.#keyArn = options.keyArn;
  }

  async lend({
    bucket,
    key,
    deltas,
    borrower,
  }: Parameters<DownloadAccess['lend']>[0]): Promise<StorageAnswer> {
    const bucketArn = `arn:${this.#roleArn.split(':')[1]}:s3:::${bucket}`;
    // A session policy has at most 2,048 characters, so it names the prefix of the deltas and not each one.
    const readable = deltas === undefined ? [key] : [key, `${deltas}*`];
    return assume(this.#client, {
      role: this.#roleArn,
      session: borrower,
      policy: {
        Version: '2012-10-17',
        Statement: [
          {
            Effect: 'Allow',
            Action: ['s3:GetObject'],
            Resource: readable.map((name) => `${bucketArn}/${name}`),
          },
          {
            Effect: 'Allow',
            Action: ['s3:ListBucket'],
            Resource: [bucketArn],
            Condition: { StringLike: { 's3:prefix': readable } },
          },
          {
            Effect: 'Allow',
            Action: ['kms:Decrypt'],
            Resource: [this.#keyArn],
            Condition: { StringEquals: { 'kms:EncryptionContext:aws:s3:arn': bucketArn } },
          },
        ],
      },
    });
  }
}
