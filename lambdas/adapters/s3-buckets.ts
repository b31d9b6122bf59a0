import { S3Client } from '@aws-sdk/client-s3';
import type { SourceBucket } from '../engine/ports/buckets.ts';
import { clientDefaults } from './aws-errors.ts';
import { S3BackupObjects } from './s3-backup-objects.ts';
import { S3Descriptors } from './s3-descriptors.ts';
import { S3Documents } from './s3-documents.ts';

/** Opens backup buckets of this Region. All of them share one client and its connections. */
export function s3Buckets(client = new S3Client(clientDefaults)) {
  return (bucket: string) =>
    ({
      objects: new S3BackupObjects({ bucket, client }),
      descriptors: new S3Descriptors({ bucket, client }),
      documents: new S3Documents({ bucket, client }),
    }) satisfies SourceBucket;
}
