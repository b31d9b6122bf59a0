// Reads a backup bucket without a control plane. It loads the AWS SDK, so import it only where that is needed.

export { S3BackupObjects } from '../adapters/s3-backup-objects.ts';
export { parseDescriptor } from '../adapters/s3-descriptors.ts';
export { S3Documents } from '../adapters/s3-documents.ts';
export {
  caKeyKey,
  caKeysPrefix,
  descriptorsPrefix,
  isDeleted,
} from '../features/2-records/backup/descriptor.ts';
export { readSourceCatalogue } from '../features/2-records/restore-source/steps/source.ts';
