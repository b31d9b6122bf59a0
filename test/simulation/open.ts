import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { kindOf } from './kinds.ts';
import type { Script } from './script.ts';
import type { Summary } from './summary.ts';

/** A history that fails because of a known fault of the product. */
export interface OpenHistory {
  /** The fault. */
  readonly story: string;
  /** The judge's first complaint, as `kindOf` gives it. */
  readonly problem: string;
  /** Text of the timeline that tells this fault from others with the same complaint. */
  readonly timeline: string;
  /** The seeds of `--ci` that fail because of this fault, each with its first complaint. */
  readonly seeds?: Readonly<Record<number, string>>;
  readonly script: Script;
}

const folder = new URL('open/', import.meta.url);

export const openHistories: readonly OpenHistory[] = (existsSync(folder) ? readdirSync(folder) : [])
  .sort()
  .map((file) => JSON.parse(readFileSync(new URL(file, folder), 'utf8')) as OpenHistory);

/** Whether the seed is listed, and has failed in the way that is listed. */
export const isOpenSeed = (
  { number, problems: [first] }: Pick<Summary, 'number' | 'problems'>,
  open: readonly Pick<OpenHistory, 'seeds'>[] = openHistories,
): boolean => first !== undefined && open.some(({ seeds }) => seeds?.[number] === kindOf(first));
