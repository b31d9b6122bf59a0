import type { Command, Help } from 'commander';
import { helpWidth, wrap } from '../output/help-text.ts';
import { isGlobalOption } from './context.ts';

/** The top-level commands in the order of `nanny --help`. */
export const commandGroups: Readonly<Record<string, readonly string[]>> = {
  Tenants: ['create', 'migrate', 'list', 'get', 'update', 'label', 'apply', 'delete', 'teams', 'usage'],
  'Client access': ['connect', 'etcdctl', 'user', 'cert', 'policy', 'tunnel', 'kubernetes', 'kamaji'],
  'Scaling and maintenance': ['scale', 'resize', 'upgrade', 'versions', 'fleet', 'hibernate', 'wake'],
  'Backup and disaster recovery': ['backup', 'restore', 'deleted', 'purge', 'sources', 'failover', 'rebuild'],
  'Keys and their history': ['top', 'history', 'diff', 'undo', 'kubectl'],
  Monitoring: ['console', 'availability', 'timeline', 'logs', 'operations', 'check', 'targets'],
  'Manual intervention': [
    'replace',
    'approve',
    'acknowledge',
    'compare',
    'trust',
    'cancel',
    'pause',
    'resume',
    'zone',
  ],
  'Local development': ['local', 'chaos'],
  'Other commands': ['docs', 'context', 'cost', 'completion', 'help'],
};

const gettingStarted = `Getting started:
  $ nanny local start     # run everything on this machine, without AWS
  $ nanny create acme --members 3 --wait
  $ nanny etcdctl acme -- put hello world`;

const furtherHelp = `Run "nanny <command> --help" for a command's options and examples.
Run "nanny docs" for the documentation.
Exit codes: 0 success, 1 failure, 2 usage error.`;

type Row = readonly [term: string, description: string];

/** Replaces Commander's help layout: commands come in titled groups, and global options only on the first page. */
export function formatHelp(command: Command, helper: Help): string {
  const isRoot = command.parent === null;
  const options = helper.visibleOptions(command).filter((option) => isRoot || !isGlobalOption(option));
  const blocks = [
    `Usage: ${helper.commandUsage(command)}`,
    wrap(command.description()).join('\n'),
    isRoot ? gettingStarted : '',
    section(
      'Arguments',
      helper.visibleArguments(command).map((each) => [each.name(), helper.argumentDescription(each)]),
    ),
    ...commandSections(command, helper),
    section(
      isRoot ? 'Global options' : 'Options',
      options.map((option) => [option.flags, helper.optionDescription(option)]),
    ),
    isRoot ? furtherHelp : 'Run "nanny --help" for the global options.',
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

function commandSections(command: Command, helper: Help): string[] {
  const visible = helper.visibleCommands(command);
  const row = (each: Command): Row => [each.name(), each.description()];
  if (command.parent !== null) return [section('Commands', visible.map(row))];
  const width = Math.max(...visible.map((each) => each.name().length));
  return Object.entries(commandGroups).map(([title, names]) => {
    const members = names.flatMap((name) => visible.filter((each) => each.name() === name));
    return section(title, members.map(row), width);
  });
}

function section(
  title: string,
  rows: readonly Row[],
  width = Math.max(...rows.map(([term]) => term.length)),
) {
  if (rows.length === 0) return '';
  const lines = rows.flatMap(([term, description]) =>
    wrap(description, helpWidth - width - 4).map((line, index) =>
      `  ${(index === 0 ? term : '').padEnd(width)}  ${line}`.trimEnd(),
    ),
  );
  return [`${title}:`, ...lines].join('\n');
}
