import { resolve } from 'node:path';
import type { CommandContext, CommonOptions } from '../context.ts';
import { examples } from '../context.ts';
import { CliError } from '../errors.ts';
import { table } from '../format.ts';
import { type LocalControl, localControl } from '../local/local-target.ts';
import type { Define } from './index.ts';

interface StackEvent {
  readonly at: string;
  readonly logicalId: string;
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
}

export interface StackDocument {
  readonly name: string;
  readonly status: string;
  readonly outputs: Readonly<Record<string, unknown>>;
  readonly events: readonly StackEvent[];
  readonly resources: readonly { logicalId: string; type: string; ref: string }[];
}

const pollMs = 300;
const successStatuses = ['CREATE_COMPLETE', 'UPDATE_COMPLETE', 'DELETE_COMPLETE'];

/** Deploys further CDK apps to the local cloud, as `cdk deploy` would to AWS. */
export function defineStacks(define: Define): void {
  define<CommonOptions & { stack?: string }>(
    'deploy <directory>',
    (command) =>
      command
        .description('deploy a synthesized CDK app (its cdk.out) to the local cloud, or update it')
        .option('--stack <name>', 'deploy only this stack')
        .addHelpText('after', examples('local deploy ../my-app/cdk.out', 'local deploy cdk.out --stack app')),
    async (context, options, directory) => {
      const control = await localControl(context.world, options);
      const { stacks } = await control.post<{ stacks: string[] }>('stacks', {
        directory: resolve(context.world.cwd, directory ?? ''),
        ...(options.stack === undefined ? {} : { stack: options.stack }),
      });
      for (const name of stacks) await follow(context, control, name);
      const all = (await listed(control)).filter(({ name }) => stacks.includes(name));
      context.print({ stacks: all.map(({ events: _, ...stack }) => stack) }, () => all.flatMap(stackLines));
    },
  );

  define(
    'destroy <stack>',
    (command) =>
      command
        .description('delete a deployed stack; for a built-in stack, only check that it could be deleted')
        .addHelpText('after', examples('local destroy app', 'local destroy etcd-nanny-control-plane')),
    async (context, options, stack = '') => {
      const control = await localControl(context.world, options);
      const { rehearsal } = await control.post<{ rehearsal: boolean }>('stacks/destroy', { stack });
      if (!rehearsal) await follow(context, control, stack);
      context.print({ stack, rehearsal, status: rehearsal ? 'COULD_BE_DELETED' : 'DELETE_COMPLETE' }, () => [
        rehearsal
          ? `${stack} could be deleted. Nothing was done: to remove a built-in stack, delete the state directory.`
          : `${stack}: DELETE_COMPLETE`,
      ]);
    },
  );

  define<CommonOptions & { stack?: string }>(
    'stacks',
    (command) =>
      command
        .description("list the local cloud's stacks")
        .option('--stack <name>', 'show the outputs of this stack')
        .addHelpText(
          'after',
          examples('local stacks', 'local stacks --stack etcd-nanny-state', 'local stacks --json'),
        ),
    async (context, options) => {
      const wanted = options.stack;
      const control = await localControl(context.world, options);
      const all = await control.get<{ stacks: StackDocument[]; builtIn?: StackDocument[] }>('stacks');
      const isWanted = ({ name }: StackDocument) => wanted === undefined || name === wanted;
      const [stacks, builtIn] = [all.stacks.filter(isWanted), (all.builtIn ?? []).filter(isWanted)];
      const shown = [...builtIn, ...stacks];
      if (wanted !== undefined && shown.length === 0)
        throw new CliError(`The local cloud has no stack "${wanted}". List them: nanny local stacks`, {
          code: 'not-found',
        });
      context.print({ stacks, builtIn }, () =>
        wanted === undefined
          ? table(
              ['STACK', 'STATUS', 'RESOURCES', 'SOURCE'],
              shown.map((stack) => [
                ...[stack.name, stack.status, String(stack.resources.length)],
                builtIn.includes(stack) ? 'built-in' : 'local deploy',
              ]),
            )
          : shown.flatMap(stackLines),
      );
    },
  );
}

const listed = async (control: LocalControl): Promise<StackDocument[]> =>
  (await control.get<{ stacks: StackDocument[] }>('stacks')).stacks;

const stackLines = ({ name, status, outputs }: StackDocument): string[] => [
  `${name}: ${status}`,
  ...Object.entries(outputs).map(([key, value]) => `  ${key} = ${String(value)}`),
];

/** Prints the events of a stack until its deployment or deletion has ended. @throws CliError when it failed */
async function follow(context: CommandContext, control: LocalControl, name: string): Promise<void> {
  let printed = 0;
  for (;;) {
    const stack = (await listed(control)).find((one) => one.name === name);
    if (!stack) throw new CliError(`Stack ${name} no longer exists.`, { code: 'not-found' });
    for (const event of stack.events.slice(printed)) {
      const { at, status, type, logicalId, reason } = event;
      context.world.output.err(
        `${at.slice(11, 19)}  ${status.padEnd(20)} ${type} ${logicalId}${reason ? `: ${reason}` : ''}`,
      );
    }
    printed = stack.events.length;
    if (!stack.status.endsWith('_IN_PROGRESS')) {
      if (successStatuses.includes(stack.status)) return;
      const failed = stack.events.find(({ status }) => status.endsWith('_FAILED'));
      throw new CliError(`Stack ${name} is ${stack.status}: ${failed?.reason ?? 'see its events above'}`, {
        code: 'not-deployed',
      });
    }
    await context.world.sleep(pollMs);
  }
}
