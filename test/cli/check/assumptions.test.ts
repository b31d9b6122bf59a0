import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { judgeAssumptions, judges, readAssumptions } from '../../../cli/check/full/assumptions.ts';
import { publishedGaps } from '../../../cli/check/full/published-gaps.ts';
import { conclusion, reportText } from '../../../cli/check/full/report.ts';
import { steps, upgradePair } from '../../../cli/check/full/steps.ts';

const page = readFileSync(new URL('../../../docs/development/aws.md', import.meta.url), 'utf8');
const assumptions = readAssumptions(page);

test('the report has every row of docs/development/aws.md that no source settles, in its words', () => {
  const [, table = ''] = page.split('## Not settled by any source');
  const rows = table.split('\n').filter((line) => /^\| (?!assumption|---)/.test(line));
  expect(assumptions).toHaveLength(rows.length);
  expect(assumptions.length).toBeGreaterThan(5);
  const text = reportText({
    at: '2026-12-19T18:00:00.000Z',
    url: 'https://api',
    region: 'eu-west-1',
    version: '0.1.0',
    steps: [{ id: 'create', title: 'Create', outcome: 'done', says: '3 members', seconds: 61 }],
    assumptions: judgeAssumptions(assumptions, {}),
  });
  for (const { assumption, where, shows } of assumptions) {
    expect(text).toContain(assumption);
    expect(text).toContain(shows);
    expect(where).not.toBe('');
  }
});

test('each assumption that a run can judge is exactly one row of docs/development/aws.md', () => {
  for (const words of Object.keys(judges))
    expect([words, assumptions.filter(({ assumption }) => assumption.includes(words)).length]).toEqual([
      words,
      1,
    ]);
});

test('the report says of each assumption whether it held', () => {
  const verdicts = judgeAssumptions(assumptions, {
    logsFiltered: true,
    diskCopy: { sizeGiB: 10, snapshotGiB: 10, initializationRate: undefined },
    stoppedTask: { stopMs: 211_000 },
  });
  const about = (words: string) => verdicts.find(({ assumption }) => assumption.includes(words));
  expect(about('one excluded phrase')).toMatchObject({ held: true });
  expect(about('within 210 seconds')).toMatchObject({ saw: 'a stop took 211 s' });
  for (const words of ['larger than its snapshot', 'within 210 seconds'])
    expect([words, about(words)?.held]).toEqual([words, false]);
  expect(about('host is suspended')).toMatchObject({ held: undefined, saw: 'not shown by this run' });
});

test('a contradicted assumption fails a run whose steps have all passed', () => {
  const steps = [{ id: 'create', title: 'Create', outcome: 'done' }];
  const concluded = (evidence: object) =>
    conclusion({ steps, route: 'direct', assumptions: judgeAssumptions(assumptions, evidence) });
  expect(concluded({ logsFiltered: true }).well).toBe(true);
  expect(concluded({ logsFiltered: false })).toEqual({
    well: false,
    lines: [expect.stringContaining('one excluded phrase')],
  });
});

test('a run without a route to etcd says that it has verified no data', () => {
  expect(conclusion({ steps: [], assumptions: [], route: null }).lines.join(' ')).toMatch(
    /No data was written or verified.*--via/,
  );
});

test('the manual has a gap for each step that is compared with one', () => {
  const gaps = publishedGaps(
    readFileSync(new URL('../../../docs/reference/recovery-times.md', import.meta.url), 'utf8'),
  );
  expect(steps.map(({ id }) => id).filter((id) => gaps[id]! > 0)).toEqual(['heal', 'patch', 'kept']);
});

test('the report names no account, caller, address or secret, but keeps the cause of a failure', () => {
  const secrets = [
    '210987654321',
    'AWSReservedSSO_Ops',
    'ada',
    'a1b2c3d4e5',
    'ASIAQWERTYUIOPASDFGH',
    'wJalr/K7MDENG',
    '10.1.2.3',
    'our-backups',
    'Zq9'.repeat(50),
  ];
  const says = [
    'User: arn:aws:sts::210987654321:assumed-role/AWSReservedSSO_Ops/ada@example.com is not authorized to perform: ecs:StopTask',
    'https://a1b2c3d4e5.execute-api.eu-west-1.amazonaws.com refuses ASIAQWERTYUIOPASDFGH with wJalr/K7MDENG from 10.1.2.3',
    'arn:aws:execute-api:eu-west-1:210987654321:a1b2c3d4e5/$default, 210987654321.dkr.ecr, cdk-assets-210987654321-eu-west-1',
    `s3://our-backups/c1, ada@example.com. Encoded authorization failure message: ${'Zq9'.repeat(50)}`,
  ].join('\n');
  const text = reportText(
    {
      at: '2026-12-19T18:00:00.000Z',
      url: 'https://a1b2c3d4e5.execute-api.eu-west-1.amazonaws.com',
      region: 'eu-west-1',
      version: '0.1.0',
      steps: [{ id: 'heal', title: 'Repair', outcome: 'failed', says, seconds: 1 }],
      assumptions: judgeAssumptions(assumptions, { policyErrors: [says] }),
      diagnostics: [says],
      logs: [{ title: says, lines: [says] }],
    },
    { secret: 'wJalr/K7MDENG', bucket: 'our-backups' },
  );
  expect(secrets.filter((secret) => new RegExp(`\\b${secret}\\b`).test(text))).toEqual([]);
  expect(text).toContain('is not authorized to perform: ecs:StopTask');
});

test('nanny check --full patches within a minor that offers two versions, else to the next minor', () => {
  expect(upgradePair(['3.5.30', '3.6.15', '3.6.18', '3.7.5'])).toEqual({ from: '3.6.15', to: '3.6.18' });
  expect(upgradePair(['3.6.18', '3.7.5'])).toEqual({ from: '3.6.18', to: '3.7.5' });
  expect(upgradePair(['3.5.37', '3.7.5'])).toEqual({ from: '3.7.5' });
  expect(upgradePair(['3.6.18'])).toEqual({ from: '3.6.18' });
  expect(upgradePair([])).toBeUndefined();
});
