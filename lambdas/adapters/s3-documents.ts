import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { ConflictError } from '../../contracts/lib/errors.ts';
import type { Documents } from '../engine/ports/buckets.ts';
import { callAws, clientDefaults, errorName } from './aws-errors.ts';
import { S3BackupObjects } from './s3-backup-objects.ts';

/** The answers to a conditional write that has lost a race (S3 user guide, "How to prevent object overwrites"). */
const lostRace = ['PreconditionFailed', 'ConditionalRequestConflict', 'NoSuchKey'];

/** Small text objects in a bucket. No role of a function may read a backup this way. */
export class S3Documents implements Documents {
  readonly #client: S3Client;
  readonly #bucket: string;

  constructor(options: { bucket: string; client?: S3Client }) {
    this.#client = options.client ?? new S3Client(clientDefaults);
    this.#bucket = options.bucket;
  }

  read(key: string, timeoutMs?: number): Promise<{ text: string; etag: string } | undefined> {
    return callAws('s3:GetObject', async () => {
      try {
        const command = new GetObjectCommand({ Bucket: this.#bucket, Key: key });
        const options = timeoutMs === undefined ? {} : { abortSignal: AbortSignal.timeout(timeoutMs) };
        const { Body, ETag = '' } = await this.#client.send(command, options);
        return { text: (await Body?.transformToString()) ?? '', etag: ETag };
      } catch (error) {
        if (errorName(error) === 'NoSuchKey') return undefined;
        // S3 answers 403 for a missing key unless the caller may list the whole bucket (API reference, GetObject).
        const objects = new S3BackupObjects({ bucket: this.#bucket, client: this.#client });
        if (errorName(error) === 'AccessDenied' && !(await objects.exists(key))) return undefined;
        throw error;
      }
    });
  }

  write(
    key: string,
    text: string,
    expected?: { readonly etag: string | undefined },
    timeoutMs?: number,
  ): Promise<void> {
    const condition =
      expected && (expected.etag === undefined ? { IfNoneMatch: '*' } : { IfMatch: expected.etag });
    return callAws('s3:PutObject', async () => {
      try {
        await this.#client.send(
          new PutObjectCommand({ Bucket: this.#bucket, Key: key, Body: text, ...condition }),
          timeoutMs === undefined ? {} : { abortSignal: AbortSignal.timeout(timeoutMs) },
        );
      } catch (error) {
        if (lostRace.includes(errorName(error)))
          throw new ConflictError(`${key} was changed by another writer.`);
        throw error;
      }
    });
  }
}
