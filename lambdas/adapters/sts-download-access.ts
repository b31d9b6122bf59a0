import type { StorageAnswer } from '../../contracts/wire/work.ts';
import type { DownloadAccess } from '../engine/ports/buckets.ts';
import { BucketRole } from './assume-role.ts';

/**
 * Sessions of the role DownloadAccess. Their session policy allows reading one full snapshot and one prefix of deltas.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | lend | sts:AssumeRole | the role DownloadAccess |
 */
export class StsDownloadAccess extends BucketRole implements DownloadAccess {
  async lend({
    bucket,
    key,
    deltas,
    borrower,
  }: Parameters<DownloadAccess['lend']>[0]): Promise<StorageAnswer> {
    const bucketArn = this.bucketArn(bucket);
    // A session policy has at most 2,048 characters, so it names the prefix of the deltas and not each one.
    const readable = deltas === undefined ? [key] : [key, `${deltas}*`];
    return this.session(borrower, [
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
        Resource: [this.keyArn],
        Condition: { StringEquals: { 'kms:EncryptionContext:aws:s3:arn': bucketArn } },
      },
    ]);
  }
}
