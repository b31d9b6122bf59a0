import { Argument } from 'commander';
import { labelsOf } from '../../../contracts/api/team-labels.ts';
import { parseLabelChanges } from '../../options/labels.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

export function defineLabel(define: Define): void {
  define(
    'label <tenant>',
    (command) =>
      command
        .description('add, change, remove or list individual labels')
        .addArgument(new Argument('[changes...]', 'key=value sets a label; key- removes one'))
        .addHelpText(
          'after',
          examples('label acme team=payments tier=gold', 'label acme tier-', 'label acme'),
        )
        .addHelpText(
          'after',
          notes('Other labels are kept, even if another user changes them at the same time.'),
        ),
    async (context, _options, tenantId, changes) => {
      const words = changes as unknown as string[];
      const labelChanges = parseLabelChanges(words);
      const api = await context.api();
      const { team, spec } =
        words.length === 0
          ? await api.call('getTenant', { tenantId })
          : (await api.call('patchTenant', { tenantId, body: { labelChanges } })).tenant;
      const labels = labelsOf(team, spec.labels);
      const lines = Object.entries(labels).map((label) => label.join('='));
      context.print({ tenantId, labels }, () =>
        lines.length === 0 ? [`Tenant "${tenantId}" has no labels.`] : lines,
      );
    },
  );
}
