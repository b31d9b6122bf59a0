import { parseArgs } from 'node:util';

/** CI always runs the same schedule, so that a new seed that finds an old bug does not block an unrelated change. */
export const ciRun = { minutes: 3, seed: 1764 };

export const usage = `Usage: npm run soak -- [options]

Runs a tenant of three members on the local cloud, with its memory and CPU limits enforced, and injects two or three
overlapping faults at a time while clients read and write. It prints the availability, the longest outage and every
lost write. It needs Linux, root and nftables.

  --minutes N       how long faults are injected, from 1 to 240 (default: 60)
  --seed N          selects the fault schedule (default: a random seed, which is printed)
  --first-round N   start at this round of the schedule (default: 1)
  --faults-only     leave out the hibernations, restores, pauses and cancels
  --ci              the run of CI: --minutes ${ciRun.minutes} --seed ${ciRun.seed} --faults-only, counted in CI's test results
  --list            print the schedule and exit

Exit code: 0 if every check passed, 1 after a violation, 2 if the run could not start or was interrupted.`;

export class UsageError extends Error {}

export interface Options {
  readonly minutes: number;
  readonly seed: number;
  readonly firstRound: number;
  readonly faultsOnly: boolean;
  readonly ci: boolean;
  readonly list: boolean;
  readonly help: boolean;
}

/** @throws UsageError */
export function readOptions(args: readonly string[], randomSeed: number): Options {
  const values = parse(args);
  const integer = (name: 'minutes' | 'seed' | 'first-round', least: number, most: number) => {
    const text = values[name];
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new UsageError(`--${name} must be an integer from ${least} to ${most}, not "${text}".`);
  };
  const { ci, list, help } = values;
  return {
    minutes: integer('minutes', 1, 240) ?? (ci ? ciRun.minutes : 60),
    seed: integer('seed', 0, 2 ** 32 - 1) ?? (ci ? ciRun.seed : randomSeed),
    firstRound: integer('first-round', 1, 10_000) ?? 1,
    faultsOnly: ci || values['faults-only'],
    ci,
    list,
    help,
  };
}

function parse(args: readonly string[]) {
  const flag = { type: 'boolean', default: false } as const;
  const text = { type: 'string' } as const;
  try {
    const options = {
      minutes: text,
      seed: text,
      'first-round': text,
      'faults-only': flag,
      ci: flag,
      list: flag,
      help: flag,
    };
    return parseArgs({ args: [...args], options }).values;
  } catch (error) {
    throw new UsageError(`${(error as Error).message.split(/\.\s/)[0]}. See npm run soak -- --help.`);
  }
}
