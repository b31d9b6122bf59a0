import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { writeAtomically } from '../../contracts/lib/atomic-write.ts';

export interface StateFile<T> {
  readonly state: T;
  /** Writes the state before it returns. The file is never half written: a new one is renamed into its place. */
  save(): void;
}

/**
 * JSON state of a service, readable for the owner only.
 *
 * @throws Error with a remedy if the file exists but is damaged
 */
export function openStateFile<T>(file: string, empty: T): StateFile<T> {
  mkdirSync(path.dirname(file), { recursive: true });
  const state = read<T>(file) ?? structuredClone(empty);
  return {
    state,
    save: () => writeAtomically(file, JSON.stringify(state)),
  };
}

function read<T>(file: string): T | undefined {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    return JSON.parse(text) as T;
  } catch {
    throw new Error(`${file} is damaged. Move the state folder away to start with an empty state.`);
  }
}
