import type { Operation, OperationStep } from '../../client/api/documents.ts';
import { follow, hasEnded } from '../../client/follow.ts';
import { shortTime } from '../../client/text/spans.ts';
import { oneLine } from '../../contracts/api/plain-text.ts';
import { stepName, withStepNames } from '../../contracts/api/wording/steps.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { CliError, unlessCliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { type Api, timerOf } from './api.ts';
import { startFailureLines } from './start-failure.ts';

const pollMs = 250;
/** How often the tenant is read, to learn why its members do not start. */
const tenantPollMs = 3_000;
/**
 * How long the deployment may not answer. The operation continues meanwhile, for instance while a local cloud restarts or
 * the network changes.
 */
const silentMs = 60_000;
export const defaultWaitSeconds = 900;

type Started = Pick<Operation, 'tenantId' | 'operationId' | 'kind'>;

interface Waiting {
  readonly timeoutSeconds?: number;
  readonly onLine?: (line: string) => void;
}

const marks: Readonly<Record<OperationStep['outcome'], string>> = {
  running: '…',
  done: '✓',
  failed: '✗',
  refused: '✗',
};

/**
 * Follows an operation to its end and shows its steps as they happen.
 * @throws CliError with the reason when it fails or takes longer than `timeoutSeconds`
 */
export function waitFor(world: World, api: Api, started: Started, options: Waiting = {}): Promise<Operation> {
  const { kind, tenantId, operationId } = started;
  const withdraw = world.sayOnInterrupt(
    `The ${kind} of "${tenantId}" continues in the background. To follow it: nanny operations ${tenantId} ${operationId}`,
  );
  return pollUntilEnded(world, api, started, options).finally(withdraw);
}

async function pollUntilEnded(
  world: World,
  api: Api,
  started: Started,
  options: Waiting,
): Promise<Operation> {
  const timeoutSeconds = options.timeoutSeconds ?? defaultWaitSeconds;
  const onLine = options.onLine ?? ((line: string) => world.output.err(oneLine(line)));
  const begin = world.now().getTime();
  const shown = new Map<number, string>();
  const { kind, tenantId, operationId } = started;
  const showStartFailure = startFailurePrinter(world, api, tenantId, onLine);
  const following = {
    read: () => api.call('getOperation', { tenantId, operationId }),
    onProgress: async (seen: Operation) => {
      showSteps(seen, shown, onLine, begin);
      if (!hasEnded(seen)) await showStartFailure();
    },
    endsAt: begin + timeoutSeconds * 1_000,
    longestPauseMs: pollMs,
    longestOutageMs: silentMs,
  };
  const { operation, outage } = await follow<Operation, CliError>(following, timerOf(world));
  if (operation === undefined || outage !== undefined) throw outage;
  if (operation.state === 'succeeded') return operation;
  const message = withStepNames(operation.message);
  if (operation.state === 'failed')
    throw new CliError(`The ${kind} of "${tenantId}" failed: ${message}`, { code: 'operation-failed' });
  throw new CliError(
    `The ${kind} of "${tenantId}" is not done after ${shortTime(world.now().getTime() - begin)}: ${withoutFullStop(message)}. ` +
      `It continues in the background. To check on it: nanny operations ${tenantId}`,
    { code: 'timeout' },
  );
}

/** @returns a function that prints why new members do not start, once for each cause */
function startFailurePrinter(world: World, api: Api, tenantId: string, onLine: (line: string) => void) {
  let readAt = world.now().getTime();
  let shown: string | undefined;
  return async (): Promise<void> => {
    if (world.now().getTime() - readAt < tenantPollMs) return;
    readAt = world.now().getTime();
    // The tenant may be gone, or not answer. Following the operation deals with both.
    const tenant = await api.call('getTenant', { tenantId }).catch(unlessCliError);
    if (!tenant?.startFailure || tenant.startFailure.message === shown) return;
    shown = tenant.startFailure.message;
    for (const line of startFailureLines(tenant)) onLine(line);
  };
}

/** The detail of a step, except for a finished wait, whose last reason is no longer relevant. */
export function stepDetail(step: OperationStep): string {
  const over = step.outcome === 'done' && step.name.startsWith('wait-');
  return over || step.detail === '' ? '' : `: ${withoutFullStop(withStepNames(step.detail))}`;
}

function showSteps(
  operation: Operation,
  shown: Map<number, string>,
  onLine: (line: string) => void,
  begin: number,
): void {
  for (const [index, step] of operation.steps.entries()) {
    const key = `${step.outcome} ${step.detail}`;
    if (shown.get(index) === key) continue;
    shown.set(index, key);
    const at = Date.parse(step.endedAt ?? step.startedAt) - Math.min(begin, Date.parse(operation.createdAt));
    const took = step.endedAt ? ` (${shortTime(Date.parse(step.endedAt) - Date.parse(step.startedAt))})` : '';
    const detail = stepDetail(step);
    onLine(`  ${shortTime(at).padStart(8)}  ${marks[step.outcome]} ${stepName(step.name)}${detail}${took}`);
  }
}
