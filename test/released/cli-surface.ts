import type { Command } from 'commander';

/** What scripts can rely on in one command. */
export interface CommandSurface {
  readonly arguments: readonly string[];
  readonly options: readonly string[];
}

/** Describes each option as `--flag <value> a|b =default`, without the placeholder's name, which is only help text. */
export function surfaceOf({ registeredArguments, options }: Command): CommandSurface {
  return {
    arguments: registeredArguments.map(
      ({ required, variadic }) => `${required ? 'required' : 'optional'}${variadic ? '...' : ''}`,
    ),
    options: options.map(({ short, long, required, mandatory, argChoices, defaultValue }) =>
      [
        short,
        long,
        required && '<value>',
        mandatory && 'mandatory',
        argChoices?.join('|'),
        defaultValue !== undefined && `=${JSON.stringify(defaultValue)}`,
      ]
        .filter(Boolean)
        .join(' '),
    ),
  };
}
