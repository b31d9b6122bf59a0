import { readCloudFile, stateDirOf } from '../../../deployment/target.ts';
import { stopLocal } from '../../../local/running.ts';
import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalStop(define: Define): void {
  define(
    'stop',
    (command) =>
      command
        .description('stop the local cloud; tenants and their data are kept')
        .addHelpText('after', examples('local stop', 'local stop --state /tmp/second')),
    async (context, options) => {
      const stateDir = stateDirOf(context.world, options.state);
      const file = await readCloudFile(stateDir);
      const stopped = await stopLocal(context.world, stateDir);
      context.print({ stopped, stateDir, ...(file ? { pid: file.pid } : {}) }, () => [
        stopped
          ? `The local cloud at ${file?.url} has stopped. Its state stays in ${stateDir}.`
          : `No local cloud is up with its state in ${stateDir}.`,
      ]);
    },
  );
}
