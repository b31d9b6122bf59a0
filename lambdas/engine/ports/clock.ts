export interface Clock {
  now(): Date;
  sleep(ms: number): Promise<void>;
}

export interface Ids {
  /** Sorts by time (ULID). */
  ulid(): string;
  /** `m` and 8 random characters. */
  memberName(): string;
  /** 128 random bits, hex: etcd's initial-cluster-token. */
  clusterToken(): string;
}
