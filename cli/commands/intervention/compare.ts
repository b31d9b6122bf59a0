import { resolve } from 'node:path';
import type { ValueOptions } from '../../../client/text/data/documents.ts';
import {
  dataContextOf,
  limitOption,
  notEmpty,
  valueOptionsOf,
  withValueOptions,
} from '../../options/data.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function defineCompare(define: Define): void {
  define<CommonOptions & ValueOptions & { readonly limit: number; readonly out?: string }>(
    'compare <tenant>',
    (command) =>
      withValueOptions(
        command
          .description("show the keys in which the members' data differs")
          .option('--out <directory>', "also save each member's snapshot in this directory", notEmpty)
          .addOption(limitOption('keys to list', 100)),
      )
        .addHelpText('after', examples('compare acme', 'compare acme --values', 'compare acme --out copies'))
        .addHelpText(
          'after',
          notes(
            'The command reads the snapshots that the repair saves if it cannot tell which copy is right. To keep one of the copies, run "nanny trust".',
          ),
        ),
    async (context, options, tenantId) => {
      const { compareMembers } = await import('../../data/member-copies.ts');
      const document = await compareMembers(await dataContextOf(context), tenantId, {
        ...valueOptionsOf(options),
        limit: options.limit,
        out: options.out && resolve(context.world.cwd, options.out),
      });
      const { compareLines } = await import('../../terminal/show-copies.ts');
      context.print(document, () => compareLines(document));
    },
  );
}
