import { type Command, Option } from 'commander';
import { oneLine } from '../../contracts/api/plain-text.ts';
import { createApi, type ExpectedTenant } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { resolveTarget } from '../deployment/target.ts';
import { fitLine } from '../output/fit.ts';
import { jsonParts } from '../output/json-output.ts';
import type { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

const formats = ['json', 'yaml', 'wide', 'name'] as const;
type Format = (typeof formats)[number];

/** Options that every command has. */
export interface CommonOptions {
  readonly json?: boolean;
  readonly output?: Format;
  readonly url?: string;
  readonly state?: string;
  readonly region?: string;
}

/** A line in which white space matters, as in a diff, is neither wrapped nor tidied. */
export type Line = string | { readonly verbatim: string };

export interface CommandContext extends JobContext {
  /** The user asked for a single JSON or YAML document. */
  readonly json: boolean;
  /** Tables may have more columns. */
  readonly wide: boolean;
  /** Prints `lines` as text, or `document` as JSON or YAML. */
  print(document: unknown, lines: () => readonly Line[]): void;
  /** The message in the user's words, for an error that does not end the command. */
  explain(error: CliError): string;
}

export async function contextOf(
  world: World,
  options: CommonOptions,
  explain: CommandContext['explain'],
  expected?: ExpectedTenant,
): Promise<CommandContext> {
  const format = options.json ? 'json' : options.output;
  // Loaded only when needed, because it delays the start of a command.
  const yaml = format === 'yaml' ? await import('../output/yaml-output.ts') : undefined;
  const { out } = world.output;
  const json = format === 'json' || format === 'yaml';
  return {
    world,
    explain,
    json,
    ask: async (question) => (json ? undefined : world.ask(question)),
    wide: format === 'wide',
    api: async () => createApi(world, await resolveTarget(world, options), expected),
    print(document, lines) {
      if (format === 'json') return printVerbatim(world, jsonParts(document));
      if (yaml) return out(yaml.toYaml(document), 'document');
      const names = format === 'name' ? namesIn(document) : [];
      if (names.length > 0) return out(names.join('\n'));
      if (format === 'name' && isEmptyList(document)) return;
      printLines(world, lines());
    },
    progress: (line) => world.output.err(oneLine(line)),
  };
}

function printLines(world: World, lines: readonly Line[]): void {
  let verbatim: string[] = [];
  for (const line of lines) {
    if (typeof line !== 'string') {
      verbatim.push(line.verbatim);
      continue;
    }
    printVerbatim(world, verbatim);
    verbatim = [];
    for (const row of fitLine(oneLine(line), world.columns)) world.output.out(row);
  }
  printVerbatim(world, verbatim);
}

const batchCharacters = 64 * 1024;

/** Each call of `out` costs a system call. */
function printVerbatim({ output }: World, lines: Iterable<string>): void {
  let batch: string | undefined;
  for (const line of lines) {
    batch = batch === undefined ? line : `${batch}\n${line}`;
    if (batch.length < batchCharacters) continue;
    output.out(batch, 'document');
    batch = undefined;
  }
  if (batch !== undefined) output.out(batch, 'document');
}

/** The names in a document, which is one tenant or a list of tenants. */
function namesIn(document: unknown): string[] {
  const { items = [document], unreadable = [] } = document as Record<string, readonly unknown[] | undefined>;
  return [...items, ...unreadable].flatMap((item) => (item as { tenantId?: string } | null)?.tenantId ?? []);
}

const globalOptions = (): Option[] => [
  new Option('--json', 'print one JSON document on stdout; progress goes to stderr'),
  new Option('-o, --output <format>', 'output format').choices(formats),
  new Option(
    '--url <url>',
    'API URL or context name of the deployment (default: NANNY_URL, or the current context)',
  ),
  new Option('--state <dir>', 'state directory of the local cloud to use'),
  new Option('--region <region>', 'AWS Region (default: from the URL, or AWS_REGION)'),
];

export const isGlobalOption = ({ long }: Option): boolean =>
  long === '--help' || globalOptions().some((option) => option.long === long);

export const withCommonOptions = (command: Command): Command =>
  globalOptions().reduce((built, option) => built.addOption(option), command);

/** Adds the option --if-id, which every command about one tenant has. */
export const withIfId = (command: Command): Command =>
  command.option('--if-id <id>', 'fail unless the tenant has this ID (guards against a reused name)');

/** Scripts loop over the output of `-o name`, so an empty list must print nothing. */
const isEmptyList = (document: unknown): boolean => (document as { items?: unknown[] }).items?.length === 0;
