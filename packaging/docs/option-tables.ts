import { table } from './markdown.ts';

export interface OptionRow {
  readonly name: string;
  readonly cells: readonly [flags: string, description: string];
}

interface CommandOptions {
  /** A Markdown link to the command's section. */
  readonly link: string;
  readonly rows: readonly OptionRow[];
}

/** An option that this many commands have is described at the top of the page. */
const commonFrom = 20;
/** A command that shares this many options with an earlier one refers to it. Fewer are easier to read in place. */
const sharedFrom = 4;

export const optionTable = (rows: readonly OptionRow[]): string =>
  table(
    ['Option', 'Description'],
    rows.map(({ cells }) => cells),
  );

const keyOf = ({ cells }: OptionRow): string => cells.join(' ');
const namesOf = (rows: readonly OptionRow[]): string => rows.map(({ name }) => name).join(', ');

function divide(rows: readonly OptionRow[], known: readonly OptionRow[]) {
  const keys = new Set(known.map(keyOf));
  const isKnown = (row: OptionRow) => keys.has(keyOf(row));
  return { shared: rows.filter(isKnown), rest: rows.filter((row) => !isKnown(row)) };
}

/**
 * Describes options that several commands share in one place. Two options are the same only if their descriptions are.
 * @returns the common options, and the paragraphs about each command's options
 */
export function describeOnce(commands: readonly CommandOptions[]) {
  const uses = Map.groupBy(
    commands.flatMap(({ rows }) => rows),
    keyOf,
  );
  const common = [...uses.values()].filter((same) => same.length >= commonFrom).map((same) => same[0]!);
  const described: CommandOptions[] = [];
  const ofCommands = commands.map(({ link, rows }) => {
    const { shared: commonOnes, rest: others } = divide(rows, common);
    const references: string[] = [];
    let own = others;
    for (const earlier of described) {
      const { shared, rest } = divide(own, earlier.rows);
      if (shared.length < sharedFrom) continue;
      references.push(`As in ${earlier.link}: ${namesOf(shared)}.`);
      own = rest;
    }
    described.push({ link, rows: own });
    return [
      ...(own.length > 0 ? [optionTable(own)] : []),
      ...references,
      ...(commonOnes.length > 0 ? [`[Common options](#common-options): ${namesOf(commonOnes)}.`] : []),
    ];
  });
  return { common, ofCommands };
}
