import type { X509Certificate } from 'node:crypto';
import { zstd } from '../contracts/delta/zstd.ts';

/**
 * The package runs on Node 20, and the CLI imports from every folder. So tsconfig.json gives all sources the types of
 * Node 20 (`@node20/node` is an alias of `@types/node`), and this line fails if newer ones get in.
 */
// @ts-expect-error Node has this property since 22.10.
export type NotInNode20 = X509Certificate['validToDate'];

/** The CLI unpacks deltas with this. See also es2024.ts. */
zstd.zstdDecompress ??= (frame, { maxOutputLength }, done) => {
  import('../cli/snapshot/zstd.ts')
    .then(({ unpackZstdBuffer }) => unpackZstdBuffer(frame, maxOutputLength))
    .then(
      (content) => done(null, content),
      (error: Error) => done(error, Buffer.alloc(0)),
    );
};
