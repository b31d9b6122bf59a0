import { execFile, execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { mkdir, rename, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
/** /usr/sbin is often missing from PATH. */
const program = (name: string) => (existsSync(`/usr/sbin/${name}`) ? `/usr/sbin/${name}` : name);

/**
 * A sparse file with XFS, the default file system of ECS (ECS API reference, TaskManagedEBSVolumeConfiguration). Unlike
 * a folder, it loses what was not flushed when its power is cut. It needs root and xfsprogs.
 */
export class XfsVolume {
  /** Where it is mounted. */
  readonly directory: string;
  /** The block device. It has only what the kernel has written back. */
  readonly device: string;

  constructor(directory: string) {
    this.directory = directory;
    this.device = `${directory}.xfs`;
  }

  get exists(): boolean {
    return existsSync(this.device);
  }

  get isMounted(): boolean {
    return this.#state !== 'unmounted';
  }

  get #state(): 'unmounted' | 'working' | 'without-power' {
    if (!this.exists) return 'unmounted';
    try {
      return statSync(this.directory).dev === statSync(dirname(this.directory)).dev ? 'unmounted' : 'working';
    } catch (error) {
      // A file system without power answers every call with EIO.
      return (error as NodeJS.ErrnoException).code === 'EIO' ? 'without-power' : 'unmounted';
    }
  }

  async format(sizeInGiB: number): Promise<void> {
    await this.#create(async (file) => {
      await writeFile(file, '');
      await truncate(file, sizeInGiB * 2 ** 30);
      await run(program('mkfs.xfs'), ['-q', file]);
    });
  }

  /** Becomes a copy of another device at one instant. No program may be writing there, but the kernel may. */
  async copyFrom({ device }: XfsVolume): Promise<void> {
    const writtenAt = async () => (await stat(device, { bigint: true })).mtimeNs;
    await this.#create(async (file) => {
      for (let before: bigint | undefined; before !== (await writtenAt()); ) {
        before = await writtenAt();
        await run('cp', ['--sparse=always', device, file]);
      }
    });
  }

  /** XFS replays its log. Without `nouuid`, it refuses a copy of a mounted file system (xfs(5)). */
  async mount(): Promise<void> {
    if (this.isMounted) return;
    await mkdir(this.directory, { recursive: true });
    await run('mount', ['-t', 'xfs', '-o', 'loop,nouuid', this.device, this.directory]);
    if (this.#state === 'without-power') await this.#mountOnNewLoopDevice();
  }

  /**
   * A program with a mount namespace of its own, as under `nanny local run`, keeps an unmounted file system alive, and
   * mount(8) reuses its loop device ("Loop-device support"). One without power writes nothing, so a second one is safe.
   */
  async #mountOnNewLoopDevice(): Promise<void> {
    await this.unmount();
    const loop = (await run(program('losetup'), ['--find', '--show', this.device])).stdout.trim();
    try {
      await run('mount', ['-t', 'xfs', '-o', 'nouuid', loop, this.directory]);
    } finally {
      // A device that is in use is detached when it is unmounted (losetup(8), `--detach`).
      await run(program('losetup'), ['--detach', loop]);
    }
  }

  /**
   * From now on nothing reaches the device (`shutdown` in xfs_io(8)). The volume can be used again after an unmount.
   * @param flushesLog names and sizes reach the device first, but no data, as if XFS had just written its log
   */
  cutPower({ flushesLog = false } = {}): void {
    // On a mere folder, the command would shut down the file system of this machine.
    if (!this.isMounted) throw new Error(`${this.directory} is not a mounted volume.`);
    execFileSync(program('xfs_io'), ['-x', '-c', flushesLog ? 'shutdown -f' : 'shutdown', this.directory]);
  }

  /** Waits for killed processes to close their files. */
  async unmount(): Promise<void> {
    for (const deadline = Date.now() + 10_000; this.isMounted; ) {
      await run('umount', [this.directory]).catch((error: unknown) => {
        if (Date.now() > deadline) throw error;
      });
    }
  }

  async remove(): Promise<void> {
    await this.unmount();
    await rm(this.device, { force: true });
  }

  /** Under another name first, so that an interrupted device never looks complete. */
  async #create(fill: (file: string) => Promise<void>): Promise<void> {
    const begun = `${this.device}.begun`;
    await mkdir(dirname(begun), { recursive: true });
    await fill(begun);
    await rename(begun, this.device);
  }
}
