/** Narrower columns are of no use. */
const leastColumn = 20;

/** Breaks a table line that is wider than the terminal. The text of its last column continues below that column. */
export function fitLine(line: string, columns: number | undefined): string[] {
  if (columns === undefined || line.length <= columns) return [line];
  // A line without columns may be part of a client's configuration, so it stays as it is. Spaces in a quoted
  // word of a command are no columns.
  const isRow = /\S {2,}\S/.test(line.replaceAll(/(?<=\S )'(?:'\\''|[^'])*'/g, 'word'));
  if (!isRow) return [line];
  const gaps = [...line.slice(0, columns - leastColumn).matchAll(/ {2,}(?=\S)/g)];
  const last = gaps.at(-1);
  const indent = last === undefined ? 0 : last.index + last[0].length;
  const rows: string[] = [];
  let rest = line.slice(indent);
  const width = Math.max(columns - indent, leastColumn);
  while (rest.length > width) {
    const space = rest.lastIndexOf(' ', width);
    // A word that is longer than the column, such as an address, stays whole.
    const end = space > 0 ? space : rest.indexOf(' ', width);
    if (end < 0) break;
    rows.push(rest.slice(0, end).trimEnd());
    rest = rest.slice(end).trimStart();
  }
  return [...rows, rest].map(
    (row, index) => (index === 0 ? line.slice(0, indent) : ' '.repeat(indent)) + row,
  );
}
