import type { Command } from 'commander';
import type { Operation, TenantDocument } from '../../client/api/documents.ts';
import type { Answer, RequestFor } from '../../client/api/request.ts';
import { shortTime } from '../../client/text/spans.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import type { Api } from '../deployment/api.ts';
import { defaultWaitSeconds, waitFor } from '../deployment/wait.ts';
import type { CommandContext, CommonOptions } from '../terminal/context.ts';
import { durationOption, timeout } from './values.ts';

export interface WaitOptions extends CommonOptions {
  readonly wait?: boolean;
  readonly timeout: number;
}

export type Changed = Answer<'TenantAndOperation'>;

export const timeoutOption = () =>
  durationOption('--timeout <time>', 'maximum time to wait', `${defaultWaitSeconds / 60}m`, timeout);

export const withWaiting = (command: Command, until: string): Command =>
  command.option('--wait', `show progress and wait until ${until}`).addOption(timeoutOption());

export interface PaceOptions extends WaitOptions {
  readonly fast?: boolean;
}

/** Options of commands that replace members. */
export const withPace = (command: Command, until: string): Command =>
  withWaiting(command, until).option(
    '--fast',
    'do not wait for clients to discover new members; also speeds up an operation in progress',
  );

export const follow = (
  context: CommandContext,
  api: Api,
  operation: Pick<Operation, 'tenantId' | 'operationId' | 'kind'>,
  options: WaitOptions,
): Promise<Operation> =>
  waitFor(context.world, api, operation, { timeoutSeconds: options.timeout, onLine: context.progress });

export const progressLine = ({ tenantId, operationId, kind, state }: Operation): string =>
  `The ${kind} of "${tenantId}" is ${state} (${operationId}). Follow it: nanny operations ${tenantId} ${operationId}`;

/**
 * Sends a request whose answer has a tenant and an operation, waits for the operation if `--wait` is given, and prints
 * both.
 */
export async function submit<T extends Changed>(
  context: CommandContext,
  options: WaitOptions,
  tenantId: string,
  request: RequestFor<T>,
  messages: {
    readonly doing: string;
    readonly done: (tenant: TenantDocument, answer: T) => string;
    /** What the request has changed, for a disruptive action that is not waited for. */
    readonly effect?: (answer: T) => string;
    /** A line to show before the wait, such as a warning that the answer gives reason for. */
    readonly note?: (answer: T) => Promise<string | undefined>;
  },
): Promise<void> {
  const api = await context.api();
  const begin = context.world.now().getTime();
  const { status, body: answer } = await api.exchange(request);
  const note = await messages.note?.(answer);
  if (note !== undefined) context.progress(note);
  let changed: Changed = answer;
  const ended = changed.operation.endedAt !== undefined;
  if (options.wait && !ended) {
    context.progress(`${messages.doing} "${tenantId}"`);
    const operation = await follow(context, api, changed.operation, options);
    changed = {
      tenant: await api.call('getTenant', { tenantId }),
      operation,
    };
  }
  const took = shortTime(context.world.now().getTime() - begin);
  const { message } = changed.operation;
  context.print(changed, () => {
    if (ended && status === 200) return [`${messages.done(changed.tenant, answer)}: nothing to do.`];
    if (ended) return [`Tenant "${tenantId}": ${withoutFullStop(message)}.`];
    if (options.wait) return [`${messages.done(changed.tenant, answer)}, after ${took}.`];
    return [
      ...(messages.effect === undefined ? [] : [messages.effect(answer)]),
      progressLine(changed.operation),
    ];
  });
}
