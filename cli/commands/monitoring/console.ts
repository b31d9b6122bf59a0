import { consolePort } from '../../deployment/target.ts';
import { port } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface ConsoleCommandOptions extends CommonOptions {
  readonly port?: number;
}

/** The flags as the user gave them, because the CLI commands that the page shows have to reach the same deployment. */
const flagsOf = ({ url, state, region }: CommonOptions, given: string | undefined): string[] => [
  ...(url === undefined && given === undefined ? [] : ['--url', String(url ?? given)]),
  ...(state === undefined ? [] : ['--state', state]),
  ...(region === undefined ? [] : ['--region', region]),
];

export function defineConsole(define: Define): void {
  define<ConsoleCommandOptions>(
    'console',
    (command) =>
      command
        .description('serve the web console on this machine until Ctrl-C')
        .option(
          '--port <port>',
          `port to listen on at 127.0.0.1 (default: ${consolePort}, or any free port)`,
          port,
        )
        .addHelpText(
          'after',
          `${examples('console', 'console --url https://abc123.execute-api.eu-west-1.amazonaws.com')}\n` +
            notes(
              'The console signs requests with your credentials, so it has your permissions. Access requires the token in the printed URL. Nothing is deployed.',
            ),
        ),
    async (context, options) => {
      const { world } = context;
      const { url, state, region } = options;
      const page = await world.startConsole({
        target: { ...(url && { url }), ...(state && { state }), ...(region && { region }) },
        port: options.port ?? consolePort,
        isPortRequired: options.port !== undefined,
        flags: flagsOf(options, state === undefined ? world.env.NANNY_URL : undefined),
      });
      const interrupted = world.interrupted();
      context.print({ url: page.address }, () => [`Console: ${page.address}`, 'Press Ctrl-C to stop.']);
      world.report({ kind: 'ready', text: page.address });
      await interrupted;
      await page.stop();
    },
  );
}
