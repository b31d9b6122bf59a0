import { resolve } from 'node:path';
import { localControl } from '../../../local/local-target.ts';
import { examples } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { follow, listed, stackLines } from './shared.ts';

export function defineLocalDeploy(define: Define): void {
  define<CommonOptions & { stack?: string }>(
    'deploy <directory>',
    (command) =>
      command
        .description('deploy a synthesized CDK app (its cdk.out) to the local cloud, or update it')
        .option('--stack <name>', 'deploy only this stack')
        .addHelpText('after', examples('local deploy ../my-app/cdk.out', 'local deploy cdk.out --stack app')),
    async (context, options, directory) => {
      const control = await localControl(context.world, options);
      const { stacks } = await control.post<{ stacks: string[] }>('stacks', {
        directory: resolve(context.world.cwd, directory ?? ''),
        ...(options.stack === undefined ? {} : { stack: options.stack }),
      });
      for (const name of stacks) await follow(context, control, name);
      const all = (await listed(control)).filter(({ name }) => stacks.includes(name));
      context.print({ stacks: all.map(({ events: _, ...stack }) => stack) }, () => all.flatMap(stackLines));
    },
  );
}
