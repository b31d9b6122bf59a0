import { createReadStream, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { writeAtomically } from '../../../contracts/lib/atomic-write.ts';
import type { CloudContext } from '../../aws/service.ts';
import type { Bucket, ReplicationRule } from './bucket.ts';
import type { StoredObject } from './stored-object.ts';

/*
 * The source leaves a note for each new object in `<state>/replication/<destination bucket>`, and the cloud that has
 * that bucket collects the object from there. So an object waits until its destination exists, survives a restart of
 * either cloud, and is lost only with the source's state.
 */

export interface ReplicationOptions {
  /** How long an object takes; Infinity: it never arrives. S3 promises no order. @default a random time of up to 2 s */
  readonly delayMs?: (key: string) => number;
}

interface Note {
  readonly object: StoredObject;
  /** The files with its content, relative to the source's state folder. */
  readonly files: readonly string[];
}

const queueOf = (stateDir: string, destination: string): string =>
  path.join(stateDir, 'replication', destination);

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
  const replicaKey: string | undefined = rule.Destination.EncryptionConfiguration?.ReplicaKmsKeyID;
  if (includesKms && replicaKey === undefined) {
    throw new Error('ReplicaKmsKeyID must be specified if SseKmsEncryptedObjects tag is present');
  }
  return {
    roleArn: configuration.Role,
    destination: rule.Destination.Bucket.split(':').at(-1),
    // IAM sees the key behind an alias. That key is in another cloud, so only its Region and account are known here.
    ...(includesKms && { replicaKeyArn: replicaKey?.replace(/:alias\/.*/, ':key/replica') }),
  };
}

/**
 * Queues a new object for the destination of its bucket's rule.
 * @throws AwsError if the rule's role lacks a permission
 */
export function queueReplica(
  source: Bucket,
  object: StoredObject,
  context: CloudContext,
  { delayMs = () => Math.random() * 2_000 }: ReplicationOptions,
): void {
  const { replication: rule, kmsKeyArn, name } = source.settings;
  if (rule === undefined || (kmsKeyArn !== undefined && rule.replicaKeyArn === undefined)) return;
  const dueAt = Math.round(Date.now() + delayMs(object.key));
  if (!Number.isFinite(dueAt)) return;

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
    use(rule.destination, 's3:ReplicateObject', keyAction, rule.replicaKeyArn);

  const queue = queueOf(context.stateDir, rule.destination);
  const files = source.filesOf(object).map((file) => path.relative(context.stateDir, file));
  const file = path.join(queue, `${dueAt}-${object.id}`);
  mkdirSync(queue, { recursive: true, mode: 0o700 });
  writeAtomically(`${file}.json`, JSON.stringify({ object, files } satisfies Note));
}

/** Copies the objects that are due from the queue of a state folder into their destination. */
export async function collectReplicas(
  sourceDir: string,
  destination: Bucket,
  { log, signal }: { readonly log: CloudContext['log']; readonly signal: AbortSignal },
): Promise<void> {
  const queue = queueOf(sourceDir, destination.settings.name);
  if (!existsSync(queue)) return;
  const due = readdirSync(queue).filter(
    (name) => name.endsWith('.json') && Number.parseInt(name, 10) <= Date.now(),
  );
  for (const name of due.sort()) {
    if (signal.aborted) return;
    const file = path.join(queue, name);
    try {
      const { object, files } = JSON.parse(readFileSync(file, 'utf8')) as Note;
      await destination.receiveReplica(object, Readable.from(contentOf(sourceDir, files)));
    } catch (error) {
      // For example, the source has deleted this version for good in the meantime.
      log('replication failed', { note: file, error: String(error) });
    }
    rmSync(file, { force: true });
  }
}

async function* contentOf(sourceDir: string, files: readonly string[]): AsyncGenerator<Buffer> {
  for (const file of files) yield* createReadStream(path.join(sourceDir, file));
}
