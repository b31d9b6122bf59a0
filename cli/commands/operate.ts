import { chooseVersion } from '../../lambdas/api/versions.ts';
import { routes } from '../../lambdas/api-client/generated/routes.ts';
import type { Api } from '../api.ts';
import { withClientCaFiles } from '../client-ca-files.ts';
import { type CommonOptions, examples } from '../context.ts';
import { warnOfDeprecated } from '../deprecations.ts';
import { UsageError } from '../errors.ts';
import { plural } from '../format.ts';
import { notes } from '../help-text.ts';
import { namesOfOptions, specOf, withSpecOptions } from '../spec-options.ts';
import { ask, type ConfirmOptions, withYes } from './confirm.ts';
import { findTenant, warnOfCutOff } from './confirm-change.ts';
import type { Define } from './index.ts';
import { type PaceOptions, submit, withPace } from './waiting.ts';

const specRequest = (
  tenantId: string,
  spec: Readonly<Record<string, unknown>>,
  { fast }: Pick<PaceOptions, 'fast'>,
) => routes.patchTenant({ tenantId, body: { spec, ...(fast && { fast }) } });

/** Operations on a running cluster. */
export function defineOperations(define: Define): void {
  define<PaceOptions>(
    'scale <tenant>',
    (command) =>
      withPace(withSpecOptions(command, 'scale'), 'all members are ready')
        .description('change the number of members to 1, 3 or 5')
        .addHelpText('after', examples('scale acme --members 5 --wait', 'scale acme --members 3')),
    async (context, options, tenantId) => {
      const spec = specOf('scale', options);
      if (spec === undefined)
        throw new UsageError(`Specify the number of members: nanny scale ${tenantId} --members 1, 3 or 5.`);
      await submit(context, options, tenantId, specRequest(tenantId, spec, options), {
        doing: 'Scaling',
        done: (tenant) => `Tenant "${tenantId}" has ${plural(tenant.members.length, 'member')}`,
      });
    },
  );

  define<PaceOptions & ConfirmOptions>(
    'resize <tenant>',
    (command) =>
      withPace(withYes(withSpecOptions(command, 'resize')), 'all members are replaced')
        .description('change size, storage or etcd limits by rolling replacement')
        .addHelpText(
          'after',
          examples('resize acme --size medium --wait', 'resize acme --storage 40 --quota 8GiB'),
        ),
    async (context, options, tenantId) => {
      const typed = specOf('resize', options);
      if (typed === undefined) throw new UsageError(`Specify what to change: ${namesOfOptions('resize')}.`);
      const spec = await withClientCaFiles(context.world, typed);
      const api = await context.api();
      const before = await findTenant(api, tenantId);
      if (before && (await warnOfCutOff(context, api, before, spec)))
        await ask(context, 'Change it?', options);
      await submit(context, options, tenantId, specRequest(tenantId, spec, options), {
        doing: 'Resizing',
        done: ({ spec: now }) =>
          `Tenant "${tenantId}" has size ${now.size}, ${now.storageGiB} GiB ${now.volume} and a quota of ${now.quotaMiB} MiB`,
      });
    },
  );

  define<PaceOptions & { version?: string }>(
    'upgrade <tenant>',
    (command) =>
      withPace(command, 'all members run the new version')
        .description('change the etcd version, or move to the newest image')
        .option(
          '--version <version>',
          'exact version, or a minor such as 3.6 for its newest patch release (default: the current minor)',
        )
        .addHelpText(
          'after',
          examples('upgrade acme', 'upgrade acme --version 3.7 --wait', 'upgrade acme --version 3.5.37'),
        )
        .addHelpText(
          'after',
          notes(
            'You can upgrade or downgrade by one minor version at a time, and only while all members are healthy. "nanny versions" lists the available versions.',
          ),
        ),
    async (context, options, tenantId) => {
      const version = await exactVersion(await context.api(), tenantId, options.version);
      warnOfDeprecated(context, [version]);
      await submit(context, options, tenantId, specRequest(tenantId, { version }, options), {
        doing: 'Changing the version of',
        done: (tenant) => `Tenant "${tenantId}" runs etcd ${tenant.version}`,
      });
    },
  );

  define<PaceOptions & { reason?: string }>(
    'replace <tenant> <member>',
    (command) =>
      withPace(command, 'the new member is ready and the old one is removed')
        .description('replace a member with a new one in the same zone')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText(
          'after',
          examples('replace acme mk3x9q2ab --wait', 'replace acme mk3x9q2ab --reason "slow disk"'),
        ),
    async (context, options, tenantId, member = '') => {
      const { reason, fast } = options;
      const body = { ...(reason !== undefined && { reason }), ...(fast && { fast }) };
      await submit(context, options, tenantId, routes.replaceMember({ tenantId, member, body }), {
        doing: `Replacing ${member} of`,
        done: () => `Member ${member} of "${tenantId}" is replaced`,
      });
    },
  );

  define<CommonOptions & { reason?: string }>(
    'pause <tenant>',
    (command) =>
      command
        .description('pause all automation, including repairs; etcd keeps serving')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText('after', examples('pause acme --reason "investigating"')),
    async (context, { reason }, tenantId) => {
      const api = await context.api();
      const body = reason === undefined ? {} : { reason };
      const changed = await api.call(routes.pauseTenant({ tenantId, body }));
      context.print(changed, () => [
        `Automation of "${tenantId}" is paused, including repairs. To resume it: nanny resume ${tenantId}`,
      ]);
    },
  );

  define(
    'resume <tenant>',
    (command) =>
      command.description('resume automation after a pause').addHelpText('after', examples('resume acme')),
    async (context, _options, tenantId) => {
      const api = await context.api();
      const changed = await api.call(routes.resumeTenant({ tenantId }));
      context.print(changed, () => [`Automation of "${tenantId}" has resumed.`]);
    },
  );
}

/** Resolves a minor to its newest available release, because the API treats any release of the minor as a match. */
async function exactVersion(api: Api, tenantId: string, wanted: string | undefined): Promise<string> {
  const current = async () => (await api.call(routes.getTenant({ tenantId }))).spec.version;
  const minor = wanted?.trim().replace(/^v/i, '') ?? (await current()).replace(/\.\d+$/, '');
  if (!/^\d+\.\d+$/.test(minor)) return minor;
  const versions = await api.call(routes.getVersions());
  const offered = versions.offered.map(({ version }) => version);
  const choice = chooseVersion({ default: versions.default, offered }, minor);
  if (choice.ok) return choice.version;
  if (wanted === undefined) return current();
  throw new UsageError(`Cannot change the version: ${choice.message}.`, ['version']);
}
