import zlib from 'node:zlib';

/** `nanny backup download` unpacks deltas with this. node:zlib has zstd since Node 22.15. See also es2024.ts. */
zlib.zstdDecompress ??= ((
  frame: Buffer,
  { maxOutputLength }: zlib.ZstdOptions,
  done: (error: Error | null, content?: Buffer) => void,
) => {
  import('../cli/snapshot/zstd.ts')
    .then(({ unpackZstdBuffer }) => unpackZstdBuffer(frame, maxOutputLength))
    .then((content) => done(null, content), done);
}) as typeof zlib.zstdDecompress;
