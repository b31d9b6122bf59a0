import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { plural } from '../output/format.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { type Ending, type Finishing, notFinished, observe, pacer, type Watching } from './finishing.ts';
import { refusal } from './source.ts';
import { explained } from './source-member.ts';
import { onTenant } from './tenant-client.ts';
import { SourceWatch, type Survey } from './watch.ts';

/** Spares the user a question for each restart of a member. No conclusion depends on it. */
const quietMs = 5_000;
/** The longest wait for the owners of leases to reach the tenant, once the source no longer answers. */
const ownersMs = 60_000;

/** For the user's own etcd. Silence may be a lost connection, so only the user can confirm that it has stopped. */
export const awaitSourceStop = (finishing: Finishing): Promise<Ending> =>
  SourceWatch.with(finishing.run, finishing.tenant, async (watch) => {
    const first = await watch.survey();
    if (!finishing.options.sourceStopped) return watchUntilGone({ ...finishing, watch }, first);
    if (!isAnswering(first)) return { isStopped: true, isChecked: false };
    throw refusal(
      `The source still answers. To watch it until you have stopped it: nanny migrate finish ${finishing.run.tenantId}`,
    );
  });

const isAnswering = ({ answers, refusal }: Survey): boolean =>
  answers.length > 0 || refusal?.grpcCode !== undefined;

/** Waits for silence and asks the user. It begins again if the source answers after that. */
async function watchUntilGone(watching: Watching, first: Survey): Promise<Ending> {
  const { run, options, watch } = watching;
  if (first.answers.length === 0 && first.refusal) throw explained(first.refusal);
  const pause = pacer(run);
  let [survey, wasSeen] = [first, false];
  let silence: Silence;
  do {
    if (isAnswering(survey)) {
      if (survey.answers.length === 0) throw explained(survey.refusal);
      wasSeen = true;
      await onTenant(run, options, (client) => untilSilent(watching, client, pause));
    }
    silence = await askAboutSilence(watching, pause);
    survey = await watch.survey();
  } while (isAnswering(survey));
  if (!silence.isStopped) requireSafeEitherWay(watching, silence.owners, wasSeen);
  return { isStopped: silence.isStopped, isChecked: wasSeen && !watch.isUnfenced };
}

interface Silence {
  /** The user has confirmed it. `--yes` does not. */
  readonly isStopped: boolean;
  /** The leases whose owners have not reached the tenant. They are awaited only if there is no user to ask, and no `--yes`. */
  readonly owners: number;
}

async function askAboutSilence(watching: Watching, pause: Pause): Promise<Silence> {
  const { run, options } = watching;
  if (run.options.yes) return { isStopped: false, owners: 0 };
  const answer = await run.context.ask(
    'The source no longer answers, which is also what a lost connection looks like.\nHave all its members stopped for good?',
  );
  if (answer === false) throw new CliError(notFinished(run), { code: 'not-confirmed' });
  if (answer === true) return { isStopped: true, owners: 0 };
  return {
    isStopped: false,
    owners: await onTenant(run, options, (client) => awaitOwners(watching, client, pause)),
  };
}

type Pause = ReturnType<typeof pacer>;

async function untilSilent(watching: Watching, tenant: EtcdClient, pause: Pause): Promise<void> {
  const { world, progress } = watching.run.context;
  let answeredAtMs = world.now().getTime();
  let lastLine: string | undefined;
  for (;;) {
    const survey = await observe(watching, tenant);
    const line = describeSurvey(survey);
    if (line !== lastLine) progress(line);
    lastLine = line;
    if (survey.answers.length > 0) answeredAtMs = world.now().getTime();
    else if (world.now().getTime() - answeredAtMs >= quietMs) return;
    await pause('The source is not known to have stopped');
  }
}

function describeSurvey({ answers, unproven }: Survey): string {
  if (answers.length === 0) return 'The source no longer answers.';
  if (answers.some(({ refusesWrites }) => refusesWrites === false))
    return 'Warning: the source is NOT FENCED, and a client could write to it. It has taken no write so far. Stop it at once.';
  const unknown =
    unproven.length > 0 ? ` It is unknown whether the fence holds on ${unproven.join(', ')}.` : '';
  return `The source has taken no write.${unknown} Stop it now, or as soon as its clients have moved, and keep it from starting again. Still running: ${answers.map(({ member }) => member.url).join(', ')}`;
}

/** If the source has stopped, its last clients renew on the tenant within their TTL. @returns how many have not */
async function awaitOwners(
  { run: { context }, watch, follower }: Watching,
  tenant: EtcdClient,
  pause: Pause,
): Promise<number> {
  let ttls = await follower.leftBehind(tenant);
  if (ttls.length > 0)
    context.progress(`Waiting for the owners of ${plural(ttls.length, 'lease')} to reach the tenant.`);
  const until =
    context.world.now().getTime() + Math.min(ownersMs, ttls.reduce((a, b) => Math.max(a, b), 0) * 1_000);
  while (
    ttls.length > 0 &&
    context.world.now().getTime() < until &&
    (await watch.survey()).answers.length === 0
  ) {
    await pause('The source is not known to have stopped');
    ttls = await follower.leftBehind(tenant);
  }
  return ttls.length;
}

/** A migration finishes without a confirmation only if a source that still runs does no harm while the grace lasts. */
function requireSafeEitherWay(
  { run, tenant, options, watch }: Watching,
  owners: number,
  wasSeen: boolean,
): void {
  const [{ context, tenantId }, { migration }] = [run, tenant];
  const { expected, graceUntil, fence } = migration.attempt!;
  const refuse = (why: string, otherwise = '') =>
    new UsageError(
      `The source does not answer, but it may still run, and ${why}. ${otherwise}Once all its members have stopped for good, run: nanny migrate finish ${tenantId} --source-stopped`,
    );
  if (watch.isUnfenced) throw refuse('it has accepted writes');
  if (
    migration.stage !== 'finished' &&
    expected!.leases.count > 0 &&
    context.world.now() >= new Date(graceUntil!)
  )
    throw refuse('the grace of the leases has ended');
  const withYes = 'With --yes, the migration finishes and the grace runs on. ';
  if (owners > 0) throw refuse(`the owners of ${plural(owners, 'lease')} were last seen there`, withYes);
  const isSilenceExpected =
    wasSeen ||
    migration.stage === 'finished' ||
    run.options.yes ||
    options.fromSnapshot !== undefined ||
    fence === null;
  if (!isSilenceExpected)
    throw refuse('it cannot be checked for writes without its data directories as --from-snapshot', withYes);
}
