import { shortTime } from '../../../client/text/spans.ts';
import { changesText } from '../../apply/show.ts';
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
import { CliError, UsageError } from '../../system/errors.ts';
import type { ConfirmOptions } from '../../terminal/confirm.ts';
import { confirmChange, effectLines, hasLaterWork, planOf } from '../../terminal/confirm-change.ts';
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

/** Creates the tenant, or else changes it by a confirmed plan. */
async function createOrChange(
  context: CommandContext,
  tenantId: string,
  body: { readonly spec: object },
  options: CreateOptions,
): Promise<{ changed: Changed; isChange: boolean }> {
  const api = await context.api();
  try {
    const changed = await api.call('putTenant', { tenantId, query: { ifAbsent: 'true' }, body });
    for (const line of effectLines(changed)) context.progress(line);
    return { changed, isChange: false };
  } catch (error) {
    if (options.ifAbsent || !(error instanceof CliError) || error.code !== 'already-exists') throw error;
  }
  const put = (query: { ifPlan?: string }, sent = body) =>
    api.call('putTenant', { tenantId, query, body: sent });
  if (Object.values(body.spec).every((value) => value === undefined))
    return { changed: await put({}), isChange: false };
  // No option lists users, so this command does not declare that there are none.
  const wish = { action: 'declare', spec: body.spec, keepUsers: true } as const;
  const plan = await planOf(api, tenantId, wish);
  if (plan && hasLaterWork(plan)) {
    throw new UsageError(
      `Nothing was changed. The version changes in an operation of its own. To run both: nanny update ${tenantId} --wait, with the same options.`,
    );
  }
  if (plan?.action === 'change')
    context.progress(`Tenant "${tenantId}" already exists. Changes: ${changesText('change', plan.changes)}`);
  const requests = await confirmChange(context, tenantId, wish, plan, options);
  const request = requests.pop();
  for (const { spec, query } of requests)
    await follow(context, api, (await put(query, { ...body, spec })).operation, options);
  // The whole declaration is sent, so that the answer names any operation that still works on it.
  return { changed: await put(request?.query ?? { ifPlan: 'none' }), isChange: request !== undefined };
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
        changed = { ...changed, tenant: await api.call('getTenant', { tenantId }), operation };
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
