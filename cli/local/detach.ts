import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { CliError } from '../system/errors.ts';
import type { CommandContext } from '../terminal/context.ts';
import { createPulse, isReplaced } from './progress.ts';
import { localStatus } from './running.ts';
import { stateFlag } from './start.ts';

/** The background process words its lines for a terminal that stays attached. */
const asDetached = (line: string): string =>
  line.replace(' Ctrl-C stops it.', '').replace('In another terminal:', 'Try it:');

/** Starts this CLI again in the background, shows what it reports, and comes back when it is ready. */
export async function startDetached(
  context: CommandContext,
  args: readonly string[],
  logFile: string,
  stateDir: string,
): Promise<number> {
  const { world } = context;
  const interrupted = world.interrupted();
  const background = await world.startBackground(args, logFile);
  let state = 'starting' as 'starting' | 'interrupted' | 'ended';
  // The background has its own session, which Ctrl-C does not reach. Closing the terminal (SIGHUP) leaves it running.
  void interrupted.then((name) => {
    if (state !== 'starting' || name === 'SIGHUP' || !world.processAlive(background.pid)) return;
    state = 'interrupted';
    world.signal(background.pid, 'SIGTERM');
  });
  const print = (line: string, as?: 'transient') =>
    context.json ? world.output.err(line) : world.output.out(line, as);
  const pulse = createPulse(() => print('  … still working', 'transient'), isReplaced(world, context.json));
  pulse.beat();
  const { ready, reason } = await background.follow((line) => {
    print(asDetached(line));
    pulse.beat();
  });
  pulse.rest();
  if (state === 'interrupted')
    throw new CliError('Interrupted. The local cloud was not started.', { code: 'interrupted' });
  state = 'ended';
  if (!ready) {
    throw new CliError(
      `The local cloud did not start: ${withoutFullStop(reason ?? 'it ended')}. Its log is ${logFile}.`,
      {
        code: 'not-started',
      },
    );
  }
  const status = await localStatus(world, stateDir);
  const document = { url: status.url, pid: background.pid, stateDir, log: logFile };
  const flag = stateFlag(world, stateDir);
  context.print(document, () => [
    `Running in the background (process ${background.pid}); log: ${logFile}`,
    `Stop it: npx --no-install nanny local stop${flag}`,
  ]);
  return 0;
}
