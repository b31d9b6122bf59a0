import type { EtcdPatches } from '../../contracts/etcd/patches.ts';
import type { Platform } from '../../contracts/etcd/versions.ts';
import type { Machine } from './machine.ts';

export const binaries = ['etcd', 'etcdctl', 'etcdutl'] as const;

/** Where the binaries of a version came from. */
export type SourceName = 'directory' | 'cache' | 'path' | 'release' | 'go' | 'debian';

/**
 * The context of every source. Facts that hold for all versions (no `go`, no network) are determined once, by `once`.
 */
export interface SourceContext {
  readonly machine: Machine;
  readonly platform: Platform;
  /** Folder for small things worth keeping between runs (package indexes). */
  readonly cacheDir: string;
  readonly allowUnpinned: boolean;
  /** Checksums from the setting `etcdPatches`. */
  readonly patches?: EtcdPatches | undefined;
  /** A source may leave out the other programs. @default all */
  readonly wanted?: readonly (typeof binaries)[number][];
  readonly progress: (line: string) => void;
  readonly once: <T>(key: string, find: () => Promise<T>) => Promise<T>;
}

/** Puts etcd, etcdctl and etcdutl of one version into `stage`, or throws SourceFailure. */
export interface Source {
  readonly name: SourceName;
  obtain(version: string, stage: string, context: SourceContext): Promise<void>;
  /** Checks whether `obtain` could succeed, using only seconds and kilobytes. Throws SourceFailure if not. */
  probe(version: string, context: SourceContext): Promise<void>;
}

/** A source cannot provide a version. Carries the reason and a remedy. */
export class SourceFailure extends Error {
  readonly advice: string | undefined;

  constructor(reason: string, advice?: string) {
    super(reason);
    this.name = 'SourceFailure';
    this.advice = advice;
  }
}

export function createOnce(): SourceContext['once'] {
  const found = new Map<string, Promise<unknown>>();
  return <T>(key: string, find: () => Promise<T>) => {
    const known = found.get(key) as Promise<T> | undefined;
    if (known !== undefined) return known;
    const fresh = find();
    found.set(key, fresh);
    return fresh;
  };
}
