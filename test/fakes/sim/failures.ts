import { sizeClasses } from '../../../contracts/spec/spec.ts';
import type { SimTask } from './sim-ecs.ts';

/** Why an etcd cannot serve although its task and its nanny run. Its data stays intact. */
export type Failure = 'hung' | 'crash-loop' | 'out-of-memory' | 'disk-full';

/** The resources that a tenant's data needs. A new member with less fails at every start. */
export class ResourceNeeds {
  memoryMiB = 0;
  storageGiB = 0;

  failureOf({ size, storageGiB }: SimTask): Failure | undefined {
    if (sizeClasses[size].memory < this.memoryMiB) return 'out-of-memory';
    return storageGiB < this.storageGiB ? 'disk-full' : undefined;
  }
}

/** The exit as the nanny describes it (node-image/src/process/exit-reason.ts). It restarts etcd after each of these. */
export function exitOf({ failure }: { readonly failure?: Failure }) {
  if (failure === 'out-of-memory')
    return { code: null, signal: 'SIGKILL', reason: 'etcd was ended by SIGKILL' };
  const cause = failure === 'disk-full' ? 'the disk is full' : 'too many open files';
  return { code: 1, signal: null, reason: `etcd exited with code 1: ${cause}` };
}

/** The back-off of node-image/src/process/supervisor.ts after this many earlier exits in a row. */
export const restartDelayMs = (exits: number): number =>
  exits === 0 ? 0 : Math.min(30_000, 1_000 * 2 ** (exits - 1));
