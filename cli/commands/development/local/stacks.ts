import { localControl } from '../../../local/local-target.ts';
import { table } from '../../../output/format.ts';
import { examples } from '../../../output/help-text.ts';
import { CliError } from '../../../system/errors.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { type StackDocument, stackLines } from './shared.ts';

export function defineLocalStacks(define: Define): void {
  define<CommonOptions & { stack?: string }>(
    'stacks',
    (command) =>
      command
        .description("list the local cloud's stacks")
        .option('--stack <name>', 'show the outputs of this stack')
        .addHelpText(
          'after',
          examples('local stacks', 'local stacks --stack etcd-nanny-state', 'local stacks --json'),
        ),
    async (context, options) => {
      const wanted = options.stack;
      const control = await localControl(context.world, options);
      const all = await control.get<{ stacks: StackDocument[]; builtIn?: StackDocument[] }>('stacks');
      const isWanted = ({ name }: StackDocument) => wanted === undefined || name === wanted;
      const [stacks, builtIn] = [all.stacks.filter(isWanted), (all.builtIn ?? []).filter(isWanted)];
      const shown = [...builtIn, ...stacks];
      if (wanted !== undefined && shown.length === 0)
        throw new CliError(`The local cloud has no stack "${wanted}". List them: nanny local stacks`, {
          code: 'not-found',
        });
      context.print({ stacks, builtIn }, () =>
        wanted === undefined
          ? table(
              ['STACK', 'STATUS', 'RESOURCES', 'SOURCE'],
              shown.map((stack) => [
                ...[stack.name, stack.status, String(stack.resources.length)],
                builtIn.includes(stack) ? 'built-in' : 'local deploy',
              ]),
            )
          : shown.flatMap(stackLines),
      );
    },
  );
}
