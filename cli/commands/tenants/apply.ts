import { requestFor } from '../../../client/api/request.ts';
import { mistakesIn, verdictsOn } from '../../apply/dry-run.ts';
import { refuseMistakes } from '../../apply/mistakes.ts';
import { checkMoved } from '../../apply/moved.ts';
import { type ApplyPlan, inFile, type PlannedChange, planApply } from '../../apply/plan.ts';
import type { Stated } from '../../apply/read.ts';
import { planLines } from '../../apply/show.ts';
import { unfinishedOperations } from '../../apply/unfinished.ts';
import { warnOfSoleMember } from '../../cost/sole-member.ts';
import type { Api } from '../../deployment/api.ts';
import { listTenants } from '../../deployment/list-tenants.ts';
import { listedTeam, requireNamesOf } from '../../deployment/team.ts';
import { type Changed, follow, type WaitOptions, withWaiting } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { keptLines } from '../../output/kept-values.ts';
import { CliError, exitCodes, UsageError } from '../../system/errors.ts';
import { askToChange, warnOfCutOff, warnOfShortening } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecated } from '../../terminal/deprecations.ts';

interface ApplyOptions extends WaitOptions {
  readonly file?: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

interface Outcome extends Omit<PlannedChange, 'requests'> {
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
              'Omitted fields keep their values, and so do fields that the control plane has changed by itself, such as a raised quota. "users" replaces all users of its tenant. Tenants that are not in the file are listed but not changed. If the API would refuse any change, nothing is changed and the exit code is 1, also with --dry-run.',
            ),
        ),
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
    async (context, options) => {
      if (options.file === undefined) throw new UsageError('Specify a file: nanny apply -f tenants.yaml');
      // Loaded lazily because it imports the YAML parser.
      const { readTenants } = await import('../../apply/read.ts');
      const entries = await readTenants(options.file);
      const stated = new Map(entries.map((entry) => [entry.tenantId, entry]));
      const api = await context.api();
      const { items, unreadable } = await listTenants(api);
      requireNamesOf(await listedTeam(api), entries);
      // Otherwise the plan would offer to create a tenant that exists.
      const blocked = unreadable.find(({ tenantId }) => stated.has(tenantId));
      if (blocked !== undefined) {
        throw new CliError(`Nothing was changed. ${blocked.problem}`, { code: 'stored-record-invalid' });
      }
      const plan = planApply(entries, items, await catalogOf(api));
      refuseMistakes(plan.mistakes);
      const changing = plan.steps.filter(({ action }) => action !== 'none');
      const verdicts = await verdictsOn(context, api, changing);
      const existing = new Map(items.map((tenant) => [tenant.tenantId, tenant]));
      for (const text of checkMoved(plan.steps, existing, verdicts)) context.progress(`Warning: ${text}`);
      refuseMistakes(mistakesIn(verdicts, stated));
      warnOfDeprecated(context, plan.versions);
      for (const tenant of items)
        for (const line of keptLines(plan.declared.get(tenant.tenantId) ?? {}, tenant))
          context.progress(line);
      let shortens = false;
      for (const { tenantId, requests } of changing) {
        const tenant = existing.get(tenantId);
        if (tenant === undefined) continue;
        const wanted = Object.assign({}, ...requests);
        await warnOfCutOff(context, api, tenant, wanted);
        if (await warnOfShortening(context, api, tenantId, wanted)) shortens = true;
      }
      const unfinished = options.wait && !options.dryRun ? await unfinishedOperations(api, plan, items) : [];
      if (options.dryRun || changing.length + unfinished.length === 0) {
        context.print(documentOf(plan, []), () => planLines(plan));
        return changing.length === 0 ? exitCodes.done : exitCodes.differs;
      }
      for (const line of planLines(plan)) context.progress(line);
      if (changing.length > 0) await askToChange(context, 'Apply these changes?', options, shortens);
      const outcomes = await applyAll(context, api, changing, stated, options);
      for (const operation of unfinished) {
        const step = plan.steps.find(({ tenantId }) => tenantId === operation.tenantId)!;
        context.progress(`Waiting for the ${operation.kind} of "${step.tenantId}"`);
        outcomes.push(await attempt(step, stated, () => follow(context, api, operation, options)));
      }
      const failed = outcomes.filter(({ error }) => error !== undefined);
      context.print(documentOf(plan, outcomes), () => resultLines(outcomes, options));
      return failed.length === 0 ? exitCodes.done : exitCodes.failed;
    },
  );
}

async function catalogOf(api: Api): Promise<{ default: string; offered: string[] }> {
  const known = await api.call('getVersions');
  return { default: known.default, offered: known.offered.map(({ version }) => version) };
}

/** Sends all requests first so that the operations run concurrently, then waits for each in turn. */
async function applyAll(
  context: CommandContext,
  api: Api,
  steps: readonly PlannedChange[],
  stated: ReadonlyMap<string, Stated>,
  options: ApplyOptions,
): Promise<Outcome[]> {
  const begun: Outcome[] = [];
  for (const step of steps) begun.push(await attempt(step, stated, () => send(context, api, step, 0)));
  if (!options.wait) {
    // etcd gets a change of its users within seconds, and clients depend on it.
    for (const [index, { operation }] of begun.entries()) {
      if (operation?.kind !== 'update' || operation.endedAt !== undefined) continue;
      begun[index] = await attempt(steps[index]!, stated, () => follow(context, api, operation, options));
    }
    return begun.map((outcome, index) => {
      const left = steps[index]!.requests.slice(1).flatMap((request) => Object.keys(request));
      return outcome.error === undefined && left.length > 0 ? { ...outcome, left } : outcome;
    });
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
      await attempt(step, stated, async () => {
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

async function send(
  context: CommandContext,
  api: Api,
  { tenantId, action, requests }: PlannedChange,
  index: number,
) {
  const request = { tenantId, body: { spec: requests[index] } };
  const changed = await api.call(
    action === 'create'
      ? requestFor('putTenant', { ...request, query: { ifAbsent: 'true' } })
      : requestFor('patchTenant', request),
  );
  warnOfSoleMember(context, changed);
  return changed.operation;
}

/** A tenant may have changed since the dry run. If its request fails, the others are still changed. */
async function attempt(
  { requests: _, ...step }: PlannedChange,
  stated: ReadonlyMap<string, Stated>,
  act: () => Promise<Changed['operation']>,
): Promise<Outcome> {
  try {
    return { ...step, operation: await act() };
  } catch (error) {
    if (!(error instanceof CliError) || fatal.includes(error.code)) throw error;
    const entry = stated.get(step.tenantId)!;
    const message = error.problems.reduce(
      (text, problem) =>
        text.replace(`${problem.field} ${problem.message}`, () => inFile(entry, problem).text),
      error.message,
    );
    return { ...step, error: { code: error.code, message } };
  }
}

function documentOf({ steps, others }: ApplyPlan, outcomes: readonly Outcome[]) {
  const byName = new Map(outcomes.map((outcome) => [outcome.tenantId, outcome]));
  return { items: steps.map(({ requests: _, ...step }) => byName.get(step.tenantId) ?? step), others };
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
