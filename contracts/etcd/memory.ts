import { type SizeClass, sizeClasses, sizesInOrder } from '../spec/sizes.ts';
import type { TenantSpec } from '../spec/spec.ts';

/** Memory reserved for the nanny and for the task's kernel structures. */
const reservedMiB = 128;

/**
 * etcd's GOMEMLIMIT. Without it, Go lets the heap grow to twice its live size before it collects garbage ("A Guide to
 * the Go Garbage Collector"). The limit does not cover the mapped database file, so a quarter is left for the page cache.
 */
export const goMemoryLimitMiB = (size: SizeClass): number => 0.75 * (sizeClasses[size].memory - reservedMiB);

/** The inverse of `goMemoryLimitMiB`, for the nanny, which knows only etcd's limit. */
export const taskMemoryBytes = (goMemoryLimitBytes: number): number =>
  goMemoryLimitBytes / 0.75 + reservedMiB * 2 ** 20;

/** Part of the reason of an exit that the kernel's OOM killer has caused, and of no other reason. */
export const outOfMemoryPhrase = 'ran out of memory and was killed';

/** The defaults of etcd 3.6, which are also the upper bounds here. */
const defaults = { snapshotCount: 10_000, catchUpEntries: 5_000 };
/** With fewer, a follower that is only a few requests behind would get a copy of the whole database. */
const minEntries = 16;
/** From 3.6 on, etcd shortens its log in memory after this many entries (`memorySnapshotCount` in etcdserver/server.go). */
const compactionInterval = 100;

/**
 * The flags for a log of at most this many entries. In memory, 3.5 holds up to `snapshotCount + catchUpEntries` entries,
 * and later versions `catchUpEntries + 100`. After a restart, every version first reads up to `snapshotCount` entries
 * from its WAL.
 */
function limitsFor(entries: number, etcdVersion: string): typeof defaults {
  const isOld = etcdVersion.startsWith('3.5.');
  const bounded = (count: number, max: number) => Math.min(max, Math.max(minEntries, Math.floor(count)));
  return {
    snapshotCount: bounded(isOld ? entries / 2 : entries, defaults.snapshotCount),
    catchUpEntries: bounded(isOld ? entries / 2 : entries - compactionInterval, defaults.catchUpEntries),
  };
}

/**
 * etcd limits its Raft log by the number of entries, not by their size. These counts keep the log within two thirds of
 * GOMEMLIMIT even if every entry is as large as a request may be.
 */
export const raftLogLimits = (
  { size, maxRequestKiB }: Pick<TenantSpec, 'size' | 'maxRequestKiB'>,
  etcdVersion: string,
): typeof defaults => limitsFor(((2 / 3) * goMemoryLimitMiB(size) * 1024) / maxRequestKiB, etcdVersion);

/** The mean size of entries up to which a member keeps a long log. */
const ordinaryEntryBytes = 104 * 1024;

/**
 * The log that the nanny gives etcd while its entries are of ordinary size. It takes a third of GOMEMLIMIT at most,
 * because the backlog of the change stream may take three fifths.
 */
export function longLog(goMemoryLimitBytes: number) {
  const bytes = goMemoryLimitBytes / 3;
  const entries = Math.min(bytes / ordinaryEntryBytes, defaults.snapshotCount + defaults.catchUpEntries);
  return { bytes, entries, limitsOf: (etcdVersion: string) => limitsFor(entries, etcdVersion) };
}

/**
 * The smallest size that holds a database in memory, or the largest size if none does. etcd maps the whole file. The
 * rest is for Go's heap, the nanny and a snapshot. With less memory etcd still works, but reads go to the disk.
 */
export const sizeForDatabase = (dbSizeBytes: number): SizeClass =>
  sizesInOrder.find((size) => sizeClasses[size].memory >= (1.25 * dbSizeBytes) / 1024 ** 2 + 300) ??
  sizesInOrder.at(-1)!;
