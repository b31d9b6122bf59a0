import { numeral, readNumeral, tidy, UnclearText } from './unclear.ts';

export type SizeUnit = 'KiB' | 'MiB' | 'GiB';

const kib = { b: 1 / 1024, k: 1, m: 1024, g: 1024 ** 2 } as const;
const unitOf = { KiB: 'k', MiB: 'm', GiB: 'g' } as const;
const pattern = new RegExp(`^(${numeral})\\s*(?:([kmg])i?b?|(bytes?|b))?$`, 'i');
/** From here on a number without a unit is bytes, as etcd's own flags have them: no size in KiB or more is so large. */
const leastBytes = 1_000_000;

/**
 * `10GB`, `10 GiB`, `8Gi`, `2g`, `8589934592` → whole KiB, MiB or GiB. GB is GiB, as AWS counts disks and memory. A number alone has the
 * unit that is asked for.
 * @throws UnclearText
 */
export function readSize(text: string, unit: SizeUnit): number {
  const [, amount, letter, bytes] = pattern.exec(tidy(text)) ?? [];
  if (amount === undefined) throw new UnclearText(`must be a size in ${examples[unit]}`);
  const number = readNumeral(amount);
  const bare = letter === undefined && number >= leastBytes ? 'b' : unitOf[unit];
  const given = (bytes === undefined ? (letter?.toLowerCase() ?? bare) : 'b') as keyof typeof kib;
  const size = (number * kib[given]) / kib[unitOf[unit]];
  if (size > Number.MAX_SAFE_INTEGER) throw new UnclearText('is too large');
  if (Number.isInteger(size)) return size;
  throw new UnclearText(`is ${Number(size.toPrecision(4))} ${unit}, and must be a whole number of ${unit}`);
}

const examples: Readonly<Record<SizeUnit, string>> = {
  KiB: 'KiB or MiB, such as 2048KiB or 4MiB',
  MiB: 'MiB or GiB, such as 2048 or 2GiB',
  GiB: 'GiB, such as 20 or 20GiB',
};
