import { withClientCaFiles } from '../../options/client-ca-files.ts';
import { namesOfOptions, specOf, withSpecOptions } from '../../options/spec-options.ts';
import { type PaceOptions, submit, withPace } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { ask, type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import { findTenant, warnOfCutOff } from '../../terminal/confirm-change.ts';
import type { Define } from '../../terminal/define.ts';
import { specRequest } from './shared.ts';

export function defineResize(define: Define): void {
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
}
