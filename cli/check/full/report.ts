import { shortTime } from '../../../client/text/spans.ts';
import { oneLine } from '../../../contracts/api/plain-text.ts';
import { isLoopback } from '../../deployment/target.ts';
import type { Verdict } from './assumptions.ts';
import type { Workload } from './data/workload.ts';
import type { LogExcerpt } from './logs.ts';
import { redact } from './redact.ts';
import type { StepResult } from './run.ts';

export interface Report {
  readonly at: string;
  readonly url: string;
  readonly region: string;
  readonly version: string;
  readonly steps: readonly StepResult[];
  readonly assumptions: readonly Verdict[];
  /** After a failure: the state and the latest events of the tenants. */
  readonly diagnostics?: readonly string[];
  /** How the run reached etcd; null if it did not, and so verified no data. */
  readonly route: Workload['route'];
  readonly logs?: readonly LogExcerpt[];
}

/** Whether the run has passed, and the reasons. */
export function conclusion({ steps, assumptions, route }: Report): { well: boolean; lines: string[] } {
  const named = (outcome: StepResult['outcome']) =>
    steps
      .filter((step) => step.outcome === outcome)
      .map(({ title }) => `"${title}"`)
      .join(', ');
  const [failed, skipped] = [named('failed'), named('left out')];
  const problems = [
    ...(failed ? [`Failed: ${failed}.`] : skipped ? [`Not run: ${skipped}.`] : []),
    ...assumptions
      .filter(({ held }) => held === false)
      .map(({ assumption, saw }) => `An assumption about AWS did not hold (${saw}): ${assumption}.`),
  ];
  if (problems.length > 0) return { well: false, lines: problems };
  const data =
    route === null
      ? 'No data was written or verified, because this machine does not reach the tenant. Run the check in its network, or name an instance for a tunnel with --via.'
      : 'The keys were verified after each step.';
  return { well: true, lines: ['All steps passed, and all resources were removed.', data] };
}

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ');
const row = (...cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |`;

const heldWord = ({ held }: Verdict): string =>
  held === undefined ? '–' : held ? 'held' : '**did not hold**';

/**
 * The report as Markdown, to be attached to an issue.
 * @param known values to remove from it, as for `redact`
 */
export function reportText(report: Report, known: Parameters<typeof redact>[1] = {}): string {
  const { at, url, region, version, steps, assumptions, diagnostics = [], logs = [] } = report;
  const safe = (text: string): string => redact(text, known);
  const seconds = steps.reduce((sum, step) => sum + step.seconds, 0);
  const isLocal = URL.canParse(url) && isLoopback(new URL(url).hostname);
  // A line is shortened last, because a part of a secret might not be recognized.
  const quoted = (line: string): string => `    ${oneLine(safe(line)).slice(0, 1_500)}`;
  const wrong = assumptions.filter(({ held }) => held === false);
  return [
    '# Acceptance run of etcd-nanny',
    '',
    `${at}, ${isLocal ? 'the local cloud' : 'AWS'}, ${region}, etcd-nanny ${version}, ${shortTime(seconds * 1000)}.`,
    '',
    ...conclusion(report).lines.map(safe),
    '',
    'Account IDs, user names, addresses and credentials have been removed. Read the report before you attach it to an issue.',
    '',
    row('step', 'outcome', 'took', ''),
    row('---', '---', '---', '---'),
    ...steps.map((step) =>
      row(
        step.title,
        step.outcome,
        step.outcome === 'left out' ? '' : shortTime(step.seconds * 1000),
        safe(step.says),
      ),
    ),
    '',
    ...dataSection(report),
    ...(diagnostics.length === 0
      ? []
      : ['## The tenants before their deletion', '', ...diagnostics.map(quoted), '']),
    '## Assumptions about AWS',
    '',
    ...(isLocal
      ? [
          'This run used the local cloud, which is built on these same assumptions. It is no evidence about AWS.',
          '',
        ]
      : []),
    `The assumptions that no source settles (docs/development/aws.md), and what this run observed. ${wrong.length === 0 ? 'This run contradicts none of them.' : 'Please report those that did not hold.'}`,
    '',
    row('assumption', '', 'seen', 'how to settle it, or the consequence'),
    row('---', '---', '---', '---'),
    ...assumptions.map(
      (one) =>
        // The cells of the page are Markdown already.
        `| ${one.assumption} | ${heldWord(one)} | ${cell(safe(one.saw))} | ${one.held === undefined ? one.shows : one.held ? '' : one.ifWrong} |`,
    ),
    '',
    ...logs.flatMap(({ title, lines }) => [`## Log: ${safe(title)}`, '', ...lines.map(quoted), '']),
  ].join('\n');
}

function dataSection({ steps, route }: Report): string[] {
  if (route === null) return [];
  return [
    '## Data and write gaps',
    '',
    `One client per tenant wrote a key every 0.2 s, ${route === 'tunnel' ? 'through a tunnel' : 'directly'}. The published gaps (docs/reference/recovery-times.md) are for a larger database on the local cloud. A longer gap does not fail the run.`,
    '',
    row('step', 'keys verified', 'longest gap', 'published'),
    row('---', '---:', '---:', '---:'),
    ...steps
      .filter(({ keys }) => keys !== undefined)
      .map(({ title, keys, gapSeconds, publishedGapSeconds: published }) =>
        row(title, String(keys), `${gapSeconds} s`, published === undefined ? '' : `${published} s`),
      ),
    '',
  ];
}
