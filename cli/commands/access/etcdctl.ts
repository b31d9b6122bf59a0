import { Argument } from 'commander';
import { cachedClient, currentConnection } from '../../credentials/client-files.ts';
import { userName } from '../../credentials/user-name.ts';
import { routeTo } from '../../deployment/cell-endpoint.ts';
import { examples } from '../../output/help-text.ts';
import {
  checkThroughEndpoint,
  etcdctlArguments,
  etcdctlEnvironment,
  urlsFor,
} from '../../programs/etcdctl.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

const hour = 3600;

export function defineEtcdctl(define: Define): void {
  let typed: readonly string[] = [];
  define<CommonOptions & { user: string }>(
    'etcdctl <tenant>',
    (command) =>
      command
        .description('run etcdctl against a tenant with a short-lived certificate')
        .addArgument(new Argument('[args...]', 'arguments for etcdctl'))
        .option('--user <name>', 'user name in the client certificate', userName, 'root')
        // Unknown options, and everything after `--`, are passed to etcdctl.
        .allowUnknownOption()
        .hook('preAction', ({ parent }) => {
          typed = parent!.args;
        })
        .addHelpText(
          'after',
          examples(
            'etcdctl acme -- put hello world',
            'etcdctl acme -- get --prefix /config/ --keys-only',
            'etcdctl acme -- member list -w table',
            'etcdctl acme -- snapshot save acme.db',
          ),
        ),
    async (context, options, tenantId, rest) => {
      const args = etcdctlArguments(typed, rest as unknown as string[], context.json ? ['-w', 'json'] : []);
      const api = await context.api();
      const { world } = context;
      const [connection, tenant] = await Promise.all([
        currentConnection(api, tenantId),
        api.call('getTenant', { tenantId }),
      ]);
      const route = await routeTo(world, connection, tenant);
      const note = route.isThroughEndpoint ? checkThroughEndpoint(args, tenantId) : undefined;
      if (note !== undefined) context.progress(note);
      const etcdUser = tenant.spec.auth === 'on' ? { createUser: 'never' as const } : {};
      const files = await cachedClient(world, api, connection, {
        user: options.user,
        ttlSeconds: hour,
        etcdUser,
      });
      const { etcdctl } = await world.etcdBinaries(tenant.version, context.progress);
      return world.run(
        etcdctl,
        args,
        etcdctlEnvironment(world.env, urlsFor(args, route, tenant), files, args),
      );
    },
  );
}
