import { setTimeout as sleep } from 'node:timers/promises';
import type { CloudContext } from '../../aws/service.ts';
import type { Bucket, ReplicationRule } from './bucket.ts';
import type { StoredObject } from './stored-object.ts';

export interface ReplicationOptions {
  /** Finds a destination in another local cloud. */
  readonly findBucket?: (name: string) => Bucket | undefined;
  /** How long an object takes; Infinity: it never arrives. S3 promises no order. @default a random time of up to 2 s */
  readonly delayMs?: (key: string) => number;
}

/** @throws Error for a configuration that S3 refuses, or that the local cloud does not model */
// biome-ignore lint/suspicious/noExplicitAny: a property of a CloudFormation template
export function readReplication(configuration: any, isVersioned: boolean): ReplicationRule {
  if (!isVersioned)
    throw new Error('Versioning must be enabled on the bucket to apply a replication configuration');
  const [rule, ...more] = configuration.Rules;
  if (more.length > 0 || rule.Filter?.Prefix !== '' || rule.DeleteMarkerReplication?.Status !== 'Disabled') {
    throw new Error('the local cloud has one replication rule for all objects, without delete markers');
  }
  const includesKms = rule.SourceSelectionCriteria?.SseKmsEncryptedObjects?.Status === 'Enabled';
  if (includesKms && rule.Destination.EncryptionConfiguration?.ReplicaKmsKeyID === undefined) {
    throw new Error('ReplicaKmsKeyID must be specified if SseKmsEncryptedObjects tag is present');
  }
  return { roleArn: configuration.Role, destination: rule.Destination.Bucket.split(':').at(-1), includesKms };
}

/**
 * Copies a new object to the destination of its bucket's rule, with the permissions of the rule's role. An object waits
 * until the destination exists. Objects that are on their way when the cloud stops are not replicated.
 */
export async function replicate(
  source: Bucket,
  object: StoredObject,
  deps: Required<ReplicationOptions> & { readonly context: CloudContext; readonly signal: AbortSignal },
): Promise<void> {
  const { context, signal } = deps;
  const { replication: rule, kmsKeyArn, name } = source.settings;
  if (rule === undefined || (kmsKeyArn !== undefined && !rule.includesKms)) return;
  const delayMs = deps.delayMs(object.key);
  if (!Number.isFinite(delayMs)) return;
  await sleep(delayMs, undefined, { signal });
  while (deps.findBucket(rule.destination) === undefined) await sleep(500, undefined, { signal });
  const destination = deps.findBucket(rule.destination)!;

  context.assumeRole(rule.roleArn, 'replication', 's3.amazonaws.com');
  const use = (bucket: string, action: string, keyAction: string, keyArn: string | undefined): void => {
    const arn = `arn:aws:s3:::${bucket}`;
    context.authorize(rule.roleArn, { action, resource: `${arn}/${object.key}` });
    if (keyArn === undefined) return;
    context.authorize(rule.roleArn, {
      action: keyAction,
      resource: keyArn,
      context: { 'kms:EncryptionContext:aws:s3:arn': arn },
    });
  };
  use(name, 's3:GetObjectVersionForReplication', 'kms:Decrypt', kmsKeyArn);
  // S3 user guide, "S3 Bucket Keys and replication".
  for (const keyAction of ['kms:Encrypt', 'kms:Decrypt'])
    use(rule.destination, 's3:ReplicateObject', keyAction, destination.settings.kmsKeyArn);
  await destination.receiveReplica(object, source.read(object, 0, object.size - 1));
}
