import type { Command } from 'commander';
import { describeFingerprint } from '../../lambdas/features/migration/fingerprint.ts';
import { describeDuration } from '../../lambdas/text/durations.ts';
import { shortTime } from '../../lambdas/text/spans.ts';
import { withClientCaFiles } from '../client-ca-files.ts';
import { examples } from '../context.ts';
import { CliError, UsageError } from '../errors.ts';
import { clockTime, plural } from '../format.ts';
import { notes } from '../help-text.ts';
import { abort } from '../migrate/abort.ts';
import { withAccessOptions } from '../migrate/access.ts';
import {
  attemptLimitSeconds,
  awaitService,
  type CutoverOptions,
  cutOver,
  rehearse,
} from '../migrate/attempt.ts';
import { diverged, finish, unlessOfEtcd } from '../migrate/finish.ts';
import { awaitMembers, clientNeeds, prepare, requireSameSpec } from '../migrate/prepare.ts';
import { settle } from '../migrate/roll-back.ts';
import { type Migrating, Run, type RunOptions } from '../migrate/run.ts';
import { withStoppedSource } from '../migrate/stopped-source.ts';
import type { TenantOptions } from '../migrate/tenant-client.ts';
import { specOf, withSpecOptions } from '../spec-options.ts';
import { durationOption, timeout } from '../values.ts';
import { ask, withYes } from './confirm.ts';
import type { Define } from './index.ts';
import { follow, timeoutOption } from './waiting.ts';

interface PrepareFlags extends RunOptions {
  readonly ignoreV2Keys?: boolean;
}

interface CutoverFlags extends PrepareFlags, CutoverOptions {
  readonly rehearsal: boolean;
  readonly fromSnapshot?: string;
}

const withSource = (command: Command): Command => withAccessOptions(command).addOption(timeoutOption());
const withPrepare = (command: Command): Command =>
  withSource(command).option('--ignore-v2-keys', 'migrate although keys of the v2 API stay behind');
const withTenantEndpoint = (command: Command): Command =>
  command.option('--tenant-endpoint <url>', 'reach the tenant at this URL, such as that of "nanny tunnel"');
const sourceNote =
  "The connection options are those of etcdctl, and so are their environment variables, such as ETCDCTL_ENDPOINTS. The source's credentials stay on this machine. See docs/guides/migrate.md.";

const longestGraceSeconds = 7 * 86_400;

export function defineMigrate(define: Define): void {
  define<PrepareFlags>(
    'prepare <tenant>',
    (command) =>
      withSpecOptions(withPrepare(command), 'create')
        .description('check the source, and create a tenant whose members wait for its data')
        .addHelpText('after', examples('migrate prepare acme --endpoints http://10.0.0.1:2379'))
        .addHelpText(
          'after',
          notes('Settings that you leave out are chosen to match the source.', sourceNote),
        ),
    (context, options, tenantId) =>
      Run.with(context, tenantId, options, async (run) => {
        await prepared(run, await beforeCutover(run), options);
        const tenant = await awaitMembers(run);
        context.print({ tenant }, () => [
          `"${tenantId}" is prepared. Its members wait until ${clockTime(tenant.migration.membersUntil, context.world.now())}.`,
          ...clientNeeds(tenant),
          `Next: nanny migrate rehearse ${tenantId}`,
        ]);
      }),
  );

  define<PrepareFlags>(
    'rehearse <tenant>',
    (command) =>
      withPrepare(command)
        .description('copy and verify the source without changing it, and predict the pause')
        .addHelpText('after', examples('migrate rehearse acme'))
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      Run.with(context, tenantId, options, async (run) => {
        const { migration } = await prepared(run, await beforeCutover(run), options);
        await awaitMembers(run);
        const tenant = await rehearse(run, await run.source(migration));
        context.print({ tenant }, () => [predicted(tenant), `Next: nanny migrate ${tenantId}`]);
      }),
  );

  define<CutoverFlags>(
    'cutover <tenant>',
    (command) =>
      withSpecOptions(withYes(withPrepare(command)), 'create')
        .description(
          'fence and copy the source, and let the tenant serve; prepares and rehearses first if needed',
        )
        .addOption(
          durationOption(
            '--max-pause <time>',
            'roll back unless the copy is verified by then',
            '5m',
            timeout,
          ),
        )
        .addOption(
          durationOption(
            '--lease-grace <time>',
            'time for the owners of leases to move to the tenant',
            '1h',
            timeout,
          ),
        )
        .option('--no-rehearsal', 'cut over even if there was no rehearsal, or if it took too long')
        .option(
          '--from-snapshot <path>',
          'snapshot or data directory of a source that you have stopped, instead of a fence',
        )
        .addHelpText(
          'after',
          examples(
            'migrate acme --endpoints http://10.0.0.1:2379',
            'migrate k8s --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key --max-pause 1m',
            'migrate k8s --from-snapshot /var/lib/etcd',
          ),
        )
        .addHelpText('after', notes('If the command is interrupted, run it again.', sourceNote)),
    (context, options, tenantId) => Run.with(context, tenantId, options, (run) => migrate(run, options)),
  );

  define<RunOptions & TenantOptions & { fromSnapshot?: string }>(
    'finish <tenant>',
    (command) =>
      withTenantEndpoint(withYes(withSource(command)))
        .description('watch the source for writes until it stops, then end the grace of the leases')
        .option(
          '--from-snapshot <path>',
          'data directory or last snapshot of a source that has already stopped',
        )
        .addHelpText(
          'after',
          examples('migrate finish acme', 'migrate finish acme --from-snapshot /var/lib/etcd'),
        )
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      Run.with(context, tenantId, options, async (run) => {
        const tenant = await run.read();
        const { stage } = tenant.migration;
        if (stage === 'finished')
          return context.print({ tenant }, () => [
            `The migration of "${tenantId}" is finished: nothing to do.`,
          ]);
        if (stage !== 'committed')
          throw new CliError(`"${tenantId}" has not been cut over. First run: nanny migrate ${tenantId}`, {
            code: 'conflict',
          });
        const question =
          'The source does not answer, so it cannot be checked for writes since the cutover. To check it, pass its data directory as --from-snapshot.';
        const confirmUnchecked = () =>
          confirmed(run, [question], 'Has it stopped for good?', `finish ${tenantId}`);
        const result = await finish(run, tenant, { ...options, confirmUnchecked });
        context.print(result, () => [
          `The migration of "${tenantId}" is finished. The source has stopped${result.source === 'unchanged' ? ' without taking a write' : ', and was not checked for writes'}.`,
          `Ended the grace of ${plural(result.leases, 'lease')} that no client had renewed.`,
        ]);
      }),
  );

  define<RunOptions & TenantOptions>(
    'abort <tenant>',
    (command) =>
      withTenantEndpoint(withYes(withSource(command)))
        .description('lift the fence and delete the tenant, unless it has taken a write')
        .addHelpText('after', examples('migrate abort acme --yes'))
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      Run.with(context, tenantId, options, async (run) => {
        const tenant = await run.read();
        if (tenant.spec.deletionProtection) {
          const message = `An abort deletes "${tenantId}". Turn off its protection first: nanny update ${tenantId} --no-deletion-protection`;
          throw new CliError(message, { code: 'deletion-protected' });
        }
        const effect = `This lifts the fence of the source, if there is one, and deletes "${tenantId}" with its CA.`;
        await confirmed(run, [effect], 'Abort the migration?', `abort ${tenantId}`);
        const deletion = await abort(run, tenant, options);
        context.progress(`Deleting "${tenantId}"`);
        const operation = await follow(context, run.api, deletion, options);
        context.print({ operation }, () => [
          `The migration is aborted, and "${tenantId}" is gone. Clients can use the source.`,
        ]);
      }),
  );
}

const isCutOver = (tenant: Migrating | undefined): boolean =>
  tenant?.migration.stage === 'committed' || tenant?.migration.stage === 'finished';

async function settled(run: Run): Promise<Migrating | undefined> {
  const tenant = await run.find();
  return tenant && settle(run, tenant);
}

async function beforeCutover(run: Run): Promise<Migrating | undefined> {
  const tenant = await settled(run);
  if (!isCutOver(tenant)) return tenant;
  throw new CliError(`"${run.tenantId}" has already taken over from its source.`, { code: 'conflict' });
}

const wantedSpec = (run: Run) => withClientCaFiles(run.context.world, specOf('create', run.options) ?? {});

const prepared = async (run: Run, known: Migrating | undefined, options: PrepareFlags): Promise<Migrating> =>
  prepare(run, known, { ...options, spec: await wantedSpec(run) });

const predicted = ({ migration }: Migrating): string =>
  `The rehearsal predicts that writes will pause for about ${shortTime(migration.rehearsal!.pauseSeconds * 1_000)}.`;

/** Without a terminal, only `--yes` confirms. */
async function confirmed(
  run: Run,
  effects: readonly string[],
  question: string,
  command: string,
): Promise<void> {
  for (const line of effects) run.context.progress(line);
  if (await ask(run.context, question, run.options)) return;
  throw new UsageError(`To confirm, add --yes: nanny migrate ${command} --yes`);
}

async function migrate(run: Run, options: CutoverFlags): Promise<void> {
  const { context, tenantId } = run;
  if (options.maxPause < 1 || options.maxPause > attemptLimitSeconds)
    throw new UsageError('--max-pause must be from 1s to 1h.');
  if (options.leaseGrace <= options.maxPause || options.leaseGrace > longestGraceSeconds)
    throw new UsageError('--lease-grace must be longer than --max-pause, and at most 7d.');
  const known = await settled(run);
  const { tenant, pauseSeconds } = isCutOver(known)
    ? { tenant: await awaitService(run), pauseSeconds: null }
    : await (options.fromSnapshot === undefined
        ? fromRunning(run, known, options)
        : fromStopped(run, options));
  const { stage, attempt } = tenant.migration;
  context.print({ tenant, pauseSeconds }, () => [
    `"${tenantId}" has taken over at ${tenant.dnsEndpoint}, from the source's ${describeFingerprint(attempt!.expected!)}.`,
    ...(pauseSeconds === null ? [] : [`The cutover took ${shortTime(pauseSeconds * 1_000)}.`]),
    ...(stage === 'finished'
      ? ['The migration is finished.']
      : [
          `Move all clients to the tenant${attempt!.fence === null ? '' : ' and stop the source'} before ${clockTime(attempt!.graceUntil!, context.world.now())}, when the grace of the leases ends.`,
          `${attempt!.fence === null ? 'Then' : 'Before you stop the source'}, run: nanny migrate finish ${tenantId}`,
        ]),
  ]);
}

async function fromRunning(run: Run, known: Migrating | undefined, options: CutoverFlags) {
  const { context, tenantId } = run;
  let tenant = await prepared(run, known, options);
  const source = await run.source(tenant.migration);
  if (known === undefined) clientNeeds(tenant).forEach(context.progress);
  if (options.rehearsal && tenant.migration.rehearsal === null) {
    await awaitMembers(run);
    tenant = await rehearse(run, source);
  }
  const { rehearsal } = tenant.migration;
  if (options.rehearsal && rehearsal!.pauseSeconds > options.maxPause) {
    const message = `${predicted(tenant)} That is longer than --max-pause. Raise it, or compact the source and rehearse again. The source is unchanged.`;
    throw new CliError(message, { code: 'pause-too-long' });
  }
  await awaitMembers(run);
  const effects = [
    ...(rehearsal ? [predicted(tenant)] : []),
    "The cutover fences the source with etcd's alarm CORRUPT. The source then refuses writes for good, and its /health and /readyz fail, so a liveness probe on them would restart it. Reads, watches and lease renewals continue.",
    `If the copy is not verified within ${describeDuration(options.maxPause)}, the fence is lifted. If this command dies, run it again. If you cannot, and "nanny get ${tenantId}" says that the source is fenced, this lifts the fence:`,
    `  ${source.liftCommand}`,
  ];
  await confirmed(run, effects, 'Fence the source and cut over?', tenantId);
  // The answer may have taken long.
  await awaitMembers(run);
  const result = await cutOver(run, { source }, options);
  const { fence, expected } = result.tenant.migration.attempt!;
  // The source may already have been stopped, and "finish" checks it again.
  const change = await source.changeSince(expected!).catch(unlessOfEtcd);
  if (change !== undefined) await diverged(run, result.tenant, change, source);
  if ((await source.alarms().catch(unlessOfEtcd))?.every(({ memberId }) => memberId !== fence))
    context.progress('Warning: something has lifted the fence since the commit. Stop the source at once.');
  return result;
}

async function fromStopped(run: Run, options: CutoverFlags) {
  const tenant = await run.read();
  requireSameSpec(tenant, await wantedSpec(run));
  return withStoppedSource(run.context, tenant.migration, options.fromSnapshot!, async ({ file, facts }) => {
    await awaitMembers(run);
    const effect = `${file.name} ends at revision ${facts.revision}. Later writes of the source would be lost, and the source must never start again.`;
    await confirmed(run, [effect], 'Cut over?', `${run.tenantId} --from-snapshot ${options.fromSnapshot}`);
    return cutOver(run, { stopped: { bytes: file.bytes, snapshot: () => file.stream() } }, options);
  });
}
