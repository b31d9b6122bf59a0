import { shortTime } from '../../../client/text/spans.ts';
import type { SpecInput } from '../../../contracts/api/requests/spec-input.ts';
import { warnOfSoleMember } from '../../cost/sole-member.ts';
import { acceptSuspectOption, type SuspectOptions } from '../../options/accept-suspect.ts';
import { withClientCaFiles } from '../../options/client-ca-files.ts';
import { specOf, withSpecOptions } from '../../options/spec-options.ts';
import {
  type Changed,
  follow,
  progressLine,
  timeoutOption,
  type WaitOptions,
} from '../../options/waiting.ts';
import { plural } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { uploadForImport } from '../../snapshot/upload.ts';
import { CliError } from '../../system/errors.ts';
import type { ConfirmOptions } from '../../terminal/confirm.ts';
import { askToChange, confirmChange, findTenant } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecation } from '../../terminal/deprecations.ts';

interface CreateOptions extends WaitOptions, ConfirmOptions, SuspectOptions {
  readonly fromSnapshot?: string;
  readonly ifAbsent?: boolean;
}

function statusLine({ tenant: { tenantId, phase }, operation }: Changed): string {
  if (operation.endedAt !== undefined) return `Tenant "${tenantId}" is ${phase}.`;
  return operation.kind === 'create'
    ? `Tenant "${tenantId}" is ${phase}. Follow it: nanny create ${tenantId} --wait`
    : progressLine(operation);
}

/** Never changes a tenant that the command has not read, unless `--yes` is given. */
async function createOrChange(
  context: CommandContext,
  tenantId: string,
  body: { readonly spec: object },
  options: CreateOptions,
): Promise<{ changed: Changed; isChange: boolean }> {
  const api = await context.api();
  const put = (query: { ifAbsent?: 'true' } = {}) => api.call('putTenant', { tenantId, body, query });
  if (options.ifAbsent) return { changed: await put({ ifAbsent: 'true' }), isChange: false };
  const declared = Object.fromEntries(
    Object.entries(body.spec).filter(([, value]) => value !== undefined),
  ) as SpecInput;
  if (Object.keys(declared).length === 0) return { changed: await put(), isChange: false };

  let tenant = await findTenant(api, tenantId);
  if (tenant === undefined) {
    try {
      return { changed: await put({ ifAbsent: 'true' }), isChange: false };
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== 'already-exists') throw error;
    }
    tenant = await findTenant(api, tenantId);
  }
  if (tenant === undefined) {
    context.progress(`Tenant "${tenantId}" already exists, but cannot be read, so the changes are unknown.`);
    await askToChange(context, 'Change it?', options, true);
  }
  const isChange = tenant === undefined || (await confirmChange(context, api, tenant, declared, options));
  return { changed: await put(), isChange };
}

export function defineCreate(define: Define): void {
  define<CreateOptions>(
    'create <tenant>',
    (command) =>
      withSpecOptions(command, 'create')
        .description('create a tenant with a dedicated etcd cluster')
        .option(
          '--from-snapshot <file>',
          'import an etcd snapshot or a copy of member/snap/db from a file, - for standard input, or s3://bucket/key; may be gzip, zlib, zstd or zip',
        )
        .addOption(acceptSuspectOption('import a snapshot with the alarm CORRUPT'))
        .option('--if-absent', 'if the tenant exists, fail and change nothing')
        .option('-y, --yes', 'if the tenant exists, update it without prompting')
        .option('--wait', 'show progress and wait until the cluster is available')
        .addOption(timeoutOption())
        .addHelpText(
          'after',
          examples(
            'create acme --members 3 --wait',
            'create acme --if-absent --wait',
            'create acme --from-snapshot acme.db --wait',
            'create k8s --version 3.6 --size medium --storage 20 --quota 8GiB --auto-compaction off',
          ),
        ),
    async (context, options, tenantId) => {
      const api = await context.api();
      const begin = context.world.now().getTime();
      const spec = await withClientCaFiles(context.world, specOf('create', options) ?? {});
      const { fromSnapshot: from, acceptSuspect } = options;
      const snapshot =
        from === undefined
          ? undefined
          : await uploadForImport(context, api, { tenantId, spec, from, acceptSuspect });
      const body = { spec, ...(snapshot && { snapshot }) };
      let { changed, isChange } = await createOrChange(context, tenantId, body, options);
      warnOfDeprecation(context, changed.tenant);
      warnOfSoleMember(context, changed);
      if (options.wait) {
        context.progress(`${isChange ? 'Changing' : 'Creating'} "${tenantId}"`);
        const operation = await follow(context, api, changed.operation, options);
        changed = { tenant: await api.call('getTenant', { tenantId }), operation };
      }
      const took = shortTime(context.world.now().getTime() - begin);
      context.print(changed, () =>
        options.wait
          ? [
              `Tenant "${tenantId}" is ${changed.tenant.phase} after ${took}: ${plural(changed.tenant.members.length, 'member')}, etcd ${changed.tenant.version}`,
              ...changed.tenant.endpoints.map((endpoint) => `  ${endpoint}`),
              `Try it: nanny etcdctl ${tenantId} -- put hello world`,
            ]
          : [statusLine(changed)],
      );
    },
  );
}
