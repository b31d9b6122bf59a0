import { shellWord } from '../../../../contracts/api/shell-word.ts';
import { localControl } from '../../../local/local-target.ts';
import { examples, notes } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalEnv(define: Define): void {
  define<CommonOptions & { policy?: string }>(
    'env',
    (command) =>
      command
        .description('print shell variables that point nanny and AWS clients at the local cloud')
        .option(
          '--policy <file>',
          'allow only what this IAM policy or statement allows (default: everything)',
        )
        .addHelpText(
          'after',
          `${examples('local env', 'local env --policy acme.json')}\n${notes(
            'Pass the output to eval. Credentials with a policy expire after 12 hours, or when the local cloud stops.',
            'In the policy, the placeholders <region>, <account> and <api id> match any value.',
          )}`,
        ),
    async (context, options) => {
      const { stateDir } = await localControl(context.world, options);
      // Loaded lazily because it imports an AWS client.
      const { environmentOf } = await import('../../../local/environment.ts');
      const variables = await environmentOf(context.world, stateDir, options.policy);
      context.print({ variables }, () =>
        Object.entries(variables).map(([name, value]) => ({
          verbatim: value === null ? `unset ${name}` : `export ${name}=${shellWord(value)}`,
        })),
      );
    },
  );
}
