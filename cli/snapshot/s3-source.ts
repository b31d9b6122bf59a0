import type { Readable } from 'node:stream';
import { requestHandler, transferHandler } from '../system/aws-access.ts';
import { CliError, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { SnapshotSource } from './source.ts';

/** `s3://bucket/key` with the caller's own permissions. Every read is a request to S3. */
export async function s3Source(
  address: string,
  world: Pick<World, 'env' | 'awsCredentials'>,
  usualRegion: string,
): Promise<SnapshotSource> {
  const [, bucket, key] = /^s3:\/\/([^/]+)\/(.+)$/.exec(address) ?? [];
  if (bucket === undefined || key === undefined)
    throw new UsageError(`"${address}" is not an S3 object URL such as s3://backups/acme.db.`);
  // Loaded here: most commands need none of it.
  const { GetObjectCommand, HeadObjectCommand, S3Client } = await import('@aws-sdk/client-s3');
  const { AWS_REGION, AWS_DEFAULT_REGION, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL } = world.env;
  const endpoint = AWS_ENDPOINT_URL_S3 ?? AWS_ENDPOINT_URL;
  const client = new S3Client({
    region: AWS_REGION ?? AWS_DEFAULT_REGION ?? usualRegion,
    followRegionRedirects: true,
    // The socket is idle for as long as the reader of the stream is busy.
    requestHandler: { ...requestHandler, socketTimeout: transferHandler.socketTimeout },
    credentials: () => world.awsCredentials(),
    // S3 has no checksum for a part of an object. For the whole object, etcd's own hash is checked.
    responseChecksumValidation: 'WHEN_REQUIRED',
    ...(endpoint !== undefined && { endpoint }),
  });
  const named = { Bucket: bucket, Key: key };
  const failed = (cause: unknown): CliError => {
    const { name, message } = cause as Error;
    const why =
      name === 'NotFound' || name === 'NoSuchKey' ? 'there is no such object' : `${name}: ${message}`;
    return new CliError(
      `${address} cannot be read: ${why}. It is read with your own AWS credentials, which need s3:GetObject.`,
      { code: 'unreadable', cause },
    );
  };
  const head = await client.send(new HeadObjectCommand(named)).catch((error) => {
    client.destroy();
    throw failed(error);
  });
  const get = async (Range?: string): Promise<Readable> => {
    // `IfMatch` makes the read fail if another object has taken its place since.
    const command = new GetObjectCommand({ ...named, IfMatch: head.ETag, ...(Range && { Range }) });
    const { Body } = await client.send(command).catch((error) => {
      throw failed(error);
    });
    return Body as Readable;
  };
  const bytes = head.ContentLength ?? 0;
  const stream: SnapshotSource['stream'] = async function* (range) {
    const { start = 0, end = bytes } = range ?? {};
    if (start >= Math.min(bytes, end)) return;
    const body = await get(range && `bytes=${start}-${Math.min(bytes, end) - 1}`);
    try {
      yield* body as AsyncIterable<Buffer>;
    } catch (cause) {
      throw new CliError(
        `The download of ${address} was interrupted: ${(cause as Error).message}. Try again.`,
        {
          code: 'unreadable',
          cause,
        },
      );
    }
  };
  return {
    name: address,
    bytes,
    stream,
    async at(offset, length) {
      const chunks: Buffer[] = [];
      for await (const chunk of stream({ start: offset, end: offset + length })) chunks.push(chunk);
      return Buffer.concat(chunks);
    },
    close: async () => client.destroy(),
  };
}
