import { relativeTime } from '../../../client/text/spans.ts';
import { labelsText } from '../../../contracts/spec/labels.ts';
import { plural, table } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';
import { chooseBucket, listSource } from './shared.ts';

export function defineSources(define: Define): void {
  define(
    'sources [bucket]',
    (command) =>
      command
        .description("list the tenants in another deployment's backup bucket")
        .addHelpText('after', examples('sources', 'sources etcd-nanny-111122223333-us-west-2')),
    async (context, _options, given) => {
      const api = await context.api();
      const bucket = await chooseBucket(api, given);
      const { items, unreadable } = await listSource(api, bucket);
      const now = context.world.now();
      context.print({ bucket, items, unreadable }, () => [
        `Bucket ${bucket}: ${plural(items.length, 'tenant')}`,
        ...table(
          ['TENANT', 'PHASE', 'DESCRIBED', 'LABELS', 'LAST DRILL'],
          items.map(({ tenantId, phase, describedAt, labels, drill }) => [
            ...[tenantId, phase, relativeTime(describedAt, now), labelsText(labels)],
            drill === null ? '-' : `${drill.state}, ${relativeTime(drill.at, now)}: ${drill.message}`,
          ]),
        ),
        ...items.flatMap(({ tenantId, kept = [] }) =>
          kept.map(
            ({ backup, until }) => `${tenantId} keeps the snapshot ${backup} until ${until.slice(0, 10)}.`,
          ),
        ),
        ...unreadable.map(({ problem }) => problem),
      ]);
    },
  );
}
