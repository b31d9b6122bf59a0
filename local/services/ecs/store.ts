import { createHash } from 'node:crypto';
import path from 'node:path';
import { openStateFile, type StateFile } from '../../aws/state-file.ts';
import { migrateState } from './migrate-state.ts';
import type { EcsState } from './model.ts';

export type EcsStore = StateFile<EcsState>;

const empty: EcsState = {
  format: 1,
  clusters: {},
  taskDefinitions: {},
  tasks: {},
  clientTokens: {},
  volumes: {},
  snapshots: {},
  lastAddress: {},
};

/** @throws Error with a message for the user if the file exists but cannot be parsed */
export function openStore(directory: string): EcsStore {
  const file = path.join(directory, 'state.json');
  const store = openStateFile(file, empty);
  if (store.state.format === 1) {
    migrateState(store.state);
    // The state folder may have been moved or copied since: a copy must not work on the disks of the first.
    const { volumes, snapshots } = store.state;
    for (const id of Object.keys(volumes))
      Object.assign(volumes[id]!, { directory: path.join(directory, 'volumes', id) });
    for (const id of Object.keys(snapshots))
      Object.assign(snapshots[id]!, { directory: path.join(directory, 'snapshots', id) });
    return store;
  }
  throw new Error(
    `${file} was written by another version. Move the state folder away to start with an empty state.`,
  );
}

/** Hash of a JSON value that does not depend on the order of its keys. */
export function contentHash(value: unknown): string {
  const sorted = JSON.stringify(value, (_, inner: unknown) =>
    inner !== null && typeof inner === 'object' && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
  return createHash('sha256').update(sorted).digest('hex');
}
