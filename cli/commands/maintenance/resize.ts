import { withClientCaFiles } from '../../options/client-ca-files.ts';
import { namesOfOptions, specOf, withSpecOptions } from '../../options/spec-options.ts';
import { type PaceOptions, submit, withPace } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import { confirmChange, planOf } from '../../terminal/confirm-change.ts';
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
      const wish = { action: 'change', spec: await withClientCaFiles(context.world, typed) } as const;
      const plan = await planOf(await context.api(), tenantId, wish);
      const [request] = await confirmChange(context, tenantId, wish, plan, options);
      await submit(
        context,
        options,
        tenantId,
        specRequest(tenantId, request!.spec, options, request!.query),
        {
          doing: 'Resizing',
          done: ({ spec: now }) =>
            `Tenant "${tenantId}" has size ${now.size}, ${now.storageGiB} GiB ${now.volume} and a quota of ${now.quotaMiB} MiB`,
        },
      );
    },
  );
}
