import type { S3Client } from '@aws-sdk/client-s3';
import { ConflictError, TransientError } from '../../contracts/lib/errors.ts';
import { parseKnown } from '../../contracts/lib/unknown-fields.ts';
import type { Descriptors, StoredDescriptor } from '../engine/ports/buckets.ts';
import {
  caKeyKey,
  type Descriptor,
  descriptorKey,
  descriptorSchema,
  descriptorsPrefix,
} from '../features/2-records/backup/descriptor.ts';
import { type Claim, type Claimant, claimsOf } from '../features/4-lifecycle/handover/claim.ts';
import { withCurrentLayout } from './earlier-formats/layout.ts';
import { upgradeRecord } from './earlier-formats/record.ts';
import { storedRecordSchema } from './earlier-formats/stored-record.ts';
import { S3BackupObjects } from './s3-backup-objects.ts';
import { S3Documents } from './s3-documents.ts';

const readableSchema = descriptorSchema.extend({ tenant: storedRecordSchema });

/**
 * Descriptors, CA keys and claims in a backup bucket. S3 encrypts them with the bucket's KMS key, and replication encrypts them
 * again with the key of the copy.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | get, getCaKey | s3:GetObject, s3:ListBucket, kms:Decrypt | `descriptors/*`, `ca-keys/*` |
 * | put, putCaKey | s3:PutObject, kms:GenerateDataKey; a conditional put also s3:GetObject | the same |
 * | remove, removeCaKey | s3:DeleteObject | the same |
 * | list | s3:ListBucket | the bucket |
 * | claim | s3:PutObject, s3:GetObject, kms:GenerateDataKey, kms:Decrypt | `claims/*` |
 * | lastClaim, removeClaims | s3:ListBucket; s3:GetObject or s3:DeleteObject | the same |
 */
export class S3Descriptors implements Descriptors {
  readonly #documents: S3Documents;
  readonly #objects: S3BackupObjects;

  constructor(options: { bucket: string; client?: S3Client }) {
    this.#documents = new S3Documents(options);
    this.#objects = new S3BackupObjects(options);
  }

  async get(tenantId: string, timeoutMs?: number): Promise<StoredDescriptor | undefined> {
    const found = await this.#documents.read(descriptorKey(tenantId), timeoutMs);
    return found && parseDescriptor(tenantId, found);
  }

  put(descriptor: Descriptor, etag: string | undefined): Promise<void> {
    const text = JSON.stringify(descriptorSchema.parse(descriptor));
    return this.#documents.write(descriptorKey(descriptor.tenant.tenantId), text, { etag });
  }

  remove(tenantId: string): Promise<void> {
    return this.#objects.remove([descriptorKey(tenantId)]);
  }

  async list({ after, limit }: { after?: string | undefined; limit?: number }): Promise<string[]> {
    const options = { ...(after !== undefined && { after: descriptorKey(after) }), ...(limit && { limit }) };
    const found = await this.#objects.list(descriptorsPrefix, options);
    return found.map(({ key }) => key.slice(descriptorsPrefix.length).replace(/\.json$/, ''));
  }

  async getCaKey(tenantId: string, certificate: string): Promise<string | undefined> {
    return (await this.#documents.read(caKeyKey(tenantId, certificate)))?.text;
  }

  putCaKey(tenantId: string, certificate: string, key: string): Promise<void> {
    return this.#documents.write(caKeyKey(tenantId, certificate), key);
  }

  removeCaKey(tenantId: string, certificate: string): Promise<void> {
    return this.#objects.remove([caKeyKey(tenantId, certificate)]);
  }

  async claim(tenant: Claimant, { incarnation, attempt }: Claim, timeoutMs?: number): Promise<string> {
    const key = `${claimsOf(tenant)}${incarnation}`;
    try {
      await this.#documents.write(key, attempt, { etag: undefined }, timeoutMs);
      return attempt;
    } catch (error) {
      if (!(error instanceof ConflictError)) throw error;
    }
    const found = await this.#documents.read(key, timeoutMs);
    if (found === undefined) throw new TransientError(`${key} is being written by another request.`);
    return found.text;
  }

  async lastClaim(tenant: Claimant, timeoutMs?: number): Promise<Claim | undefined> {
    const prefix = claimsOf(tenant);
    const numbers = (await this.#objects.list(prefix, { timeoutMs })).map(({ key }) =>
      Number(key.slice(prefix.length)),
    );
    const incarnation = Math.max(0, ...numbers.filter(Number.isInteger));
    const found =
      incarnation === 0 ? undefined : await this.#documents.read(`${prefix}${incarnation}`, timeoutMs);
    return found && { incarnation, attempt: found.text };
  }

  async removeClaims(tenant: Claimant): Promise<void> {
    await this.#objects.remove((await this.#objects.list(claimsOf(tenant))).map(({ key }) => key));
  }
}

export function parseDescriptor(
  tenantId: string,
  { etag, text }: { etag: string; text: string },
): StoredDescriptor {
  const key = descriptorKey(tenantId);
  const unreadable = (why: string) => ({
    etag,
    problem: `The descriptor ${key} cannot be read (${why}). Use the release that wrote it, or restore an earlier version of the object.`,
  });
  try {
    const stored = JSON.parse(text);
    const { data, error } = parseKnown(readableSchema, {
      ...stored,
      tenant: withCurrentLayout(stored?.tenant),
    });
    if (error) return unreadable(`${error.issues[0]?.path.join('.')}: ${error.issues[0]?.message}`);
    return data.tenant.tenantId === tenantId
      ? { etag, descriptor: { ...data, tenant: upgradeRecord(data.tenant) } }
      : unreadable('it belongs to another tenant');
  } catch {
    return unreadable('it is not JSON');
  }
}
