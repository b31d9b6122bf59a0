import { InvalidArgumentError, Option } from 'commander';
import { oneLine } from '../../../contracts/api/plain-text.ts';
import { type SizeClass, sizesInOrder } from '../../../contracts/spec/spec.ts';
import type { Check } from '../../check/finding.ts';
import { collect, wholeNumber } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import { exitCodes, UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface CheckOptions extends CommonOptions {
  readonly pre?: boolean;
  readonly context?: readonly string[];
  readonly tenants?: number;
  readonly size?: SizeClass;
  readonly alert?: boolean;
  readonly full?: boolean;
  readonly yes?: boolean;
  readonly report?: string;
  readonly via?: string;
}

export function defineCheck(define: Define): void {
  define<CheckOptions>(
    'check',
    (command) =>
      command
        .description('diagnose a deployment or AWS account and suggest fixes')
        .option('--pre', 'check the prerequisites of the AWS account before deploying')
        .option(
          '-c, --context <key=value>',
          'with --pre: a deployment setting, as for cdk deploy (repeatable)',
          collect,
        )
        .option(
          '--tenants <n>',
          'with --pre: number of tenants to plan for (default: 10; in a trial, 1)',
          wholeNumber,
        )
        .addOption(
          new Option(
            '--size <size>',
            'with --pre: size of these tenants (default: small; in a trial, micro)',
          ).choices(sizesInOrder),
        )
        .addOption(
          new Option('--alert', 'send a test alert by the route of an outage').conflicts(['pre', 'full']),
        )
        .option('--full', 'run an acceptance test with two temporary tenants')
        .option('-y, --yes', 'with --full: confirm the test and its cost')
        .option('--report <file>', 'with --full: report file (default: nanny-check-<date>.md)')
        .option(
          '--via <instance>',
          'with --full: reach the tenants through this SSM-managed EC2 instance',
          instanceId,
        )
        .addHelpText(
          'after',
          `${examples('check --pre --region eu-west-1 -c egress=single-nat', 'check', 'check --json', 'check --alert', 'check --full --yes')}\n` +
            notes(
              'The checks use your AWS credentials and are read-only, except with --alert and --full. Exit code 0 means that every check ran and found no problem.',
            ),
        ),
    async (context, options) => {
      if (options.pre && options.full)
        throw new UsageError(
          '--pre and --full cannot be combined: use --pre before a deploy and --full after it.',
        );
      // Loaded lazily because the checks import a dozen AWS clients.
      if (options.pre) {
        const [{ preView }, { preChecksFor }] = await Promise.all([
          import('../../check/pre/view.ts'),
          import('../../check/pre/checks.ts'),
        ]);
        const view = await preView(context.world, options);
        return checkAll(context, preChecksFor(view.config), view);
      }
      if (options.alert) return (await import('../../check/full/alert.ts')).sendTestAlert(context);
      const api = await context.api();
      if (options.full) return (await import('../../check/full/command.ts')).runFull(context, api, options);
      const [{ deployedView }, { deployedChecksFor }] = await Promise.all([
        import('../../check/deployed/view.ts'),
        import('../../check/deployed/checks.ts'),
      ]);
      const view = deployedView(context.world, api);
      return checkAll(context, await deployedChecksFor(view), view);
    },
  );
}

/** Prints each finding as it arrives. With --json the findings go to stderr, and the document follows at the end. */
async function checkAll<View>(
  { world, json, print, progress }: CommandContext,
  checks: readonly Check<View>[],
  view: View,
): Promise<number> {
  const [{ runChecks }, { findingLines, allPassed, summary }] = await Promise.all([
    import('../../check/run-checks.ts'),
    import('../../check/show.ts'),
  ]);
  const findings = await runChecks(checks, view, (finding) => {
    for (const line of findingLines(finding)) json ? progress(line) : world.output.out(oneLine(line));
  });
  const well = allPassed(findings);
  print({ well, findings }, () => ['', summary(findings, checks.length - findings.length)]);
  return well ? exitCodes.done : exitCodes.failed;
}

/** The API would refuse a wrong ID only after the run has created its tenant. */
function instanceId(text: string): string {
  if (/^m?i-[0-9a-f]{8,17}$/.test(text.trim())) return text.trim();
  throw new InvalidArgumentError('It must be the ID of an instance, such as i-0123456789abcdef0.');
}
