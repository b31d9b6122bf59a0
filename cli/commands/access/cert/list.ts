import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';
import { list } from './shared.ts';

export function defineCertList(define: Define): void {
  define(
    'list <tenant>',
    (command) =>
      command
        .description('list the client certificates that have not expired')
        .addHelpText('after', examples('cert list acme')),
    (context, _options, tenantId) => list(context, tenantId),
  );
}
