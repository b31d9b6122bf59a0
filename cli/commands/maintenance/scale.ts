import { warnOfSoleMember } from '../../cost/sole-member.ts';
import { specOf, withSpecOptions } from '../../options/spec-options.ts';
import { type PaceOptions, submit, withPace } from '../../options/waiting.ts';
import { plural } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { effectLines } from '../../terminal/confirm-change.ts';
import type { Define } from '../../terminal/define.ts';
import { specRequest } from './shared.ts';

export function defineScale(define: Define): void {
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
        async note(changed) {
          warnOfSoleMember(context, changed);
          return effectLines(changed)[0];
        },
        done: (tenant) => `Tenant "${tenantId}" has ${plural(tenant.members.length, 'member')}`,
      });
    },
  );
}
