import { shellWord } from '../../lambdas/features/connection/shell-word.ts';
import { type CommonOptions, examples } from '../context.ts';
import { UsageError } from '../errors.ts';
import { notes } from '../help-text.ts';
import { localControl } from '../local/local-target.ts';
import type { Define } from './index.ts';

/** The commands that stand in for a user's own IAM and DNS. */
export function defineLocalAccess(define: Define): void {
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
      const { environmentOf } = await import('../local/environment.ts');
      const variables = await environmentOf(context.world, stateDir, options.policy);
      context.print({ variables }, () =>
        Object.entries(variables).map(([name, value]) => ({
          verbatim: value === null ? `unset ${name}` : `export ${name}=${shellWord(value)}`,
        })),
      );
    },
  );

  define<CommonOptions & { delete?: boolean }>(
    'cname <name> [target]',
    (command) =>
      command
        .description("point a DNS name of your own at a tenant's DNS name")
        .option('--delete', 'delete the record')
        .addHelpText(
          'after',
          `${examples(
            'local cname etcd.acme.example.com acme.c1.etcd-nanny.internal',
            'local cname etcd.acme.example.com --delete',
          )}\n${notes('The target can be a tenant of this local cloud or of its peer.')}`,
        ),
    async (context, options, givenName = '', givenTarget) => {
      if ((givenTarget === undefined) !== (options.delete === true))
        throw new UsageError('Give either a target or --delete.');
      const { deleteCname, dnsName, setCname } = await import('../local/cname.ts');
      const name = dnsName(givenName);
      const target = givenTarget === undefined ? undefined : dnsName(givenTarget);
      const { stateDir } = await localControl(context.world, options);
      if (target === undefined) {
        await deleteCname(context.world, stateDir, name);
        return context.print({ name, target: null, addresses: [] }, () => [`Deleted the record of ${name}.`]);
      }
      const addresses = await setCname(context.world, stateDir, name, target);
      context.print({ name, target, addresses }, () => [
        `${name} points to ${target}: ${addresses.join(', ')}`,
      ]);
    },
  );
}
