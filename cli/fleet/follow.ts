import type { Rollout } from '../../client/api/documents.ts';
import { shortTime } from '../../client/text/spans.ts';
import { listed } from '../../contracts/api/amounts.ts';
import { minorOf } from '../../contracts/etcd/versions.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { plural } from '../output/format.ts';
import { CliError } from '../system/errors.ts';
import { readPreview } from './preview.ts';

const pollMs = 3_000;
/** How long the deployment may fail to answer. A wait of hours should outlast a deploy or a change of network. */
const silentMs = 5 * 60_000;
const transientCodes = [
  'unreachable',
  'unavailable',
  'throttled',
  'unexpected-answer',
  'internal',
  'no-cells',
];
const namesShown = 10;
const toFollow = 'To follow it: nanny fleet status --wait';

/**
 * Shows the progress of a rollout until it is done.
 * @throws CliError if it stops, is replaced, outlasts `timeoutSeconds`, or leaves a tenant on an older release
 */
export async function followRollout(
  context: JobContext,
  api: Api,
  started: Rollout,
  timeoutSeconds = Number.POSITIVE_INFINITY,
): Promise<Rollout> {
  const withdraw = context.world.sayOnInterrupt(
    `The fleet patch continues in the background. ${toFollow}. To stop it: nanny fleet stop`,
  );
  const rollout = await pollWhileRunning(context, api, started, timeoutSeconds * 1_000).finally(withdraw);
  if (rollout.state === 'stopped') {
    const { by, reason } = rollout.stopped!;
    throw new CliError(
      `The fleet patch to ${rollout.version} was stopped by ${by}: ${reason}. It has patched ${plural(rollout.patched, 'tenant')}. To continue: nanny fleet resume --wait`,
      { code: 'rollout-stopped' },
    );
  }
  await requireNoneBehind(context, api, rollout);
  return rollout;
}

async function pollWhileRunning(
  { world, progress }: JobContext,
  api: Api,
  started: Rollout,
  timeoutMs: number,
): Promise<Rollout> {
  const begin = world.now().getTime();
  let [rollout, seenAt] = [started, begin];
  let shown = new Set<string>();
  for (;;) {
    const lines = progressLines(rollout);
    for (const line of lines.filter((each) => !shown.has(each))) progress(line);
    shown = new Set(lines);
    if (rollout.state !== 'running') return rollout;
    const elapsed = world.now().getTime() - begin;
    if (elapsed >= timeoutMs) throw notDone(rollout, elapsed);
    await world.sleep(Math.min(pollMs, timeoutMs - elapsed));
    const seen = await readRollout(api, world.now().getTime() - seenAt < silentMs);
    if (seen !== undefined) [rollout, seenAt] = [seen, world.now().getTime()];
    if (rollout.rolloutId !== started.rolloutId) throw replaced(started, rollout);
  }
}

/** @returns undefined after a transient failure, if one is tolerated */
async function readRollout(api: Api, toleratesFailure: boolean): Promise<Rollout | undefined> {
  try {
    return (await api.call('getFleetPatch')).rollout;
  } catch (error) {
    if (toleratesFailure && error instanceof CliError && transientCodes.includes(error.code))
      return undefined;
    throw error;
  }
}

const progressLines = ({ events, held, patching, patched, passedOver }: Rollout): string[] => [
  ...events.map(({ at, message }) => `${at}  ${message}`),
  ...held.map(({ tenantId, reason }) => `  ${tenantId} is held: ${reason}`),
  `  ${patched} patched, ${patching.length} in progress, ${held.length} held, ${passedOver} skipped`,
];

const notDone = ({ version, patched, patching, held }: Rollout, elapsedMs: number): CliError =>
  new CliError(
    `The fleet patch to ${version} is not done after ${shortTime(elapsedMs)}: ${patched} patched, ${patching.length} in progress, ${held.length} held. It continues in the background. ${toFollow}`,
    { code: 'timeout' },
  );

const replaced = (started: Rollout, { version, requestedBy }: Rollout): CliError =>
  new CliError(
    `The result of the fleet patch to ${started.version} is unknown, because ${requestedBy} has started another one, to ${version}. ${toFollow}`,
    { code: 'rollout-replaced' },
  );

/** A rollout passes each tenant once, so it can end without one that was created or changed meanwhile. */
async function requireNoneBehind({ progress }: JobContext, api: Api, { version }: Rollout): Promise<void> {
  const { items, unreadable } = await readPreview(api, { version }).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    const message = `The fleet patch to ${version} is done, but the tenants' versions cannot be checked: ${error.message}`;
    throw new CliError(message, { code: error.code, cause: error });
  });
  const ofOtherMinors = items.filter((item) => minorOf(item.version) !== minorOf(version));
  if (ofOtherMinors.length > 0)
    progress(`Not patched, because they run another minor version: ${namesOf(ofOtherMinors)}.`);
  const behind = [
    ...items.filter((item) => item.action !== 'skip' && item.version !== version),
    ...unreadable,
  ];
  if (behind.length === 0) return;
  throw new CliError(
    `The fleet patch to ${version} is done, but these tenants are on an older release or unreadable: ${namesOf(behind)}. For details: nanny fleet patch --version ${version} --dry-run`,
    { code: 'tenants-behind' },
  );
}

const namesOf = (tenants: readonly { readonly tenantId: string }[]): string =>
  listed(
    tenants.map(({ tenantId }) => tenantId),
    namesShown,
  );
