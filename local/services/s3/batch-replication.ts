import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { CloudContext, ResourceProvider } from '../../aws/service.ts';
import type { Bucket } from './bucket.ts';

/**
 * The custom resource that calls CreateJob of S3 Batch Replication. The local cloud has no S3 Control API, so it runs the
 * job itself: once for each change of the resource, and for the current version of each object.
 */
export function batchReplicationProvider(
  buckets: ReadonlyMap<string, Bucket>,
  context: CloudContext,
): ResourceProvider & { run(): void } {
  const lastJobFile = path.join(context.stateDir, 'batch-replication.json');
  let call: string | undefined;
  return {
    types: ['Custom::BatchReplication'],
    async provision({ properties }) {
      call = properties.Create;
      return { ref: 'batch-replication' };
    },
    /** Call this once all resources are provisioned. @throws AwsError if the job's role lacks a permission */
    run() {
      const last = existsSync(lastJobFile) ? readFileSync(lastJobFile, 'utf8') : '';
      if (last === (call ?? '')) return;
      if (call !== undefined) replicateExisting(JSON.parse(call).parameters, buckets, context);
      writeFileSync(lastJobFile, call ?? '', { mode: 0o600 });
    },
  };
}

interface Job {
  readonly RoleArn: string;
  readonly ManifestGenerator: { readonly S3JobManifestGenerator: { readonly SourceBucket: string } };
}

/** The permissions are those of the S3 user guide, "Configuring an IAM role for S3 Batch Replication". */
function replicateExisting(
  { RoleArn, ManifestGenerator }: Job,
  buckets: ReadonlyMap<string, Bucket>,
  context: CloudContext,
): void {
  const arn = ManifestGenerator.S3JobManifestGenerator.SourceBucket;
  const bucket = buckets.get(arn.split(':').at(-1)!);
  if (bucket?.settings.replication === undefined) throw new Error(`${arn} has no replication configuration`);
  context.assumeRole(RoleArn, 'batch-replication', 'batchoperations.s3.amazonaws.com');
  for (const action of ['s3:GetReplicationConfiguration', 's3:PutInventoryConfiguration'])
    context.authorize(RoleArn, { action, resource: arn });
  for (const object of bucket.objects.values()) {
    context.authorize(RoleArn, { action: 's3:InitiateReplication', resource: `${arn}/${object.key}` });
    bucket.onPublished(object);
  }
}
