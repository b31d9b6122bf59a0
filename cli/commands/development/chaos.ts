import { type Command, InvalidArgumentError, Option } from 'commander';
import { relativeTime } from '../../../client/text/spans.ts';
import { problemsOf } from '../../../contracts/api/requests/issues.ts';
import {
  chaosActionSchema,
  type Direction,
  directions,
  type Party,
  parties,
  partitionProblem,
} from '../../../local/chaos/actions.ts';
import { localControl } from '../../local/local-target.ts';
import { wholeNumber } from '../../options/values.ts';
import { plural, table } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { exitCodes, invalidFields, UsageError } from '../../system/errors.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface FaultsDocument {
  hurts: { what: string; target: string; how: string; since: string }[];
  rules: { id: number; match: Record<string, unknown>; action: { type: string }; struck: number }[];
}

/** Fault injection. Against anything but a local cloud, these commands fail before sending a request. */
export function defineChaos(define: Define): void {
  const act = <O extends CommonOptions = CommonOptions>(
    nameAndArguments: string,
    description: string,
    example: string[],
    options: (command: Command) => Command,
    action: (options: O, argument: string | undefined) => Record<string, unknown>,
  ) =>
    define<O>(
      nameAndArguments,
      (command) => options(command.description(description)).addHelpText('after', examples(...example)),
      async (context, given, argument) => {
        const body = action(given, argument);
        const control = await localControl(context.world, given);
        requireValid(body);
        const answer = await control.post<{ told: string }>('chaos', body);
        context.print(answer, () => [answer.told]);
      },
    );
  const alternating = (command: Command): Command =>
    command.option('--alternate <ms>', 'turn the fault on and off, for this long each', wholeNumber);
  const plain = (command: Command): Command => command;
  const onMember = (name: string, description: string, fault = name) =>
    act(`${name} <member>`, description, [`chaos ${name} mk3x9q2ab`], plain, (_, member) => ({
      do: fault,
      member,
    }));

  onMember('kill-member', 'kill the etcd process; its nanny restarts it');
  onMember('kill-nanny', 'kill the nanny and its container');
  onMember('crash-nanny', 'kill only the nanny; etcd keeps running');
  act<CommonOptions & { hard?: boolean }>(
    'stop-task <member>',
    'stop the task; its EBS volume is kept until the tenant is healthy again',
    ['chaos stop-task mk3x9q2ab', 'chaos stop-task mk3x9q2ab --hard'],
    (command) => command.option('--hard', 'stop immediately, as if the host had failed'),
    ({ hard }, member) => ({ do: 'stop-task', member, hard: hard ?? false }),
  );
  act<CommonOptions & { zone?: string }>(
    'cut [member]',
    'freeze all processes of a member or zone; launches in the zone fail',
    ['chaos cut mk3x9q2ab', 'chaos cut --zone us-east-1a', 'chaos heal'],
    (command) => command.option('--zone <zone>', 'all members in this zone'),
    ({ zone }, member) => {
      if ((zone === undefined) === (member === undefined))
        throw new UsageError('Specify either a member or --zone.');
      return zone === undefined ? { do: 'cut', member } : { do: 'cut-zone', zone };
    },
  );
  act<
    CommonOptions & {
      zone?: string;
      from?: Party[];
      link?: string;
      direction?: Direction;
      loss?: number;
      port?: number;
      alternate?: number;
    }
  >(
    'partition [member]',
    'drop the packets of a member or a zone while all processes keep running (needs root and nftables)',
    [
      'chaos partition mk3x9q2ab',
      'chaos partition mk3x9q2ab --from peers,control-plane',
      'chaos partition mk3x9q2ab --link m7c2d5wfe --direction out',
      'chaos partition --zone us-east-1a --loss 20',
      'chaos heal',
    ],
    (command) =>
      alternating(command)
        .option('--port <port>', 'only connections to this port, such as 2380 for Raft', wholeNumber)
        .option('--zone <zone>', 'all tasks in this zone, instead of one member')
        .option(
          '--from <parties>',
          `any of ${parties.join(', ')}, separated by commas (default: all)`,
          partyList,
        )
        .option('--link <member>', 'only the connections with this other member')
        .addOption(
          new Option('--direction <which>', 'drop inbound or outbound connections (default: both)').choices(
            directions,
          ),
        )
        .option('--loss <percent>', 'drop only this share of the packets (default: 100)', percent),
    ({ zone, from, link, direction, loss, port, alternate }, member) => {
      const action = {
        do: 'partition',
        member,
        zone,
        from,
        link,
        direction,
        lossPercent: loss,
        port,
        alternateMs: alternate,
      };
      const problem = partitionProblem(action);
      if (problem !== undefined) throw new UsageError(problem);
      return action;
    },
  );
  onMember('hang-nanny', 'freeze the nanny but not etcd');
  act<CommonOptions & { after?: number }>(
    'crash-loop <member>',
    'kill etcd each time the nanny starts it',
    ['chaos crash-loop mk3x9q2ab', 'chaos crash-loop mk3x9q2ab --after 3000'],
    (command) => command.option('--after <ms>', 'how long etcd runs each time (default: 0)', wholeNumber),
    ({ after }, member) => ({ do: 'crash-loop', member, afterMs: after }),
  );
  onMember('pause', 'freeze etcd but not the nanny');
  onMember('resume', 'unfreeze etcd after a pause');
  act<CommonOptions & { percent?: number; period?: number; alternate?: number }>(
    'slow <member>',
    'simulate a starved processor by freezing etcd several times a second',
    ['chaos slow mk3x9q2ab', 'chaos slow mk3x9q2ab --percent 60 --period 500'],
    (command) =>
      alternating(command)
        .option('--percent <n>', 'percentage of time that etcd is frozen (default: 80)', wholeNumber)
        .option('--period <ms>', 'length of one freeze-and-run cycle (default: 250)', wholeNumber),
    ({ percent, period, alternate }, member) => ({
      do: 'slow',
      member,
      alternateMs: alternate,
      ...(percent === undefined ? {} : { share: percent / 100 }),
      ...(period === undefined ? {} : { periodMs: period }),
    }),
  );
  act<CommonOptions & { ms?: number; alternate?: number }>(
    'slow-disk <member>',
    'delay each disk sync of etcd (needs root and strace)',
    ['chaos slow-disk mk3x9q2ab', 'chaos slow-disk mk3x9q2ab --ms 3000 --alternate 20000'],
    (command) => alternating(command).option('--ms <n>', 'added time per sync (default: 150)', wholeNumber),
    ({ ms, alternate }, member) => ({ do: 'slow-disk', member, ms, alternateMs: alternate }),
  );
  act<CommonOptions & { leave?: number }>(
    'fill-disk <member>',
    'fill the disk by moving the volume to a small tmpfs (needs root)',
    ['chaos fill-disk mk3x9q2ab', 'chaos fill-disk mk3x9q2ab --leave 1048576'],
    (command) => command.option('--leave <bytes>', 'bytes to leave free (default: 0)', wholeNumber),
    ({ leave }, member) => ({ do: 'fill-disk', member, ...(leave === undefined ? {} : { leave }) }),
  );
  act<CommonOptions & { wal?: boolean; live?: boolean }>(
    'corrupt <member>',
    'kill etcd and corrupt values in its database before it restarts',
    ['chaos corrupt mk3x9q2ab', 'chaos corrupt mk3x9q2ab --wal'],
    (command) =>
      command
        .option('--wal', 'corrupt the newest WAL file instead, so that etcd cannot start')
        .option('--live', 'corrupt the database while etcd is running'),
    ({ wal, live }, member) => ({ do: 'corrupt', member, what: wal ? 'wal' : live ? 'live-db' : 'db' }),
  );
  onMember('retire', 'send a Fargate task retirement notice');
  act<CommonOptions & { atStart?: boolean }>(
    'hold-zone <zone>',
    'make task launches in a zone fail',
    ['chaos hold-zone us-east-1a', 'chaos heal --zone us-east-1a'],
    (command) => command.option('--at-start', 'let RunTask succeed, but stop the tasks before they start'),
    ({ atStart }, zone) => ({ do: 'hold-zone', zone, at: atStart ? 'start' : 'launch' }),
  );
  act<CommonOptions & { hold?: boolean }>(
    'kill-proxy <zone>',
    "kill the proxies of the cells' endpoints in a zone; ECS replaces them",
    ['chaos kill-proxy us-east-1a', 'chaos kill-proxy us-east-1a --hold'],
    (command) => command.option('--hold', 'do not replace them until the fault is healed'),
    ({ hold }, zone) => ({ do: 'kill-proxy', zone, hold: hold ?? false }),
  );
  for (const [name, fault, description] of [
    [
      'corrupt-backup',
      'flip-backup',
      'flip a bit in the newest snapshot or delta whose S3 key contains <key>',
    ],
    ['delete-backup', 'lose-backup', 'permanently delete a snapshot or delta, including its older versions'],
  ] as const)
    act(`${name} <key>`, description, [`chaos ${name} acme/1/full/`], plain, (_, key) => ({
      do: fault,
      key,
    }));
  act<CommonOptions & { loseDisks?: boolean }>(
    'stop-all <tenant>',
    'kill all tasks of a tenant at once',
    ['chaos stop-all acme', 'chaos stop-all acme --lose-disks'],
    (command) => command.option('--lose-disks', 'also delete their volumes'),
    ({ loseDisks }, tenant) => ({ do: 'stop-all', tenant, loseDisks: loseDisks ?? false }),
  );
  act(
    'damage-record <tenant>',
    'make the tenant record unreadable, as if a much newer release had written it',
    ['chaos damage-record acme', 'chaos heal acme'],
    plain,
    (_, tenant) => ({ do: 'damage-record', tenant }),
  );
  act(
    'silence <rule>',
    'stop event delivery by EventBridge rules whose name contains <rule>',
    ['chaos silence EveryMinute'],
    plain,
    (_, rule) => ({ do: 'silence', rule }),
  );
  act(
    'hold-messages <function>',
    'stop message delivery to functions whose name contains <function>',
    ['chaos hold-messages Scale'],
    plain,
    (_, name) => ({ do: 'hold-messages', function: name }),
  );
  onMember('swap-etcd', "replace a member's etcd with one from another cluster", 'usurp');
  act<CommonOptions & { resource?: string; ms?: number; times?: number }>(
    'slow-s3',
    'add latency to S3 requests',
    ['chaos slow-s3 --ms 2000 --resource c1/acme/'],
    (command) =>
      command
        .requiredOption('--ms <n>', 'added latency per request, in milliseconds', wholeNumber)
        .option('--resource <part>', 'only keys that contain this text')
        .option('--times <n>', 'number of requests to affect (default: until cleared)', wholeNumber),
    ({ resource, ms, times }) => ({ do: 'slow-s3', resource, ms, times }),
  );
  act<CommonOptions & { resource?: string; afterBytes?: number; times?: number }>(
    'cut-s3',
    'drop S3 connections in the middle of a transfer',
    ['chaos cut-s3 --times 1', 'chaos cut-s3 --after-bytes 100000 --resource c1/acme/'],
    (command) =>
      command
        .option('--after-bytes <n>', 'bytes to transfer first (default: 1000)', wholeNumber)
        .option('--resource <part>', 'only keys that contain this text')
        .option('--times <n>', 'number of requests to affect (default: until cleared)', wholeNumber),
    ({ resource, afterBytes, times }) => ({ do: 'cut-s3', resource, afterBytes, times }),
  );
  const dnsOptions = (command: Command) =>
    command
      .option('--tenant <id>', 'only the DNS records of this tenant')
      .option('--times <n>', 'number of changes to affect (default: until cleared)', wholeNumber);
  act<CommonOptions & { tenant?: string; times?: number }>(
    'fail-dns',
    'fail changes of DNS records after Cloud Map has accepted them',
    ['chaos fail-dns --times 1', 'chaos fail-dns --tenant acme'],
    dnsOptions,
    ({ tenant, times }) => ({ do: 'fail-dns', tenant, times }),
  );
  act<CommonOptions & { tenant?: string; times?: number; ms: number }>(
    'slow-dns',
    'make Cloud Map take longer to change DNS records',
    ['chaos slow-dns --ms 30000 --tenant acme'],
    (command) =>
      dnsOptions(command).requiredOption('--ms <n>', 'duration of each change in milliseconds', wholeNumber),
    ({ tenant, times, ms }) => ({ do: 'slow-dns', tenant, times, ms }),
  );
  for (const what of ['deny', 'throttle'] as const) {
    act<
      CommonOptions & {
        service?: string;
        operation?: string;
        function?: string;
        resource?: string;
        tenant?: string;
        times?: number;
      }
    >(
      what,
      `${what} matching AWS API calls`,
      [`chaos ${what} --service ecs --operation RunTask --times 3`, `chaos ${what} --function remediate`],
      (command) =>
        command
          .option('--service <name>', 'such as ecs, dynamodb, sqs, kms, s3, servicediscovery')
          .option('--operation <name>', 'such as RunTask')
          .option('--function <name>', 'calls by functions whose name contains this text')
          .option('--resource <part>', 'calls on resources whose ARN contains this text, such as c1/acme/')
          .option('--tenant <id>', 'calls made on behalf of this tenant')
          .option('--times <n>', 'number of requests to affect (default: until cleared)', wholeNumber),
      ({ service, operation, function: name, resource, tenant, times }) => {
        if ([service, operation, name, resource, tenant].every((one) => one === undefined))
          throw new UsageError(
            'Select calls with --service, --operation, --function, --resource or --tenant.',
          );
        return { do: what, service, operation, function: name, resource, tenant, times };
      },
    );
  }
  act<CommonOptions & { zone?: string }>(
    'heal [member]',
    'remove persistent faults, such as partitions and pauses, from a member, a zone or everything',
    ['chaos heal', 'chaos heal mk3x9q2ab', 'chaos heal --zone us-east-1a'],
    (command) => command.option('--zone <zone>', 'all members and launches in this zone'),
    ({ zone }, member) => ({ do: 'heal', member, zone }),
  );
  act<CommonOptions & { tenant?: string }>(
    'clear',
    'remove all faults, including API call rules',
    ['chaos clear', 'chaos clear --tenant acme'],
    (command) => command.option('--tenant <id>', 'only remove the API call rules for this tenant'),
    ({ tenant }) => ({ do: 'clear', tenant }),
  );
  define(
    'status',
    (command) => command.description('list the active faults').addHelpText('after', examples('chaos status')),
    async (context, options) => {
      const control = await localControl(context.world, options);
      const found = await control.get<FaultsDocument>('chaos');
      context.print(found, () => statusLines(found, context.world.now()));
    },
  );
}

/** The local cloud would refuse the action too, but without naming its fields separately. */
function requireValid(action: unknown): void {
  const { error } = chaosActionSchema.safeParse(action);
  if (error === undefined) return;
  const problems = problemsOf(error).map((problem) =>
    problem.field === 'share' ? { field: 'percent', message: 'must be from 5 to 95' } : problem,
  );
  throw invalidFields(problems, 'refused', exitCodes.failed);
}

/** The option can be repeated. */
function partyList(text: string, earlier: Party[] = []): Party[] {
  const names = text
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean);
  const known = names.flatMap((name) => parties.filter((party) => party === name));
  if (known.length > 0 && known.length === names.length) return [...earlier, ...known];
  throw new InvalidArgumentError(`Choose from ${parties.join(', ')}. For one other member, use --link.`);
}

function percent(text: string): number {
  const value = Number(text.replace(/%\s*$/, ''));
  if (Number.isInteger(value) && value >= 1 && value <= 100) return value;
  throw new InvalidArgumentError('Give a whole percentage from 1 to 100.');
}

function statusLines({ hurts, rules }: FaultsDocument, now: Date): string[] {
  if (hurts.length + rules.length === 0) return ['No faults are active.'];
  const calls = rules.map(({ match, action, struck }) => [
    action.type,
    Object.values(match).join(' ') || 'all calls',
    `applied ${plural(struck, 'time')}`,
    '-',
  ]);
  const rows = hurts.map(({ what, target, how, since }) => [what, target, how, relativeTime(since, now)]);
  return table(['FAULT', 'TARGET', 'DETAILS', 'SINCE'], [...rows, ...calls]);
}
