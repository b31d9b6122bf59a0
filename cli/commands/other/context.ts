import { resolve } from 'node:path';
import {
  findContext,
  isContextName,
  localName,
  type NamedContext,
  readConfig,
  writeConfig,
} from '../../deployment/contexts.ts';
import { checkUrl } from '../../deployment/target.ts';
import { table } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

const describeContext = ({ url, state }: NamedContext): string =>
  url ?? (state === undefined ? 'the default local cloud' : `the local cloud of ${state}`);

/** Named deployments, so that commands do not need `--url`. */
export function defineContexts(define: Define): void {
  define(
    'list',
    (command) =>
      command
        .description('list the contexts; * marks the current one')
        .addHelpText('after', examples('context list')),
    async ({ world, print }) => {
      const { current = localName, contexts } = await readConfig(world);
      const items = Object.entries({ [localName]: {}, ...contexts }).map(([name, context]) => ({
        name,
        current: name === current,
        ...(context as NamedContext),
      }));
      print({ items }, () =>
        table(
          ['', 'NAME', 'DEPLOYMENT', 'REGION'],
          items.map((item) => [item.current ? '*' : '', item.name, describeContext(item), item.region ?? '']),
        ),
      );
    },
  );

  define<CommonOptions>(
    'set <name>',
    (command) =>
      command
        .description('save the deployment given by --url or --state under a name')
        .addHelpText(
          'after',
          examples(
            'context set prod --url https://abc.execute-api.eu-west-1.amazonaws.com',
            'context set second --state /tmp/second',
          ),
        ),
    async ({ world, print }, { url, state, region }, name = '') => {
      if (!isContextName(name) || name === localName)
        throw new UsageError(
          `A context cannot be called "${name}": use letters, digits, ".", "_" and "-", and not "${localName}".`,
        );
      if ((url === undefined) === (state === undefined))
        throw new UsageError('Specify a deployment: either --url, or --state for a local cloud.');
      const context = {
        ...(url !== undefined && { url: checkUrl(url) }),
        ...(state !== undefined && { state: resolve(world.cwd, state) }),
        ...(region !== undefined && { region }),
      };
      const config = await readConfig(world);
      await writeConfig(world, { ...config, contexts: { ...config.contexts, [name]: context } });
      print({ name, ...context }, () => [
        `"${name}" is ${describeContext(context)}. For one command: --url ${name}. From now on: nanny context use ${name}`,
      ]);
    },
  );

  define(
    'use <name>',
    (command) =>
      command
        .description(`set the default context; "${localName}" is the local cloud`)
        .addHelpText('after', examples('context use prod', `context use ${localName}`)),
    async ({ world, print }, _options, name = '') => {
      const config = await readConfig(world);
      const context = findContext(config, name);
      await writeConfig(world, { ...config, current: name });
      const hidden = world.env.NANNY_URL;
      print({ current: name, ...context }, () => [
        `Commands go to ${describeContext(context)} from now on.`,
        ...(hidden === undefined
          ? []
          : [`However, NANNY_URL is set and takes precedence: ${hidden}. Unset it.`]),
      ]);
    },
  );

  define(
    'remove <name>',
    (command) =>
      command
        .description('remove a context; the deployment is not affected')
        .addHelpText('after', examples('context remove second')),
    async ({ world, print }, _options, name = '') => {
      const config = await readConfig(world);
      if (name === localName) throw new UsageError(`"${localName}" is built in and cannot be removed.`);
      findContext(config, name);
      const { [name]: _, ...contexts } = config.contexts;
      const { current, ...rest } = config;
      await writeConfig(world, { ...rest, ...(current !== name && { current }), contexts });
      print({ removed: name }, () => [
        `Removed context "${name}".${current === name ? ' Commands go to the local cloud from now on.' : ''}`,
      ]);
    },
  );
}
