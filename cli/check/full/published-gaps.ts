/** For each step that has one, the comparable row of docs/reference/recovery-times.md. */
const rows: Readonly<Record<string, string>> = {
  heal: "The leader's task is stopped in order",
  patch: 'Patch',
  kept: 'Restore in place',
};

/** The longest stall that the page gives for each of these steps, in seconds. */
export function publishedGaps(page: string): Record<string, number> {
  const table = page.split('\n').map((line) => line.split('|').map((cell) => cell.trim()));
  return Object.fromEntries(
    Object.entries(rows).flatMap(([step, event]) => {
      const stall = table.find((cells) => cells[1] === event)?.[2];
      return stall === undefined ? [] : [[step, Number.parseFloat(stall)]];
    }),
  );
}
