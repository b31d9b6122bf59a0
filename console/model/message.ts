import { withReadableTimes } from '../../client/text/spans.ts';
import { withDocsCommand } from '../../contracts/api/docs.ts';
import { withStepNames } from '../../contracts/api/wording/steps.ts';
import { clock } from './time.ts';

/** A message of the control plane as the console shows it. */
export const messageText = (message: string): string => withDocsCommand(withStepNames(message));

/** A condition's message, with times as the rest of the page shows them. */
export const conditionText = (message: string, now: number): string =>
  withDocsCommand(withReadableTimes(message, (iso) => clock(iso, now)));

/** Many messages are clauses. A name at the beginning keeps its case, and a command at the end gets no full stop. */
export function asSentence(message: string): string {
  const text = message.replace(/^(?!etcd|m[a-z0-9]{8}\b)[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase());
  return /[.!?]$|: nanny [^.]*$/.test(text) ? text : `${text}.`;
}
