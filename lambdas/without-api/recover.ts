// What `nanny backup recover` needs to read a backup bucket without the control plane. It loads the AWS SDK.

export { S3BackupObjects } from '../adapters/s3-backup-objects.ts';
export { parseDescriptor } from '../adapters/s3-descriptors.ts';
export { S3Documents } from '../adapters/s3-documents.ts';
export type { BackupObjects } from '../engine/ports/buckets.ts';
export {
  caKeyKey,
  caKeysPrefix,
  descriptorsPrefix,
  isDeleted,
} from '../features/2-records/backup/descriptor.ts';
export { chooseBackup } from '../features/2-records/backup/plan/choose.ts';
export { authoritiesOf } from '../features/2-records/certificates/ca.ts';
export { readSourceCatalogue } from '../features/2-records/restore-source/steps/source.ts';
