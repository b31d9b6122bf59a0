/** Finds the change that a CI run has to test. */
import { spawnSync } from 'node:child_process';

/** Without a better base, the commits of this many hours before HEAD count as the change. */
const recentHours = 6;

export interface Base {
  readonly commit: string;
  readonly why: string;
}

export class Checkout {
  readonly #folder: string;
  readonly head: string;

  constructor(folder: string) {
    this.#folder = folder;
    const head = this.commitOf('HEAD');
    if (head === undefined) throw new Error(`CI compares commits, but ${folder} is not a Git checkout.`);
    this.head = head;
  }

  /** Undefined if the command fails or prints nothing. */
  #git(...args: string[]): string | undefined {
    const { status, stdout } = spawnSync('git', args, { cwd: this.#folder, encoding: 'utf8' });
    return (status === 0 && stdout.trim()) || undefined;
  }

  commitOf(reference: string): string | undefined {
    return this.#git('rev-parse', '--verify', '--quiet', `${reference}^{commit}`);
  }

  get isClean(): boolean {
    return this.#git('status', '--porcelain') === undefined;
  }

  /**
   * @param given the base that the caller names
   * @param passed the last commit that has passed CI on this machine
   */
  baseOf({ given, passed }: { given?: string | undefined; passed?: string | undefined }): Base {
    const forkOf = (reference?: string) => reference && this.#git('merge-base', reference, 'HEAD');
    const [ofGiven, ofMain] = [forkOf(given), forkOf('origin/main')];
    if (ofGiven) return { commit: ofGiven, why: `where it branches from ${given}` };
    if (ofMain && ofMain !== this.head) return { commit: ofMain, why: 'where it branches from origin/main' };
    if (passed && forkOf(passed) === passed)
      return { commit: passed, why: 'the last commit that passed here' };
    const before = Number(this.#git('log', '-1', '--format=%ct')) - recentHours * 3_600;
    const older = this.#git('rev-list', '-1', '--first-parent', `--min-age=${before}`, 'HEAD');
    if (older) return { commit: older, why: `the last commit that is ${recentHours} hours older` };
    const emptyTree = this.#git('hash-object', '-t', 'tree', '/dev/null')!;
    return { commit: emptyTree, why: 'an empty tree, because the history has no older commit' };
  }

  /** The changed lines of each file, including uncommitted work. A file that is moved, binary or untracked has at least one. */
  changeSince(commit: string): Map<string, number> {
    // With -z, a moved file has an empty path, followed by its old and its new one (git-diff(1), "other diff formats").
    const numbers = this.#git('diff', '--numstat', '-z', '--find-renames', '-l0', commit) ?? '';
    const tracked = [...numbers.matchAll(/([\d-]+)\t([\d-]+)\t(?:\0[^\0]+\0)?([^\0]+)\0/g)].map(
      ([, added, removed, file]) => [file!, Number(added) + Number(removed) || 1] as const,
    );
    const untracked = this.#git('ls-files', '-z', '--others', '--exclude-standard')?.match(/[^\0]+/g) ?? [];
    return new Map([...tracked, ...untracked.map((file) => [file, 1] as const)]);
  }
}
