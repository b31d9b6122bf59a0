import { existsSync, readdirSync } from 'node:fs';
import { readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { logPositionSchema } from '../../../contracts/etcd/raft-log.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { oneAtATime } from '../../../contracts/lib/one-at-a-time.ts';
import { parseKnown } from '../../../contracts/lib/unknown-fields.ts';
import { spaceOf } from '../../../contracts/restore/download.ts';
import {
  etcdVersionSchema,
  isoTimeSchema,
  memberNameSchema,
  tenantIdSchema,
} from '../../../contracts/spec/names.ts';
import { snapshotProgressSchema } from '../../../contracts/wire/admin.ts';
import { restoreOrderSchema } from '../../../contracts/wire/join.ts';
import {
  memberLogSchema,
  reseedOrderSchema,
  reseedProgressSchema,
  sealSchema,
} from '../../../contracts/wire/recovery.ts';
import { exitCauseOf } from '../../../contracts/wire/released-texts.ts';
import { makePrivateDirectory, replaceFile, syncDirectory } from '../lib/files.ts';

/** nanny.json: the last boot answer and the state that must survive a restart of the nanny. */
export const savedStateSchema = z.strictObject({
  schemaVersion: z.literal(1),
  tenantId: tenantIdSchema,
  memberName: memberNameSchema,
  incarnation: z.int(),
  /**
   * `resume` from the moment etcd has written a WAL: from then on etcd never starts as `new` on this disk again
   * (safety rule S3).
   */
  mode: z.enum(['new', 'existing', 'restore', 'resume']),
  /** With mode `restore`: the snapshot to restore. Removed after the restore. */
  restore: restoreOrderSchema.optional(),
  etcdVersion: etcdVersionSchema,
  etcdArguments: z.array(z.string()),
  /** Highest fencing token seen on the admin API. */
  fence: z.int().min(0),
  /** Set once this disk must never be started again. */
  ended: z.strictObject({ state: z.enum(['removed', 'data-lost']), reason: z.string() }).optional(),
  /**
   * The most recently requested snapshots, oldest first. `uploadId` is a multipart upload in S3, which must be aborted
   * if it is no longer running.
   */
  snapshots: z
    .array(
      z.strictObject({
        bucket: z.string(),
        key: z.string(),
        uploadId: z.string().optional(),
        progress: snapshotProgressSchema,
      }),
    )
    .optional(),
  /** The change stream that this nanny ships (`POST /v1/backup`). */
  backup: z
    .strictObject({
      chain: z.string(),
      bucket: z.string(),
      prefix: z.string(),
      afterRevision: z.int(),
      shippedRevision: z.int(),
      upToDateAt: isoTimeSchema,
      broken: z.string().optional(),
    })
    .optional(),
  /**
   * The last reseed order. While its incarnation is above `incarnation`, the data in `etcd/` must not be started for
   * clients. Raising `incarnation` to it makes the seed this member's data.
   */
  reseed: reseedOrderSchema
    .extend({
      /** As it was when etcd stopped. Building the seed adds entries that the cluster never had. */
      log: memberLogSchema,
      /** How many entries of that log were not known to be committed. */
      uncommitted: z.int(),
      progress: reseedProgressSchema,
    })
    .optional(),
  /** While a seal is set, etcd must not be started. It applies only to its own incarnation, so starting a seed ends it. */
  seal: sealSchema.extend({ incarnation: z.int() }).optional(),
  /** The task is stopping, and the control plane may rely on the end of this log. Nothing lifts this seal. */
  finalSeal: z.literal(true).optional(),
});

export type SavedState = z.infer<typeof savedStateSchema>;
export type SavedReseed = NonNullable<SavedState['reseed']>;
export type SavedSeal = NonNullable<SavedState['seal']>;

const names = {
  state: 'nanny.json',
  etcd: 'etcd',
  seed: 'seed',
  replaced: 'replaced',
  quarantine: 'quarantine',
};

/**
 * A member's folder: `<NANNY_DATA_DIR>/<memberName>/{etcd/, pki/, nanny.json}`.
 *
 * After a loss of quorum, a *reseed* builds the data directory of a new cluster, the *seed*, from this member's data. It
 * is built in `seed/`, and then takes the place of `etcd/`, which moves to `replaced/`.
 */
export class MemberDisk {
  readonly root: string;
  readonly etcdDirectory: string;
  readonly #statePath: string;
  #saved: SavedState | undefined;
  readonly #inTurn = oneAtATime();

  private constructor(root: string) {
    this.root = root;
    this.etcdDirectory = join(root, names.etcd);
    this.#statePath = join(root, names.state);
  }

  /** @throws ControlPlaneError when nanny.json exists but cannot be parsed, or belongs to another member */
  static async open(dataDir: string, who: { tenantId: string; memberName: string }): Promise<MemberDisk> {
    const disk = new MemberDisk(join(dataDir, who.memberName));
    await makePrivateDirectory(disk.root);
    disk.#saved = await readState(disk.#statePath);
    const { tenantId } = disk.#saved ?? who;
    if (tenantId !== who.tenantId) {
      throw new ControlPlaneError(
        'wrong-disk',
        `The disk at ${disk.root} belongs to tenant ${tenantId}, not to ${who.tenantId}: refusing to touch it.`,
      );
    }
    await disk.moveSeedIntoPlace();
    return disk;
  }

  get saved(): SavedState | undefined {
    return this.#saved;
  }

  /** Whether etcd has ever written here. Before its first WAL file a member has acknowledged nothing. */
  hasData(): boolean {
    return hasWal(this.etcdDirectory);
  }

  /** @throws Error if no cluster or snapshot can be built from this member's data */
  requireUsableData(): void {
    const ended = this.#saved?.ended;
    if (ended !== undefined && !this.isDisputed)
      throw new Error(`The data of this member cannot be used: ${ended.reason}`);
    if (!this.hasData()) throw new Error('This member has no data.');
  }

  /**
   * Whether etcd refused to start only because a peer has a different hash. This copy may be the intact one, so it can
   * still be hashed, saved and used for a reseed.
   */
  get isDisputed(): boolean {
    return exitCauseOf(this.#saved?.ended) === 'data-differs';
  }

  /** Whether the control plane has ordered that no client may read this data (member/service.ts). */
  hasQuarantine(): boolean {
    return existsSync(join(this.root, names.quarantine));
  }

  /** The file is empty, so that it needs no free block. */
  async saveQuarantine(isQuarantined: boolean): Promise<void> {
    const path = join(this.root, names.quarantine);
    await this.#inTurn(() => (isQuarantined ? replaceFile(path, '', 0o600) : rm(path, { force: true })));
  }

  get database(): string {
    return join(this.etcdDirectory, 'member', 'snap', 'db');
  }

  /**
   * Identifies the database file, if there is one. etcd renames a database from the leader over it (`OpenSnapshotBackend`
   * in server/storage/backend.go). The time of creation tells two files apart if an inode is used again.
   */
  async databaseFile(): Promise<string | undefined> {
    const file = await stat(this.database, { bigint: true }).catch(() => undefined);
    if (file === undefined) return undefined;
    // Where the time of creation is unknown, Node may give that of the last change ("Stat time values" in its manual).
    const createdAt = file.birthtimeNs === file.ctimeNs ? 0n : file.birthtimeNs;
    return `${file.ino.toString(36)}-${createdAt.toString(36)}`;
  }

  /** The snapshot of a sealed member is made from a copy of its data here. */
  get copyDirectory(): string {
    return join(this.root, 'copy');
  }

  /** The reseed that has been ordered and whose cluster has not been started. */
  get pendingReseed(): SavedReseed | undefined {
    return pendingReseedOf(this.#saved);
  }

  /** A reseed builds the data directory of the new cluster here. */
  get seedDirectory(): string {
    return join(this.root, names.seed);
  }

  /** Moves the seed to `etcdDirectory` if nanny.json says that it is the member's data. Safe to repeat after a crash. */
  async moveSeedIntoPlace(): Promise<void> {
    if (currentDataDirectory(this.root, this.#saved) !== this.seedDirectory) return;
    if (existsSync(this.etcdDirectory)) {
      await this.deleteReplacedData();
      await rename(this.etcdDirectory, join(this.root, names.replaced));
    }
    await rename(this.seedDirectory, this.etcdDirectory);
    await syncDirectory(this.root);
  }

  async deleteReplacedData(): Promise<void> {
    await rm(join(this.root, names.replaced), { recursive: true, force: true });
  }

  /** Saves run sequentially. The state that `change` returns is on disk when the promise settles. */
  async save(change: (saved: SavedState | undefined) => SavedState): Promise<SavedState> {
    return await this.#inTurn(async () => {
      const next = change(this.#saved);
      await replaceFile(this.#statePath, `${JSON.stringify(next, null, 2)}\n`, 0o600);
      this.#saved = next;
      return next;
    });
  }

  /** Like save, for a state that must exist already. */
  async update(change: Partial<SavedState>): Promise<void> {
    await this.save((saved) => {
      if (saved === undefined) throw new Error('nanny.json cannot be updated before it exists');
      return { ...saved, ...change };
    });
  }

  /** A snapshot is restored here, and the result is then renamed to `etcdDirectory`. Deleted when that is done. */
  get restoreDirectory(): string {
    return join(this.root, 'restore');
  }

  async space(): Promise<{ totalBytes: number; freeBytes: number }> {
    return await spaceOf(this.root);
  }

  /** @throws ControlPlaneError `no-room` unless a copy of this size fits on the disk */
  async requireSpace(bytes: number): Promise<void> {
    const { freeBytes } = await this.space();
    if (freeBytes >= bytes) return;
    throw new ControlPlaneError(
      'no-room',
      `A copy of the database needs ${bytes} bytes of free disk space, and there are ${freeBytes}.`,
    );
  }
}

/** The fields of nanny.json that a worker needs. The file may be from another release than the worker. */
const formerStateSchema = z.object({
  incarnation: z.int(),
  reseed: z
    .object({ incarnation: z.int(), log: z.object(logPositionSchema.shape), uncommitted: z.int() })
    .optional(),
});
type FormerState = z.infer<typeof formerStateSchema>;

/** Finds the data in the folder of a lost member, without changing the folder. nanny.json may be missing or damaged. */
export async function inspectFormerMember(
  root: string,
): Promise<{ dataDirectory: string; pendingReseed: FormerState['reseed'] }> {
  const path = join(root, names.state);
  const text = existsSync(path) ? await readFile(path, 'utf8') : '';
  let state: FormerState | undefined;
  try {
    state = formerStateSchema.parse(JSON.parse(text));
  } catch {
    // The data is usable without it.
  }
  return { dataDirectory: currentDataDirectory(root, state), pendingReseed: pendingReseedOf(state) };
}

function pendingReseedOf<S extends FormerState>(state: S | undefined): S['reseed'] {
  return state?.reseed && state.reseed.incarnation > state.incarnation ? state.reseed : undefined;
}

/** nanny.json adopts a seed before the seed is renamed. After a crash in between, the member's data is still in `seed/`. */
function currentDataDirectory(root: string, state: FormerState | undefined): string {
  const seed = join(root, names.seed);
  const isSeedAdopted = state?.reseed !== undefined && pendingReseedOf(state) === undefined;
  return isSeedAdopted && existsSync(seed) ? seed : join(root, names.etcd);
}

/** Whether etcd has ever written to this data directory. */
export function hasWal(etcdDirectory: string): boolean {
  const wal = join(etcdDirectory, 'member', 'wal');
  return existsSync(wal) && readdirSync(wal).some((name) => name.endsWith('.wal'));
}

async function readState(path: string): Promise<SavedState | undefined> {
  if (!existsSync(path)) return undefined;
  let content: unknown;
  try {
    content = JSON.parse(await readFile(path, 'utf8'));
  } catch (cause) {
    throw unreadable(path, 'it is not JSON', cause);
  }
  const parsed = parseKnown(savedStateSchema, content);
  if (!parsed.success) throw unreadable(path, z.prettifyError(parsed.error));
  return parsed.data;
}

function unreadable(path: string, why: string, cause?: unknown): ControlPlaneError {
  return new ControlPlaneError(
    'unreadable-state',
    `${path} cannot be parsed (${why}). Starting etcd without it could start the wrong data: replace this member.`,
    { cause },
  );
}
