import type { TestCloud } from '../test/e2e/support/cloud/cloud.ts';

/** For a benchmark that starts everything it needs. */
export interface AloneContext {
  readonly version: string;
  /** Folder of etcd and etcdctl of `version`: both sides run the same binary. */
  readonly etcdDir: string;
  readonly runs: number;
  say(line: string): void;
}

/** For a benchmark that gets a running local cloud. */
export interface BenchContext extends AloneContext {
  /** A local cloud of its own; `remove` deletes a tenant and waits for it. */
  readonly cloud: TestCloud & { remove(tenantId: string): Promise<void> };
}
