import { parseArgs } from 'node:util';

/**
 * CI always runs the same seeds, all of which are known to pass or are listed as open: an old bug that a new seed finds
 * must not stop a change. `--explore` looks for such bugs. .ci/run takes the first of them, and a release all.
 */
export const ciSeeds = { first: 644_000_001, histories: 3_000 };
/** The share of the enumeration that CI runs before its seeds. */
export const ciShare = '1/50';
/** A slow machine may not get through all of CI's seeds in the time that it is given; fewer than these show too little. */
export const leastOfCi = 500;

export interface Asked {
  readonly first: number;
  readonly histories: number;
  /** One history, printed in full. */
  readonly single: boolean;
  readonly workers: number;
  readonly limitMs: number;
  /** The batch stops after this many failures. */
  readonly failures: number;
  /** Failures are listed by kind and not shrunk. */
  readonly byKind: boolean;
  /** A script file to run instead of a seed. */
  readonly file: string | undefined;
  /** The share of the enumeration to run. */
  readonly share: { readonly part: number; readonly of: number } | undefined;
  /** One case of the enumeration, printed in full. */
  readonly caseNumber: number | undefined;
  readonly ci: boolean;
}

const usage = `npm run sim -- --seed N                       the history of seed N, told in full
npm run sim -- --seed N --histories M         M histories, from seed N on
npm run sim -- --script FILE                  the history of a file like those in regressions/, told in full
npm run sim -- --explore                      1,000 histories from a random seed, or as many as --histories says
npm run sim -- --enumerate                    every pair of events at every step of each operation that replaces a cluster
npm run sim -- --enumerate --share K/N        share K of N of those cases
npm run sim -- --enumerate --case N           one of those cases, told in full
npm run sim -- --ci                           the cases that CI runs, and all fixed seeds

  --until-seconds S   begin no further history after S seconds
  --failures N        stop after N failed histories; default 3
  --by-kind           run on after failures, and list them by kind with their seeds
  --workers N         run N processes at once; default one for each core`;

function readShare(text: string): Asked['share'] {
  const [, part = 0, of = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (part < 1 || part > of)
    throw new Error(`--share is K/N with K from 1 to N, not ${JSON.stringify(text)}.`);
  return { part, of };
}

/** @returns the run that was asked for, or the text to print */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function readAsked(
  args: readonly string[],
  now: number,
  cores: number,
): Asked | { say: string; code: 0 | 2 } {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        seed: { type: 'string' },
        histories: { type: 'string' },
        'until-seconds': { type: 'string' },
        failures: { type: 'string' },
        workers: { type: 'string' },
        script: { type: 'string' },
        share: { type: 'string' },
        case: { type: 'string' },
        enumerate: { type: 'boolean', default: false },
        'by-kind': { type: 'boolean', default: false },
        explore: { type: 'boolean', default: false },
        ci: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
    if (values.help) return { say: usage, code: 0 };
    const whole = (
      name: Exclude<keyof typeof values, 'explore' | 'ci' | 'help' | 'by-kind' | 'script' | 'enumerate'>,
      least: number,
    ) => {
      const text = values[name];
      if (text === undefined) return undefined;
      if (!/^\d+$/.test(text) || Number(text) < least)
        throw new Error(`--${name} is a whole number from ${least} on, not ${JSON.stringify(text)}.`);
      return Number(text);
    };
    for (const name of ['share', 'case'] as const)
      if (values[name] !== undefined && !values.enumerate) throw new Error(`--${name} needs --enumerate.`);
    for (const name of ['seed', 'histories', 'script', 'explore', 'ci'] as const)
      if (values[name] && values.enumerate) throw new Error(`--${name} cannot be combined with --enumerate.`);
    const share = values.ci ? ciShare : values.enumerate ? (values.share ?? '1/1') : undefined;
    const seconds = whole('until-seconds', 1);
    const asked = whole('histories', 1);
    const otherwise = values.ci ? ciSeeds.histories : values.explore ? 1_000 : 1;
    return {
      first: whole('seed', 0) ?? (values.ci ? ciSeeds.first : now % 1_000_000_000),
      histories: asked ?? (seconds === undefined || values.ci ? otherwise : Number.POSITIVE_INFINITY),
      single: values.seed !== undefined && asked === undefined && seconds === undefined,
      workers: whole('workers', 1) ?? cores,
      limitMs: (seconds ?? Number.POSITIVE_INFINITY) * 1_000,
      failures:
        whole('failures', 1) ?? (values['by-kind'] || values.enumerate ? Number.POSITIVE_INFINITY : 3),
      byKind: values['by-kind'],
      file: values.script,
      share: share === undefined ? undefined : readShare(share),
      caseNumber: whole('case', 0),
      ci: values.ci,
    };
  } catch (error) {
    return { say: `${error instanceof Error ? error.message : String(error)}\n\n${usage}`, code: 2 };
  }
}
