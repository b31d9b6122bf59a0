import { examples } from '../../../output/help-text.ts';
import type { Define } from '../../../terminal/define.ts';
import { type IssueOptions, issue, withIssueOptions } from './shared.ts';

export function defineCertIssue(define: Define): void {
  define<IssueOptions>(
    'issue <tenant>',
    (command) =>
      withIssueOptions(command)
        .description('issue a client certificate')
        .addHelpText(
          'after',
          examples(
            'cert issue acme --user alice --ttl 24h --out ./alice',
            'cert issue acme --user alice --csr alice.csr > alice.pem',
          ),
        ),
    issue,
  );
}
