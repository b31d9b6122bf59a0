import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

export interface Search {
  readonly states: number;
  /** The assertion that failed, and the steps that lead to it. Without one, the search was exhaustive. */
  readonly violation?: { readonly property: string; readonly steps: readonly string[] };
  /** The lines of the model with a statement that never ran. */
  readonly unreachedLines: readonly number[];
}

function run(folder: string, program: string, args: readonly string[]): string {
  const result = spawnSync(program, args, { cwd: folder, encoding: 'utf8' });
  if ((result.error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') {
    throw new Error(`${program} is not installed. The model check needs spin and gcc: run sudo .ci/setup.`);
  }
  if (result.status !== 0) {
    throw new Error(`${program} failed: ${result.error?.message ?? ''}\n${result.stdout}${result.stderr}`);
  }
  return result.stdout;
}

/** One line for each atomic step of Spin's replay: the process, and the line of the model at which the step begins. */
function stepsOf(replay: string, model: string): string[] {
  const lines = readFileSync(model, 'utf8').split('\n');
  const statements = replay.matchAll(/^ *\d+:\s+proc +(\d+) \((\w+):\d+\) \S+:(\d+) \(state (\d+)\)/gm);
  const guards = new Map<string, string>();
  return [...statements].flatMap(([, pid, process, line = '', state = '']) => {
    const text = lines[Number(line) - 1]!.trim();
    // A line holds a condition and its effects, and the condition runs first.
    if (!guards.has(line)) guards.set(line, state);
    if (!text.startsWith(':: atomic') || guards.get(line) !== state) return [];
    const member = process === 'Member' || process === 'Observer' ? `(${(Number(pid) - 1) % 3})` : '';
    return [`${`${process}${member}`.padEnd(12)} line ${line}: ${text.replace(':: atomic { ', '')}`];
  });
}

/** Optimization pays off only for a search of all states. */
const compilerFlags = { exhaust: ['-O2'], refute: ['-O0'] };
type Purpose = keyof typeof compilerFlags;

/** Compiles the model with these preprocessor definitions in a temporary folder, and searches its states. */
export function search(model: string, definitions: readonly string[], purpose: Purpose): Search {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-nanny-model-'));
  try {
    const file = basename(model);
    // -o3 keeps statements apart, so that each one that never runs is reported.
    const options = ['-o3', ...definitions.map((definition) => `-D${definition}`)];
    copyFileSync(model, join(folder, file));
    run(folder, 'spin', [...options, '-a', file]);
    // Every step uses shared variables, so partial order reduction would only cost time.
    run(folder, 'gcc', [...compilerFlags[purpose], '-w', '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c']);
    // -b makes it an error to exceed the depth limit.
    const report = run(folder, './pan', ['-b', '-w23']);

    const states = Number(/^ *(\S+) states, stored/m.exec(report)?.[1]);
    const property = /assertion violated (\w+)/.exec(report)?.[1];
    if (property !== undefined) {
      const steps = stepsOf(run(folder, 'spin', [...options, '-t', '-p', file]), model);
      return { states, violation: { property, steps }, unreachedLines: [] };
    }
    if (!/errors: 0$/m.test(report) || !/^unreached in /m.test(report) || /not completed/.test(report)) {
      throw new Error(`The search was not exhaustive:\n${report}`);
    }
    // The processes loop forever, so none reaches its end.
    const unreached = [...report.matchAll(/^\t\S+:(\d+), state \d+, "(?!-end-")/gm)];
    return { states, unreachedLines: [...new Set(unreached.map(([, line]) => Number(line)))] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
