import { localControl } from '../../../local/local-target.ts';
import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';
import { follow } from './shared.ts';

export function defineLocalDestroy(define: Define): void {
  define(
    'destroy <stack>',
    (command) =>
      command
        .description('delete a deployed stack; for a built-in stack, only check that it could be deleted')
        .addHelpText('after', examples('local destroy app', 'local destroy etcd-nanny-control-plane')),
    async (context, options, stack = '') => {
      const control = await localControl(context.world, options);
      const { rehearsal } = await control.post<{ rehearsal: boolean }>('stacks/destroy', { stack });
      if (!rehearsal) await follow(context, control, stack);
      context.print({ stack, rehearsal, status: rehearsal ? 'COULD_BE_DELETED' : 'DELETE_COMPLETE' }, () => [
        rehearsal
          ? `${stack} could be deleted. Nothing was done: to remove a built-in stack, delete the state directory.`
          : `${stack}: DELETE_COMPLETE`,
      ]);
    },
  );
}
