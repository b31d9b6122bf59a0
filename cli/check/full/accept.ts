import { shortTime } from '../../../client/text/spans.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import { plural } from '../../output/format.ts';
import { CliError } from '../../system/errors.ts';
import type { World } from '../../system/world.ts';
import { nothingLeft, removeTenants } from './removal.ts';
import type { CheckStep, Run, StepResult } from './run.ts';

const removal: readonly CheckStep[] = [
  { id: 'delete', title: 'Delete them', run: removeTenants },
  { id: 'gone', title: 'Nothing is left', run: nothingLeft },
];

/**
 * Runs the steps until one that others need fails or the user presses Ctrl-C, and then removes everything they created.
 * @param seen called before the tenants are deleted, unless the run was interrupted
 */
export async function accept(
  run: Run,
  steps: readonly CheckStep[],
  { interrupted }: Pick<World, 'interrupted'>,
  seen: (results: readonly StepResult[]) => Promise<void>,
): Promise<StepResult[]> {
  const results: StepResult[] = [];
  let stopped = false;
  const stop = interrupted().then((signal) => {
    stopped = true;
    throw new CliError(`stopped by ${signal}`, { code: 'interrupted' });
  });
  // Without this, a Ctrl-C that no step is waiting for would be an unhandled rejection.
  stop.catch(() => {});
  // After Ctrl-C, the interrupted step ends at its next sleep.
  const world: Run['world'] = {
    ...run.world,
    async sleep(ms) {
      if (stopped) throw new CliError('stopped', { code: 'interrupted' });
      await run.world.sleep(ms);
    },
  };
  const working: Run = { ...run, world };
  for (const step of steps) {
    if (
      stopped ||
      results.some(({ outcome }, index) => outcome === 'failed' && !steps[index]!.isIndependent)
    ) {
      const { id, title } = step;
      results.push({ id, title, outcome: 'left out', says: '', seconds: 0 });
      continue;
    }
    const work = runAndVerify(step, working);
    results.push(await runStep(step, run, Promise.race([work, stop])));
    // An interrupted step may be creating a tenant. Wait for it, so that the removal finds this tenant too.
    await work.catch(() => {});
  }
  await run.workload.stop().catch((error) => run.progress(`Could not stop the clients: ${messageOf(error)}`));
  if (!stopped)
    await seen(results).catch((error) =>
      run.progress(`Could not collect all observations: ${messageOf(error)}`),
    );
  for (const step of removal)
    results.push(
      await runStep(
        step,
        run,
        step.run(run).then((says) => ({ says })),
      ),
    );
  return results;
}

type Found = Omit<StepResult, 'id' | 'title' | 'outcome' | 'seconds'>;

async function runAndVerify(step: CheckStep, run: Run): Promise<Found> {
  const says = await step.run(run);
  const verified = await run.workload.verify(run.world);
  return verified ? { says, ...verified, publishedGapSeconds: run.publishedGaps[step.id] } : { says };
}

async function runStep({ id, title }: CheckStep, run: Run, work: Promise<Found>): Promise<StepResult> {
  run.progress(`${title} …`);
  const begin = run.world.now().getTime();
  const ended = (outcome: StepResult['outcome'], found: Found): StepResult => {
    const { says, keys, gapSeconds, publishedGapSeconds: published } = found;
    const ms = run.world.now().getTime() - begin;
    run.progress(`${outcome === 'done' ? '✓' : '✗'} ${title}: ${says} (${shortTime(ms)})`);
    if (keys !== undefined)
      run.progress(
        `  ${plural(keys, 'key')} verified; longest write gap ${gapSeconds} s${published === undefined ? '' : ` (published: ${published} s)`}`,
      );
    return { id, title, outcome, ...found, seconds: Math.round(ms / 100) / 10 };
  };
  try {
    return ended('done', await work);
  } catch (error) {
    // Whatever the error is, the tenants have to be deleted and the report written.
    return ended('failed', { says: messageOf(error) });
  }
}
