import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { Size } from './size.ts';

const GiB = 1024 ** 3;
const walBytes = 3 * GiB;

/** The user sees its message without a stack trace. */
export class NotEnoughSpace extends Error {}

/**
 * @param copies how many times the size of the database the benchmark stores at most
 * @throws NotEnoughSpace when the disk is too small for it
 */
export async function requireSpace(size: Pick<Size, 'name' | 'bytes'>, copies: number): Promise<void> {
  const { bavail, bsize } = await statfs(tmpdir());
  const needed = size.bytes * copies + walBytes;
  if (bavail * bsize < needed)
    throw new NotEnoughSpace(
      `${size.name} need ${Math.ceil(needed / GiB)} GiB of disk below ${tmpdir()}, and ${Math.floor((bavail * bsize) / GiB)} GiB are free. Choose a smaller size, or another folder with TMPDIR.`,
    );
}
