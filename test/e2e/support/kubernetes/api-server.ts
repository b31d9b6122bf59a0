import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCloud } from '../cloud/cloud.ts';
import type { Line } from './lines.ts';

/** A running API server: it writes, watches, holds elections and probes its own readiness until it is stopped. */
export interface ApiServer {
  /** Name for tables. */
  readonly client: string;
  /** What the server did so far, in the order in which each action ended. */
  readonly lines: readonly Line[];
  /** Names of all objects, as it finds them in etcd now. */
  list(): Promise<string[]>;
  stop(): Promise<void>;
}

/** The flags that `nanny connect` prints for kube-apiserver, and the folder with the files that they name. */
export async function printedFlags(cloud: TestCloud, tenantId: string, folder: string): Promise<string[]> {
  const args = ['connect', tenantId, '--format', 'kube-apiserver', '--out', folder];
  const { code, stderr } = await cloud.cli(...args);
  if (code !== 0) throw new Error(stderr);
  return readFileSync(join(folder, 'kube-apiserver.flags'), 'utf8').trim().split('\n');
}
