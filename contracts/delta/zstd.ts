import type { Transform } from 'node:stream';
import zlib from 'node:zlib';

export interface ZstdOptions {
  readonly params?: Readonly<Record<number, number>>;
  readonly chunkSize?: number;
  readonly maxOutputLength?: number;
}

interface Zstd {
  readonly constants: Readonly<
    Record<'ZSTD_c_checksumFlag' | 'ZSTD_c_compressionLevel' | 'ZSTD_d_windowLogMax', number>
  >;
  createZstdCompress(options: ZstdOptions): Transform;
  createZstdDecompress(options: ZstdOptions): Transform;
  zstdDecompress(
    frame: Buffer,
    options: ZstdOptions,
    done: (error: Error | null, content: Buffer) => void,
  ): void;
}

/**
 * The part of node:zlib that Node has since 22.15. On Node 20 the CLI has only `zstdDecompress`, which
 * packaging/node-20.ts supplies.
 */
export const zstd = zlib as unknown as Zstd;
