import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** What has passed CI on this machine. It is kept outside the checkout, because each run may have a new clone. */
export interface Passes {
  /** When each job last passed, in ms since the epoch. */
  readonly passedAt: Record<string, number>;
  /** The last commit whose whole run passed. */
  commit?: string;
}

export const readPasses = (file: string): Passes =>
  existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : { passedAt: {} };

export function writePasses(file: string, passes: Passes): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(passes));
}
