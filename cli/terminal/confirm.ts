import type { Command } from 'commander';
import { type DisruptiveId, disruptiveActions } from '../../text/disruptive.ts';
import { CliError } from '../system/errors.ts';
import type { CommandContext } from './context.ts';

export interface ConfirmOptions {
  readonly yes?: boolean;
}

export const withYes = (command: Command): Command =>
  command.option('-y, --yes', 'do not ask for confirmation');

/**
 * Asks on the terminal, unless `--yes` is given. `--json` counts as having no terminal.
 * @returns whether a person has confirmed, or undefined without a terminal
 * @throws CliError when the answer is no
 */
export async function ask(
  context: CommandContext,
  question: string,
  { yes }: ConfirmOptions,
): Promise<true | undefined> {
  if (yes) return true;
  const answer = await context.ask(question);
  if (answer === false) throw new CliError('Nothing was changed.', { code: 'not-confirmed' });
  return answer;
}

/**
 * The one rule for disruptive actions: on a terminal, show the effect and ask.
 * @returns whether the action may run, which without a terminal depends on the action
 * @throws CliError when the answer is no
 */
export async function confirm(
  context: CommandContext,
  id: DisruptiveId,
  question: string,
  options: ConfirmOptions,
): Promise<boolean> {
  const { effect, unattended } = disruptiveActions[id];
  return (await ask(context, `${effect}\n${question}`, options)) ?? unattended === 'runs';
}
