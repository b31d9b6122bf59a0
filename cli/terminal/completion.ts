import type { Command } from 'commander';

export const shells = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof shells)[number];

interface Words {
  /** Such as `nanny`, `nanny local` or `nanny local start`. */
  readonly path: string;
  readonly command: Command;
  readonly words: readonly string[];
  /** Its first argument is a tenant. */
  readonly wantsTenant: boolean;
}

const innerOf = (command: Command): { name: string; command: Command }[] =>
  command
    .createHelp()
    .visibleCommands(command)
    .filter((inner) => command.commands.includes(inner))
    .map((inner) => ({ name: inner.name(), command: inner }));

const visibleOptions = (command: Command) => command.options.filter(({ hidden }) => !hidden);

function wordsOf(command: Command, path = 'nanny'): Words[] {
  const options = visibleOptions(command).flatMap(({ long }) => long ?? []);
  const own = {
    path,
    command,
    words: [...innerOf(command).map(({ name }) => name), ...options, '--help'],
    wantsTenant: command.registeredArguments[0]?.name() === 'tenant',
  };
  return [own, ...innerOf(command).flatMap((inner) => wordsOf(inner.command, `${path} ${inner.name}`))];
}

/** The script that completes commands, options and tenant names. */
export function completionFor(shell: Shell, program: Command): string {
  const all = wordsOf(program);
  if (shell === 'fish') return fish(all);
  const zsh = 'autoload -U +X compinit && compinit -u\nautoload -U +X bashcompinit && bashcompinit\n';
  return (shell === 'zsh' ? zsh : '') + bash(all);
}

/** The shell runs this to complete the name of a tenant. If the deployment does not answer, nothing is completed. */
const tenants = 'nanny list -o name 2>/dev/null';

const bash = (all: readonly Words[]): string => `_nanny() {
  local word="\${COMP_WORDS[COMP_CWORD]}" path=nanny words= i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$path \${COMP_WORDS[i]}" in
      ${all
        .slice(1)
        .map(({ path }) => `'${path}'`)
        .join('|')}) path="$path \${COMP_WORDS[i]}" ;;
    esac
  done
  case "$path" in
${all.map(({ path, words }) => `    '${path}') words='${words.join(' ')}' ;;`).join('\n')}
  esac
  case "$path" in
    ${all
      .filter(({ wantsTenant }) => wantsTenant)
      .map(({ path }) => `'${path}'`)
      .join('|')})
      [[ $word != -* && "$path" == *" \${COMP_WORDS[COMP_CWORD-1]}" ]] && words="$(${tenants})" ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -o default -F _nanny nanny etcd-nanny`;

const quoted = (text: string): string => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;

function fish(all: readonly Words[]): string {
  const lines = all.flatMap(({ path, command, wantsTenant }) => {
    const [, ...names] = path.split(' ');
    const inner = innerOf(command).map(({ name }) => name);
    const here = names.map((name) => `__fish_seen_subcommand_from ${name}`).join('; and ') || 'true';
    const before =
      inner.length === 0 ? here : `${here}; and not __fish_seen_subcommand_from ${inner.join(' ')}`;
    return [
      ...innerOf(command).map((other) => ['-f', '-a', other.name, '-d', quoted(other.command.description())]),
      ...visibleOptions(command).map((option) => [
        '-l',
        (option.long ?? '').slice(2),
        ...(option.required ? ['-r'] : []),
        '-d',
        quoted(option.description),
      ]),
      ...(wantsTenant ? [['-f', '-a', quoted(`(${tenants})`)]] : []),
    ].map((words) => `complete -c nanny -n ${quoted(before)} ${words.join(' ')}`);
  });
  return [...lines, 'complete -c etcd-nanny -w nanny'].join('\n');
}
