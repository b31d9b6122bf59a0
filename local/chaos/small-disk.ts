import { execFile } from 'node:child_process';
import { mkdir, readdir, rm, rmdir, statfs } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { AwsError } from '../aws/service.ts';

const run = promisify(execFile);
const mebibyte = 1024 * 1024;
/** Size of the tmpfs while the volume is copied onto it, and after `heal`. */
const roomyBytes = 4096 * mebibyte;
const resizeAttempts = 50;

/** A volume that was moved to its own file system of a known size. */
export interface SmallDisk {
  /** Changes how much more can be written. */
  leave(bytes: number): Promise<void>;
  heal(): Promise<void>;
  /** Moves the data back into the volume's own folder. Call it when no program uses the volume any more. */
  dispose(): Promise<void>;
}

/**
 * Moves a volume onto a tmpfs. Only root can: everywhere else volumes are folders without a limit of their own. No
 * program may be writing there meanwhile.
 * @throws AwsError if this machine does not permit it
 */
export async function smallDisk(volume: string): Promise<SmallDisk> {
  const disk = `${volume}-small`;
  await mkdir(disk, { recursive: true });
  try {
    await run('mount', ['-t', 'tmpfs', '-o', `size=${roomyBytes}`, 'etcd-nanny-chaos', disk]);
  } catch (error) {
    await rmdir(disk).catch(() => {});
    throw new AwsError(
      'NotPermitted',
      `Filling a disk needs root and mount(8), because the volume is moved onto a small tmpfs. ${(error as Error).message}`,
      409,
    );
  }
  await run('cp', ['-a', `${volume}/.`, disk]);
  // If the mount got lost, data left below it would look like an old disk of the member.
  await empty(volume);
  await run('mount', ['--bind', disk, volume]);
  const resize = (bytes: number) => run('mount', ['-o', `remount,size=${bytes}`, disk]);
  return {
    async leave(bytes) {
      // A tmpfs cannot shrink below what it holds (tmpfs(5)), and a program may write more after it was measured.
      for (let attempt = 1; ; attempt++) {
        const { blocks, bfree, bsize } = await statfs(disk);
        try {
          await resize((blocks - bfree) * bsize + bytes);
          return;
        } catch (error) {
          if (attempt === resizeAttempts) throw error;
        }
      }
    },
    async heal() {
      await resize(roomyBytes);
    },
    async dispose() {
      await run('umount', [volume]);
      await run('cp', ['-a', `${disk}/.`, volume]).catch(() => {});
      await run('umount', [disk]);
      await rmdir(disk).catch(() => {});
    },
  };
}

async function empty(folder: string): Promise<void> {
  for (const name of await readdir(folder))
    await rm(path.join(folder, name), { recursive: true, force: true });
}
