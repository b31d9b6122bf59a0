import { shortTime } from '../../client/text/spans.ts';
import type { World } from '../system/world.ts';

/** A program that is silent for longer seems to hang. */
const silentMs = 2_500;
/** In a pipe or a log file every heartbeat stays, so it is much rarer there. */
const silentInLogMs = 30_000;

/** Prints a line with the time since the start. While no further line comes, it prints a heartbeat. */
export interface Progress {
  (line: string): void;
  /** Stops the heartbeat until the next line. */
  rest(): void;
}

export function showProgress(
  world: Pick<World, 'now' | 'output' | 'report' | 'columns'>,
  json: boolean,
): Progress {
  const begin = world.now().getTime();
  const stamped = (line: string): string =>
    `[${shortTime(world.now().getTime() - begin).padStart(8)}] ${line}`;
  const print = (text: string, as?: 'transient'): void =>
    json ? world.output.err(text) : world.output.out(text, as);
  const pulse = createPulse(() => print(stamped('  … still working'), 'transient'), isReplaced(world, json));
  const say = (line: string): void => {
    const text = stamped(line);
    print(text);
    world.report({ kind: 'line', text });
    pulse.beat();
  };
  return Object.assign(say, { rest: pulse.rest });
}

/** Whether the next line replaces a heartbeat, which it does only on a terminal's stdout. */
export const isReplaced = ({ columns }: Pick<World, 'columns'>, json = false): boolean =>
  columns !== undefined && !json;

/** Calls `onSilence` periodically after the last `beat`, until `rest` is called. */
export function createPulse(onSilence: () => void, isOnTerminal: boolean): { beat(): void; rest(): void } {
  let timer: NodeJS.Timeout | undefined;
  const rest = (): void => clearInterval(timer);
  return {
    rest,
    beat() {
      rest();
      timer = setInterval(onSilence, isOnTerminal ? silentMs : silentInLogMs).unref();
    },
  };
}
