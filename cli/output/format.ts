import { clientCasSchema, clientCasText } from '../../contracts/spec/client-cas.ts';

const twoDigits = (...parts: number[]): string[] => parts.map((part) => String(part).padStart(2, '0'));
const dayOf = (time: Date): string =>
  twoDigits(time.getFullYear(), time.getMonth() + 1, time.getDate()).join('-');

/** Clock time in the reader's zone; with the date when it is not today. `Intl` takes longer to load than most commands run. */
export function clockTime(iso: string, now: Date): string {
  const time = new Date(iso);
  const clock = twoDigits(time.getHours(), time.getMinutes(), time.getSeconds()).join(':');
  return dayOf(time) === dayOf(now) ? clock : `${dayOf(time)} ${clock}`;
}

/** Columns padded to their widest cell, two spaces between them. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const all = [header, ...rows];
  const widths = header.map((_, column) =>
    all.reduce((most, row) => Math.max(most, row[column]?.length ?? 0), 0),
  );
  return all.map((row) =>
    row
      .map((cell, column) => (column === row.length - 1 ? cell : cell.padEnd(widths[column]!)))
      .join('  ')
      .trimEnd(),
  );
}

/** A spec value as text. */
export function valueText(value: unknown): string {
  if (value === undefined || value === null) return 'none';
  const certificates = clientCasSchema.safeParse(value).data ?? [];
  if (certificates.length > 0) return clientCasText(certificates);
  return typeof value === 'string' ? value : JSON.stringify(value);
}

export { describeBytes, plural } from '../../contracts/api/amounts.ts';
