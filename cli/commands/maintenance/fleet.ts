import type { Command } from 'commander';
import { type Answer, type RequestFor, requestFor } from '../../../client/api/request.ts';
import { followRollout } from '../../fleet/follow.ts';
import { previewLines, readPreview } from '../../fleet/preview.ts';
import { type ExplainingParser, minutes, timeout } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecated } from '../../terminal/deprecations.ts';
import { fleetLines, queueLines, zoneSummaryLines } from '../../terminal/show-fleet.ts';
import { readZones } from '../intervention/zone.ts';

interface WaitOptions extends CommonOptions {
  readonly wait?: boolean;
  readonly timeout?: number;
}

interface PatchOptions extends WaitOptions {
  readonly version?: string;
  readonly canary?: string[];
  readonly bakeMinutes?: number;
  readonly fast?: boolean;
  readonly ignoreWindows?: boolean;
  readonly dryRun?: boolean;
}

const list = (text: string): string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

const withUnit = (text: string): string => (/^\d+$/.test(text.trim()) ? `${text.trim()}m` : text);

/** A duration, or a number of minutes. */
const bakeMinutes: ExplainingParser<number> = Object.assign((text: string) => minutes(withUnit(text)), {
  explain: (text: string, value: number) => minutes.explain(withUnit(text), value),
});

/** A rollout takes hours, or days with maintenance windows, so the wait has no default limit. */
const withWaitForRollout = (command: Command): Command =>
  command
    .option('--wait', 'show progress and wait until the rollout is done')
    .option('--timeout <time>', 'maximum time to wait (default: no limit)', timeout);

/** Commands that show the state of all tenants and patch them in waves. */
export function defineFleet(define: Define): void {
  define<PatchOptions>(
    'patch',
    (command) =>
      withWaitForRollout(command)
        .description('upgrade all tenants of a minor version to a patch release, in waves')
        .option(
          '--version <version>',
          'required: an exact version, a minor such as 3.6 for its newest patch release, or latest if all tenants run one minor',
        )
        .option('--canary <tenants>', 'tenants to patch first, separated by commas', list)
        .option(
          '--bake-minutes <n>',
          'time to monitor each wave before starting the next, in minutes or such as 2h (default: 60)',
          bakeMinutes,
        )
        .option('--ignore-windows', 'for an urgent fix: also patch tenants outside their maintenance windows')
        .option('--fast', 'do not wait for clients to discover new members')
        .option('--dry-run', 'only show which tenants would be patched, held or skipped')
        .addHelpText(
          'after',
          examples(
            'fleet patch --version 3.6 --dry-run',
            'fleet patch --version 3.6.18 --canary test,stage',
            'fleet patch --version 3.6 --bake-minutes 1d',
            'fleet patch --version 3.6 --ignore-windows --bake-minutes 10 --wait',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'With --wait, the exit code is 0 only if the rollout is done and has left no tenant of that minor version behind.',
          ),
        ),
    patch,
  );
  define<WaitOptions>(
    'status',
    (command) =>
      withWaitForRollout(command)
        .description('show the latest rollout, the zones and the queue of work')
        .addHelpText('after', examples('fleet status', 'fleet status --wait', 'fleet status --json')),
    showStatus,
  );
  define<CommonOptions & { reason?: string }>(
    'stop',
    (command) =>
      command
        .description('stop the rollout; patches in progress will finish')
        .option('--reason <text>', 'reason to show in the status')
        .addHelpText('after', examples('fleet stop --reason "investigating stage"')),
    (context, { reason }) => post(context, requestFor('stopFleetPatch', { body: { reason } })),
  );
  define<WaitOptions>(
    'resume',
    (command) =>
      withWaitForRollout(command)
        .description('resume a stopped rollout')
        .addHelpText('after', examples('fleet resume', 'fleet resume --wait')),
    (context, options) => post(context, requestFor('resumeFleetPatch'), options),
  );
}

async function patch(context: CommandContext, options: PatchOptions): Promise<void> {
  const { version, canary, bakeMinutes, fast, ignoreWindows } = options;
  if (version === undefined) {
    const preview = options.dryRun ? ' --dry-run' : '';
    throw new UsageError(`Specify a version: nanny fleet patch --version 3.6.18${preview}.`);
  }
  if (options.dryRun) {
    const preview = await readPreview(await context.api(), { version, canary, ignoreWindows });
    warnOfDeprecated(context, [preview.version]);
    return context.print(preview, () => previewLines(preview));
  }
  const body = { version, canary, bakeMinutes, fast, ignoreWindows };
  await post(context, requestFor('patchFleet', { body }), options);
}

async function showStatus(context: CommandContext, options: WaitOptions): Promise<void> {
  const api = await context.api();
  const newest = await api.call('getFleetPatch').then(
    (answer) => answer.rollout,
    (error: unknown) => {
      if (error instanceof CliError && error.code === 'not-found') return null;
      throw error;
    },
  );
  const rollout =
    newest && options.wait ? await followRollout(context, api, newest, options.timeout) : newest;
  // An IAM policy may allow only the routes of the rollout.
  const skip = (what: string) => (error: unknown) => {
    if (!(error instanceof CliError && error.code === 'forbidden')) throw error;
    context.progress(`The ${what} cannot be read: ${error.message}`);
    return null;
  };
  const [zones, queue] = await Promise.all([
    readZones(api).catch(skip('zones')),
    api.call('getQueue').catch(skip('queue')),
  ]);
  const now = context.world.now();
  context.print({ rollout, zones, queue }, () => [
    ...(rollout ? fleetLines(rollout) : ['There has been no fleet patch yet.']),
    ...(zones ? ['', ...zoneSummaryLines(zones, now)] : []),
    ...(queue ? queueLines(queue, now) : []),
  ]);
}

async function post(
  context: CommandContext,
  request: RequestFor<Answer<'FleetPatchAnswer'>>,
  options: WaitOptions = {},
): Promise<void> {
  const api = await context.api();
  const answer = await api.call(request);
  // A minor version stands for its newest release in this deployment, which may itself be deprecated.
  warnOfDeprecated(context, [answer.rollout?.version]);
  const rollout = options.wait
    ? await followRollout(context, api, answer.rollout, options.timeout)
    : answer.rollout;
  context.print({ ...answer, rollout }, () => fleetLines(rollout));
}
