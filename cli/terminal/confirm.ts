import type { Command } from 'commander';
import { type DisruptiveId, disruptiveActions } from '../../client/text/disruptive.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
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

/**
 * For an action that destroys the last copy of data: the user has to type a name, unless `--yes` is given.
 * @returns false without a terminal
 * @throws CliError for any other answer
 */
export async function confirmByName(
  { world, json }: { readonly world: Pick<World, 'askText'>; readonly json: boolean },
  effect: string,
  name: string,
  { yes }: ConfirmOptions,
): Promise<boolean> {
  if (yes) return true;
  const answer = json ? undefined : await world.askText?.(`${effect}\nTo confirm, type "${name}":`);
  if (answer === undefined) return false;
  if (answer.trim() === name) return true;
  throw new CliError(`Nothing was changed, because the answer was not "${name}".`, { code: 'not-confirmed' });
}
