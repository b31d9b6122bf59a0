// How long planned work on a member may take. The nanny and the control plane have to agree on it.

const GiB = 2 ** 30;

/**
 * etcd loads or defragments this much data in well under a second. Moving the member's clients would disturb them more
 * than the work does.
 */
export const quickWorkBytes = 16 * 2 ** 20;

/** etcd reads every key at its start, and may then need the leader's database. This leaves room for a slow disk. */
export const restartLimitMs = (databaseBytes: number): number => 2 * 60_000 + (60_000 * databaseBytes) / GiB;

/** A defragmentation takes 10 to 60 s per GiB. */
export const defragmentLimitMs = (databaseBytes: number): number =>
  5 * 60_000 + (2 * 60_000 * databaseBytes) / GiB;

/**
 * etcd's initial check makes every peer hash its database, which stops that peer's clients (`InitialCheck` in
 * server/etcdserver/corrupt.go). Up to this size that takes about a second at most. A larger member starts without the
 * check, and the control plane compares it afterwards.
 */
export const initialCheckBytes = 32 * 2 ** 20;
