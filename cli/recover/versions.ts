import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateMultipartUploadCommand,
  ListObjectVersionsCommand,
  type S3Client,
  UploadPartCopyCommand,
} from '@aws-sdk/client-s3';
import pMap from 'p-map';
import type { StoredObject } from '../../contracts/backup/keys.ts';

export interface ObjectVersion extends StoredObject {
  readonly bucket: string;
  readonly versionId: string;
}

/**
 * The objects below a prefix as they were at a time, in key order. S3 lists each key's newest version first, and a replica
 * has the time of its original (S3 user guide, "Replicating objects").
 */
export async function versionsAt(
  client: S3Client,
  bucket: string,
  prefix: string,
  at: Date,
): Promise<ObjectVersion[]> {
  const chosen = new Map<string, { modified: Date; version: ObjectVersion | undefined }>();
  const consider = (key: string, modified: Date, version?: ObjectVersion) => {
    if (modified <= at && modified > (chosen.get(key)?.modified ?? new Date(0)))
      chosen.set(key, { modified, version });
  };
  for (let from = {}; ; ) {
    const page = await client.send(
      new ListObjectVersionsCommand({ Bucket: bucket, Prefix: prefix, ...from }),
    );
    for (const each of page.Versions ?? [])
      consider(each.Key!, each.LastModified!, {
        bucket,
        key: each.Key!,
        bytes: each.Size ?? 0,
        versionId: each.VersionId!,
      });
    for (const marker of page.DeleteMarkers ?? []) consider(marker.Key!, marker.LastModified!);
    if (!page.IsTruncated) break;
    from = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
  }
  return [...chosen.values()]
    .flatMap(({ version }) => version ?? [])
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** S3 copies the bytes itself. CopyObject takes at most 5 GB (API reference), and a snapshot may be larger. */
export async function copyVersion(
  client: S3Client,
  version: ObjectVersion,
  into: string,
  partBytes = 2 ** 28,
): Promise<void> {
  const { bucket, key, bytes, versionId } = version;
  const source = `${bucket}/${key.split('/').map(encodeURIComponent).join('/')}?versionId=${encodeURIComponent(versionId)}`;
  const target = { Bucket: into, Key: key };
  if (bytes <= partBytes)
    return void (await client.send(new CopyObjectCommand({ ...target, CopySource: source })));
  const upload = {
    ...target,
    UploadId: (await client.send(new CreateMultipartUploadCommand(target))).UploadId,
  };
  try {
    const parts = await pMap(
      [...Array(Math.ceil(bytes / partBytes)).keys()],
      async (n) => {
        const range = `bytes=${n * partBytes}-${Math.min(bytes, (n + 1) * partBytes) - 1}`;
        const answer = await client.send(
          new UploadPartCopyCommand({
            ...upload,
            PartNumber: n + 1,
            CopySource: source,
            CopySourceRange: range,
          }),
        );
        return { PartNumber: n + 1, ETag: answer.CopyPartResult?.ETag };
      },
      { concurrency: 4 },
    );
    await client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts: parts } }));
  } catch (error) {
    await Promise.allSettled([client.send(new AbortMultipartUploadCommand(upload))]);
    throw error;
  }
}
