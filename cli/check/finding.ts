/** `warning`: works, with the limitation described in `says`. `problem`: does not work, or will fail soon. */
export type Level = 'ok' | 'warning' | 'problem';

/** The result of one check. */
export interface Outcome {
  readonly level: Level;
  /** The reason, in one sentence. */
  readonly says: string;
  /** The fix. Present unless the level is `ok`. */
  readonly remedy?: string;
  /** The level is `ok` only because nothing was checked. */
  readonly checked?: false;
}

/** One check. It reads through `view`. */
export interface Check<View> {
  /** A stable identifier for scripts. */
  readonly id: string;
  readonly title: string;
  /** Page of the documentation, with its section. */
  readonly page: string;
  /** If this check fails, no other one can run. */
  readonly first?: boolean;
  run(view: View): Promise<Outcome>;
}

export interface Finding {
  readonly id: string;
  readonly title: string;
  /** `unknown`: the check could not run. */
  readonly level: Level | 'unknown';
  readonly says: string;
  readonly remedy?: string;
  readonly checked?: false;
  readonly page: string;
}

export const ok = (says: string): Outcome => ({ level: 'ok', says });
/** Information that is neither a failure nor a passed check. */
export const note = (says: string): Outcome => ({ level: 'ok', says, checked: false });
export const warning = (says: string, remedy: string): Outcome => ({ level: 'warning', says, remedy });
export const problem = (says: string, remedy: string): Outcome => ({ level: 'problem', says, remedy });
