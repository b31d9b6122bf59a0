import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

type FileName =
  /**
   * The nanny appends to it, and keeper.sh, which supervises the nanny, empties it. If it stays empty, the nanny has
   * hung.
   */
  | 'heartbeat'
  /** Not empty once the member has been told to leave: keeper.sh does not restart the nanny then. */
  | 'leaving'
  /** A fencing token that did not fit on a full data volume. */
  | 'fence'
  /** A seal (an order to keep etcd stopped), or its removal, that did not fit on a full data volume. */
  | 'seal'
  /** The planned work for which the member is out of service. */
  | 'maintenance'
  /** Until when the control plane has taken the member out of service. */
  | 'out-until'
  /** Not empty while the member's data is suspect. The data volume has a copy, unless it is full. */
  | 'quarantine'
  /** Not empty if etcd was last started on ports that clients cannot reach (member/client-gate.ts). */
  | 'gate'
  /** The last compaction before an alarm CORRUPT. Hashes up to it are no longer compared (hash/compaction-check.ts). */
  | 'disputed-compaction'
  /** How the nanny started etcd. */
  | 'etcd.json'
  /** From run-etcd.sh: the pids of etcd and of the script; then etcd's exit status and the last lines of its log. */
  | 'etcd.pid'
  | 'etcd.status'
  | 'etcd.tail'
  /** From run-etcd.sh: the lines that etcd has logged with the hashes of its last compactions. */
  | 'etcd.hashes'
  /** From run-etcd.sh: the last lines that etcd has logged about refused clients. */
  | 'etcd.refusals';

/**
 * State that outlives the nanny's process but not its container. The directory is on a tmpfs, so it also works while
 * the data volume is full or stalls. The reason for an exit of etcd must be known even then, because an unexplained exit
 * can count as a sign of damaged data.
 */
export class RunDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    mkdirSync(path, { recursive: true, mode: 0o700 });
  }

  /** Empty if there is no such file. */
  read(name: FileName): string {
    try {
      return readFileSync(join(this.path, name), 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
      throw error;
    }
  }

  /** A nanny that is killed meanwhile leaves either the old content or the new one. */
  write(name: FileName, content: string): void {
    const file = join(this.path, name);
    writeFileSync(`${file}.next`, content);
    renameSync(`${file}.next`, file);
  }

  remove(...names: FileName[]): void {
    for (const name of names) rmSync(join(this.path, name), { force: true });
  }

  /** The pids of etcd and of its run-etcd.sh, from the start of etcd until a nanny has seen its exit. */
  pids(): { etcd: number; script: number } | undefined {
    const [, etcd, script] = /^(\d+) (\d+)\n$/.exec(this.read('etcd.pid')) ?? [];
    return etcd === undefined ? undefined : { etcd: Number(etcd), script: Number(script) };
  }

  /** Tells keeper.sh, for the rest of this process, that the event loop runs. */
  startHeartbeat(): void {
    setInterval(() => appendFileSync(join(this.path, 'heartbeat'), '.'), 2_000).unref();
  }
}
