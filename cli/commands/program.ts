import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, CommanderError, type Option } from 'commander';
import { shown } from '../../lambdas/lib/plain-text.ts';
import { inContext } from '../deployment/contexts.ts';
import { watchMentions } from '../docs/mentions.ts';
import type { ExplainingParser } from '../options/values.ts';
import { type CliError, exitCodes } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { allCommands, withDefaultSubcommand } from '../terminal/arguments.ts';
import { contextOf, withCommonOptions, withIfId } from '../terminal/context.ts';
import type { Define } from '../terminal/define.ts';
import { formatHelp } from '../terminal/help.ts';
import { suggestions } from '../terminal/suggestions.ts';
import { notes } from '../text/help-text.ts';
import { reportError } from '../usage/report-error.ts';
import { inUsersWords } from '../usage/reword.ts';
import { defineCertDismiss } from './access/cert/dismiss.ts';
import { defineCertIssue } from './access/cert/issue.ts';
import { defineCertList } from './access/cert/list.ts';
import { defineCertRenew } from './access/cert/renew.ts';
import { defineCertRevoke } from './access/cert/revoke.ts';
import { defineCertRotateCa } from './access/cert/rotate-ca.ts';
import { defineConnect } from './access/connect.ts';
import { defineEtcdctl } from './access/etcdctl.ts';
import { defineKamaji } from './access/kamaji.ts';
import { defineKubernetes } from './access/kubernetes.ts';
import { definePolicy } from './access/policy.ts';
import { defineTunnel } from './access/tunnel.ts';
import { defineChaos } from './development/chaos.ts';
import { defineLocalAlerts } from './development/local/alerts.ts';
import { defineLocalCname } from './development/local/cname.ts';
import { defineLocalDeploy } from './development/local/deploy.ts';
import { defineLocalDestroy } from './development/local/destroy.ts';
import { defineLocalEnv } from './development/local/env.ts';
import { defineLocalFetch } from './development/local/fetch.ts';
import { defineLocalRun } from './development/local/run.ts';
import { defineLocalStacks } from './development/local/stacks.ts';
import { defineLocalStart } from './development/local/start.ts';
import { defineLocalStatus } from './development/local/status.ts';
import { defineLocalStop } from './development/local/stop.ts';
import { defineAcknowledge } from './intervention/acknowledge.ts';
import { defineApprove } from './intervention/approve.ts';
import { defineCancel } from './intervention/cancel.ts';
import { defineCompare } from './intervention/compare.ts';
import { definePause } from './intervention/pause.ts';
import { defineReplace } from './intervention/replace.ts';
import { defineResume } from './intervention/resume.ts';
import { defineTrust } from './intervention/trust.ts';
import { defineZones } from './intervention/zone.ts';
import { defineDiff } from './keys/diff.ts';
import { defineHistory } from './keys/history.ts';
import { defineTop } from './keys/top.ts';
import { defineUndo } from './keys/undo.ts';
import { defineFleet } from './maintenance/fleet.ts';
import { defineHibernate } from './maintenance/hibernate.ts';
import { defineResize } from './maintenance/resize.ts';
import { defineScale } from './maintenance/scale.ts';
import { defineUpgrade } from './maintenance/upgrade.ts';
import { defineVersions } from './maintenance/versions.ts';
import { defineWake } from './maintenance/wake.ts';
import { defineAvailability } from './monitoring/availability.ts';
import { defineCheck } from './monitoring/check.ts';
import { defineConsole } from './monitoring/console.ts';
import { defineLogs } from './monitoring/logs.ts';
import { defineOperations } from './monitoring/operations.ts';
import { defineTargets } from './monitoring/targets.ts';
import { defineTimeline } from './monitoring/timeline.ts';
import { defineCompletion } from './other/completion.ts';
import { defineContexts } from './other/context.ts';
import { defineCost } from './other/cost.ts';
import { defineDocs } from './other/docs.ts';
import { defineBackupCreate } from './recovery/backup/create.ts';
import { defineBackupDownload } from './recovery/backup/download.ts';
import { defineBackupKeep } from './recovery/backup/keep.ts';
import { defineBackupList } from './recovery/backup/list.ts';
import { defineBackupRecover } from './recovery/backup/recover.ts';
import { defineBackupRelease } from './recovery/backup/release.ts';
import { defineBackupVerify } from './recovery/backup/verify.ts';
import { defineDeleted } from './recovery/deleted.ts';
import { defineFailover } from './recovery/failover.ts';
import { defineRebuild } from './recovery/rebuild.ts';
import { defineRestore } from './recovery/restore.ts';
import { defineSources } from './recovery/sources.ts';
import { defineApply } from './tenants/apply.ts';
import { defineCreate } from './tenants/create.ts';
import { defineDelete } from './tenants/delete.ts';
import { defineGet } from './tenants/get.ts';
import { defineLabel } from './tenants/label.ts';
import { defineList } from './tenants/list.ts';
import { defineMigrateAbort } from './tenants/migrate/abort.ts';
import { defineMigrateCutover } from './tenants/migrate/cutover.ts';
import { defineMigrateFinish } from './tenants/migrate/finish.ts';
import { defineMigratePrepare } from './tenants/migrate/prepare.ts';
import { defineMigrateRehearse } from './tenants/migrate/rehearse.ts';
import { defineTeams } from './tenants/teams.ts';
import { defineUpdate } from './tenants/update.ts';

/**
 * Runs the CLI once.
 * @param argv the arguments after the program name
 * @returns the exit code
 */
export async function runCli(argv: readonly string[], world: World): Promise<number> {
  const { program, run } = createCli(world);
  if (argv.length > 0) return run(argv);
  program.outputHelp();
  return exitCodes.wrongUse;
}

/** The command tree, and a function that runs one command of it. */
export function createCli(base: World): { program: Command; run(argv: readonly string[]): Promise<number> } {
  let suggest = (text: string): string => text;
  const mentions = watchMentions(base, base.output);
  const world: World = { ...base, output: escaped(mentions.output, (text) => suggest(text)) };
  let words: readonly string[] = [];
  let exitCode: number = exitCodes.done;
  const program = new Command('nanny');

  function register(parent: Command, ...[usage, build, act]: Parameters<Define>): void {
    const command = build(parent.command(usage));
    const interpretations: string[] = [];
    for (const option of command.options) collectInterpretations(option, interpretations);
    if (usage.includes(' <tenant>')) withIfId(command);
    withCommonOptions(command).action(async (...received: unknown[]) => {
      const typed = command.optsWithGlobals();
      const args = received.slice(0, -2) as string[];
      const { ifId: id } = typed as { ifId?: string };
      suggest = suggestions(
        program.commands.map((other) => other.name()).filter((name) => name !== 'context' && name !== 'docs'),
        typed,
      );
      const group = parent.name();
      const isLocal = group === 'local' || group === 'chaos';
      const options =
        group === 'context' || command.name() === 'docs' ? typed : await inContext(world, typed, isLocal);
      const expected = id === undefined ? undefined : { tenantId: String(args[0]), id };
      const explain = (error: CliError) => inUsersWords(error, words, command, world.cwd);
      const context = await contextOf(world, options, explain, expected);
      for (const line of interpretations) context.progress(line);
      exitCode = (await act(context, options as never, ...args)) ?? exitCodes.done;
    });
  }

  const define =
    (parent: Command): Define =>
    (usage, build, act) =>
      register(parent, usage, build, act as never);

  withCommonOptions(program)
    .usage('<command> [options]')
    .description('Managed etcd for your AWS account: a dedicated, highly available etcd cluster per tenant.')
    .option('-V, --version', 'print the version of nanny')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command]', 'show help for a command')
    .enablePositionalOptions()
    .on('option:version', () => {
      world.output.out(versionOf(world));
      throw new CommanderError(exitCodes.done, 'commander.version', '');
    });
  defineCommands(program, define);
  for (const command of allCommands(program)) configureOutput(command, world);

  return {
    program,
    async run(argv) {
      words = withDefaultSubcommand(argv, program);
      let isHelp = false;
      try {
        await program.parseAsync(words, { from: 'user' });
        return exitCode;
      } catch (error) {
        isHelp = error instanceof CommanderError && error.exitCode === exitCodes.done;
        return reportError(error, words, program, world);
      } finally {
        const hint = mentions.hints().join('\n');
        if (hint !== '' && isHelp) base.output.out(`\n${hint}`);
        else if (hint !== '') base.output.err(hint);
      }
    },
  };
}

function defineCommands(program: Command, define: (parent: Command) => Define): void {
  const group = (name: string, description: string, ...paragraphs: string[]): Define =>
    define(
      withCommonOptions(program.command(name))
        .usage('<command> [options]')
        .description(description)
        .helpCommand('help [command]', 'show help for a command')
        .addHelpText('after', notes(...paragraphs)),
    );
  const top = define(program);
  defineCreate(top);
  defineDelete(top);
  defineUpdate(top);
  defineLabel(top);
  defineApply(top);
  defineScale(top);
  defineResize(top);
  defineUpgrade(top);
  defineReplace(top);
  definePause(top);
  defineResume(top);
  defineApprove(top);
  defineAcknowledge(top);
  defineCompare(top);
  defineTrust(top);
  defineCancel(top);
  defineRestore(top);
  defineHibernate(top);
  defineWake(top);
  defineDeleted(top);
  defineRebuild(top);
  defineSources(top);
  defineFailover(top);
  defineList(top);
  defineTeams(top);
  defineGet(top);
  defineTimeline(top);
  defineOperations(top);
  defineVersions(top);
  defineAvailability(top);
  defineLogs(top);
  defineTargets(top);
  defineTop(top);
  defineDiff(top);
  defineHistory(top);
  defineUndo(top);
  defineConsole(top);
  defineConnect(top);
  defineEtcdctl(top);
  definePolicy(top);
  defineTunnel(top);
  defineKubernetes(top);
  defineKamaji(top);
  defineCost(top);
  defineCheck(top);
  defineDocs(top);
  defineCompletion(top, program);
  const backup = group(
    'backup',
    'create, list, keep, verify and download backups',
    '"nanny backup <tenant>" is short for "nanny backup create <tenant>".',
  );
  defineBackupCreate(backup);
  defineBackupVerify(backup);
  defineBackupList(backup);
  defineBackupKeep(backup);
  defineBackupRelease(backup);
  defineBackupDownload(backup);
  defineBackupRecover(backup);
  const migrate = group(
    'migrate',
    'move a running etcd into a new tenant, with verification and rollback',
    '"nanny migrate <tenant>" is short for "nanny migrate cutover <tenant>", which runs every step up to "finish". See docs/guides/migrate.md.',
  );
  defineMigratePrepare(migrate);
  defineMigrateRehearse(migrate);
  defineMigrateCutover(migrate);
  defineMigrateFinish(migrate);
  defineMigrateAbort(migrate);
  const cert = group('cert', 'issue, renew and revoke client certificates; rotate the CA');
  defineCertIssue(cert);
  defineCertList(cert);
  defineCertRenew(cert);
  defineCertRevoke(cert);
  defineCertDismiss(cert);
  defineCertRotateCa(cert);
  const local = group('local', 'run the whole system on this machine, without AWS');
  defineLocalStart(local);
  defineLocalRun(local);
  defineLocalStatus(local);
  defineLocalStop(local);
  defineLocalAlerts(local);
  defineLocalEnv(local);
  defineLocalCname(local);
  defineLocalFetch(local);
  defineLocalDeploy(local);
  defineLocalDestroy(local);
  defineLocalStacks(local);
  defineChaos(group('chaos', 'inject faults into the local cloud'));
  defineFleet(group('fleet', 'show the queue of work; roll out a patch release to all tenants'));
  defineZones(group('zone', 'list, evacuate and resume Availability Zones'));
  defineContexts(group('context', 'name deployments and switch between them'));
}

/** Records how the option's value was interpreted, so that the user sees it before the command runs. */
function collectInterpretations(option: Option, interpretations: string[]): void {
  const parse = option.parseArg as Partial<ExplainingParser<unknown>> | undefined;
  if (parse?.explain === undefined) return;
  const { explain } = parse;
  option.argParser((text: string) => {
    const value = (parse as ExplainingParser<unknown>)(text);
    const meaning = explain(text, value);
    if (meaning !== undefined) interpretations.push(`${option.long} "${text}" is read as: ${meaning}`);
    return value;
  });
}

/**
 * Output may contain text from other users. Its control characters are escaped so that it cannot control the terminal.
 * JSON and YAML parsers undo the escapes.
 */
const escaped = ({ out, err }: World['output'], suggest: (text: string) => string): World['output'] => ({
  out: (text, as) => void out(shown(as === 'document' ? text : suggest(text), '\n\t'), as),
  err: (text) => err(shown(suggest(text), '\n\t')),
});

/** Makes Commander throw instead of exiting the process, and print only through `output`. */
function configureOutput(command: Command, { output }: World): void {
  command.exitOverride();
  command.showHelpAfterError(false);
  command.configureHelp({ formatHelp });
  command.configureOutput({
    writeOut: (text) => output.out(text.trimEnd()),
    writeErr: (text) => output.err(text.trimEnd()),
    outputError: () => {},
  });
}

function versionOf({ repoDir }: World): string {
  const { version } = JSON.parse(readFileSync(join(repoDir, 'package.json'), 'utf8')) as { version: string };
  return version;
}
