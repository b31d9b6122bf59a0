import { expect, test } from 'vitest';
import { runbookOf } from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';

test('an alarm names the command that prints its runbook', () => {
  expect(runbookOf('docs/runbooks', 'README')).toBe(
    'docs/runbooks/README.md (To read it, run: nanny docs runbooks/README)',
  );
});

test('an alarm with a runbook URL of your own has only that URL', () => {
  expect(runbookOf('https://example.com/docs/runbooks/', 'README')).toBe(
    'https://example.com/docs/runbooks/README.md',
  );
});
