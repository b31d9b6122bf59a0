import type { TenantDocument } from '../../../client/api/documents.ts';
import { requestFor } from '../../../client/api/request.ts';
import type { UnreadableTenant } from '../../../client/nanny-error.ts';
import { type Step, stepsOf, verdictsOn } from '../../apply/dry-run.ts';
import { checkMoved } from '../../apply/moved.ts';
import { inFile } from '../../apply/places.ts';
import type { Stated } from '../../apply/read.ts';
import { planLines } from '../../apply/show.ts';
import { unfinishedOperations } from '../../apply/unfinished.ts';
import { warnOfSoleMember } from '../../cost/sole-member.ts';
import type { Api } from '../../deployment/api.ts';
import { listTenants } from '../../deployment/list-tenants.ts';
import { listedTeam, requireNamesOf } from '../../deployment/team.ts';
import { type Changed, follow, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, exitCodes, UsageError } from '../../system/errors.ts';
import { clientLines, confirmPlans, keptLines } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecated } from '../../terminal/deprecations.ts';

interface ApplyOptions extends WaitOptions {
  readonly file?: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

interface Outcome extends ReturnType<typeof summaryOf> {
  readonly operation?: Changed['operation'];
  /** Fields that can be changed only after `operation`: without --wait the next `apply` does it. */
  readonly left?: readonly string[];
  readonly error?: { readonly code: string; readonly message: string };
}

/** After one of these errors no other tenant can be changed either. */
const fatal = ['unreachable', 'no-credentials', 'forbidden'];

export function defineApply(define: Define): void {
  define<ApplyOptions>(
    'apply',
    (command) =>
      withWaiting(command, 'every tenant matches the file')
        .description('create and update tenants from YAML or JSON files')
        .option(
          '-f, --file <file>',
          'file or folder to read, or - for standard input (repeatable)',
          (file, before: readonly string[] = []) => [...before, file],
        )
        .option('--dry-run', 'only check and show the changes; exit with 2 if there are any')
        .option('-y, --yes', 'confirm without prompting')
        .addHelpText(
          'after',
          `${examples('apply -f tenants.yaml --dry-run', 'apply -f tenants.yaml --wait', 'list --export > tenants.yaml')}\n\n` +
            'File format:\n  tenants:\n    acme:\n      members: 3\n      storageGiB: 20 GB\n      labels: {team: payments}\n    stage: {}\n' +
            notes(
              'A folder stands for all .yaml, .yml and .json files in it and below it, except for hidden ones.',
              'Omitted fields keep their values, and so do fields that the control plane has changed by itself, such as a raised quota. The exception is "users": a user that a file has listed is removed when it is no longer listed. Other users stay. Tenants that are not in the file are listed but not changed. If the API would refuse any change, nothing is changed and the exit code is 1, also with --dry-run.',
            ),
        ),
    apply,
  );
}

async function apply(context: CommandContext, options: ApplyOptions): Promise<number> {
  if (options.file === undefined) throw new UsageError('Specify a file: nanny apply -f tenants.yaml');
  // Loaded lazily because it imports the YAML parser.
  const { readTenants } = await import('../../apply/read.ts');
  const entries = await readTenants(options.file);
  const api = await context.api();
  const { items, unreadable } = await listTenants(api);
  requireNamesOf(await listedTeam(api), entries);
  const named = new Set(entries.map(({ tenantId }) => tenantId));
  requireReadable(unreadable.filter(({ tenantId }) => named.has(tenantId)));
  const steps = await plan(context, entries, new Map(items.map((tenant) => [tenant.tenantId, tenant])));
  const others = items.map(({ tenantId }) => tenantId).filter((tenantId) => !named.has(tenantId));
  const changing = steps.filter(({ action }) => action !== 'none');
  const unfinished = options.wait && !options.dryRun ? await unfinishedOperations(api, steps, items) : [];
  if (options.dryRun || changing.length + unfinished.length === 0) {
    context.print(documentOf(steps, others, []), () => planLines(steps, others));
    return changing.length === 0 ? exitCodes.done : exitCodes.differs;
  }
  for (const line of planLines(steps, others)) context.progress(line);
  if (changing.length > 0) await confirmPlans(context, 'Apply these changes?', changing, options);
  const outcomes = await applyAll(context, api, changing, options);
  for (const operation of unfinished) {
    const step = steps.find(({ tenantId }) => tenantId === operation.tenantId)!;
    context.progress(`Waiting for the ${operation.kind} of "${step.tenantId}"`);
    outcomes.push(await attempt(step, () => follow(context, api, operation, options)));
  }
  const failed = outcomes.filter(({ error }) => error !== undefined);
  context.print(documentOf(steps, others, outcomes), () => resultLines(outcomes, options));
  return failed.length === 0 ? exitCodes.done : exitCodes.failed;
}

function requireReadable([blocked]: readonly UnreadableTenant[]): void {
  if (blocked)
    throw new CliError(`Nothing was changed. ${blocked.problem}`, { code: 'stored-record-invalid' });
}

/** Gets the API's plan for each tenant, and prints its warnings. @throws CliError if any would be refused */
async function plan(
  context: CommandContext,
  entries: readonly Stated[],
  tenants: ReadonlyMap<string, TenantDocument>,
): Promise<Step[]> {
  const api = await context.api();
  const verdicts = await verdictsOn(context, api, entries, tenants);
  for (const text of checkMoved(verdicts)) context.progress(`Warning: ${text}`);
  const steps = stepsOf(entries, verdicts);
  const versionOf = ({ tenantId, changes }: Step) =>
    String(changes.find(({ field }) => field === 'version')?.to ?? tenants.get(tenantId)?.spec.version);
  warnOfDeprecated(context, steps.filter(({ entry }) => 'version' in Object(entry.spec)).map(versionOf));
  for (const step of steps)
    for (const line of [...keptLines(step.tenantId, step), ...(await clientLines(api, step.tenantId, step))])
      context.progress(line);
  return steps;
}

/** Sends all requests first so that the operations run concurrently, then waits for each in turn. */
async function applyAll(
  context: CommandContext,
  api: Api,
  steps: readonly Step[],
  options: ApplyOptions,
): Promise<Outcome[]> {
  const begun: Outcome[] = [];
  for (const step of steps) begun.push(await attempt(step, () => send(context, api, step, 0)));
  if (!options.wait) {
    for (const [index, step] of steps.entries())
      begun[index] = await afterAccess(context, api, step, begun[index]!, options);
    return begun;
  }
  const ended: Outcome[] = [];
  for (const [index, step] of steps.entries()) {
    const outcome = begun[index]!;
    if (outcome.error !== undefined) {
      ended.push(outcome);
      continue;
    }
    context.progress(`${step.action === 'create' ? 'Creating' : 'Changing'} "${step.tenantId}"`);
    ended.push(
      await attempt(step, async () => {
        let operation = await follow(context, api, outcome.operation!, options);
        for (let next = 1; next < step.requests.length; next++) {
          operation = await follow(context, api, await send(context, api, step, next), options);
        }
        return operation;
      }),
    );
  }
  return ended;
}

/** etcd gets a change of access within seconds, and clients depend on it. So it is followed even without --wait. */
async function afterAccess(
  context: CommandContext,
  api: Api,
  step: Step,
  begun: Outcome,
  options: ApplyOptions,
): Promise<Outcome> {
  let sent = 1;
  const outcome =
    begun.operation?.kind !== 'update'
      ? begun
      : await attempt(step, async () => {
          const first = begun.operation!;
          const ended = first.endedAt === undefined ? await follow(context, api, first, options) : first;
          return sent < step.requests.length ? send(context, api, step, sent++) : ended;
        });
  const left = step.requests.slice(sent).flatMap(({ spec }) => Object.keys(spec));
  return outcome.error === undefined && left.length > 0 ? { ...outcome, left } : outcome;
}

async function send(context: CommandContext, api: Api, { tenantId, action, requests }: Step, index: number) {
  const { spec, ifPlan } = requests[index]!;
  const request = { tenantId, query: { ifPlan }, body: { spec } };
  const changed = await api.call(
    action === 'create'
      ? requestFor('putTenant', { ...request, query: { ifAbsent: 'true' } })
      : requestFor('patchTenant', request),
  );
  warnOfSoleMember(context, changed);
  return changed.operation;
}

/** A tenant may have changed since the dry run. If its request fails, the others are still changed. */
async function attempt(step: Step, act: () => Promise<Changed['operation']>): Promise<Outcome> {
  try {
    return { ...summaryOf(step), operation: await act() };
  } catch (error) {
    if (!(error instanceof CliError) || fatal.includes(error.code)) throw error;
    const message = error.problems.reduce(
      (text, problem) =>
        text.replace(`${problem.field} ${problem.message}`, () => inFile(step.entry, problem).text),
      error.message,
    );
    return { ...summaryOf(step), error: { code: error.code, message } };
  }
}

const summaryOf = ({ tenantId, action, changes, effects }: Step) => ({ tenantId, action, changes, effects });

function documentOf(steps: readonly Step[], others: readonly string[], outcomes: readonly Outcome[]) {
  const byName = new Map(outcomes.map((outcome) => [outcome.tenantId, outcome]));
  return { items: steps.map((step) => byName.get(step.tenantId) ?? summaryOf(step)), others };
}

function resultLines(outcomes: readonly Outcome[], { wait }: ApplyOptions): string[] {
  return outcomes.map(({ tenantId, action, operation, left, error }) => {
    if (error !== undefined) return `✗ ${tenantId}: ${error.message}`;
    const done = action === 'create' || operation?.kind === 'create' ? 'created' : 'changed';
    if (wait || operation?.endedAt !== undefined) return `✓ ${tenantId} is ${done}.`;
    const later =
      left === undefined
        ? ''
        : ` Its ${left.join(', ')} can be changed only afterwards: apply the file again when it has finished.`;
    return `… ${tenantId}: the ${operation?.kind} is in progress.${later} Follow it: nanny operations ${tenantId} ${operation?.operationId}`;
  });
}
