import { chooseVersion } from '../../../contracts/api/requests/choose-version.ts';
import { readVersion } from '../../../contracts/api/values/spec-values.ts';
import type { Api } from '../../deployment/api.ts';
import { type PaceOptions, submit, withPace } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecated } from '../../terminal/deprecations.ts';
import { specRequest } from './shared.ts';

export function defineUpgrade(define: Define): void {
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
}

/** Resolves a minor to its newest available release, because the API treats any release of the minor as a match. */
async function exactVersion(api: Api, tenantId: string, wanted: string | undefined): Promise<string> {
  const current = async () => (await api.call('getTenant', { tenantId })).spec.version;
  const minor = wanted === undefined ? (await current()).replace(/\.\d+$/, '') : readVersion(wanted);
  if (!/^\d+\.\d+$/.test(minor)) return minor;
  const versions = await api.call('getVersions');
  const offered = versions.offered.map(({ version }) => version);
  const choice = chooseVersion({ default: versions.default, offered }, minor);
  if (choice.ok) return choice.version;
  if (wanted === undefined) return current();
  throw new UsageError(`Cannot change the version: ${choice.message}.`, ['version']);
}
