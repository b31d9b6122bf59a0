/** A spreadsheet takes a cell that begins with one of these for a formula (OWASP, "CSV Injection"). */
const formula = /^\s*[=+\-@]/;

/** One record of RFC 4180. Text is always quoted, and never read as a formula. */
export const csvLine = (cells: readonly (string | number)[]): string =>
  cells
    .map((cell) => {
      if (typeof cell === 'number') return cell;
      return `"${formula.test(cell) ? "'" : ''}${cell.replaceAll('"', '""')}"`;
    })
    .join(',');
