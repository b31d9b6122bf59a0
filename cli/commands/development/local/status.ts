import { stateDirOf } from '../../../deployment/target.ts';
import { localStatus } from '../../../local/running.ts';
import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalStatus(define: Define): void {
  define(
    'status',
    (command) =>
      command
        .description('show whether the local cloud is running')
        .addHelpText('after', examples('local status', 'local status --json')),
    async (context, options) => {
      const stateDir = stateDirOf(context.world, options.state);
      const status = await localStatus(context.world, stateDir);
      context.print(status, () => [
        status.running
          ? `The local cloud is up at ${status.url} (process ${status.pid}, state in ${stateDir}).`
          : `No local cloud is up with its state in ${stateDir}. Start it: npm start`,
      ]);
      return status.running ? 0 : 1;
    },
  );
}
