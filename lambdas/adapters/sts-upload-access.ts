import type { StorageAnswer } from '../../contracts/wire/work.ts';
import type { UploadAccess } from '../engine/ports/buckets.ts';
import { BucketRole } from './assume-role.ts';

/**
 * Sessions of the role UploadAccess. Their session policy allows one object key only.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | lend | sts:AssumeRole | the role UploadAccess |
 */
export class StsUploadAccess extends BucketRole implements UploadAccess {
  async lend({ bucket, key, borrower }: Parameters<UploadAccess['lend']>[0]): Promise<StorageAnswer> {
    const bucketArn = this.bucketArn(bucket);
    return this.session(borrower, [
      {
        Effect: 'Allow',
        // If the response to an upload is lost, reading the object shows whether it arrived.
        Action: ['s3:PutObject', 's3:AbortMultipartUpload', 's3:GetObject'],
        Resource: [`${bucketArn}/${key}`],
      },
      {
        Effect: 'Allow',
        Action: ['kms:Decrypt', 'kms:GenerateDataKey'],
        Resource: [this.keyArn],
        Condition: { StringEquals: { 'kms:EncryptionContext:aws:s3:arn': bucketArn } },
      },
    ]);
  }
}
