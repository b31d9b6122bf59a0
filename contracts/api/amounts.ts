/** `1 key`, `2 keys`. */
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** A size in the largest unit that fits: `512 B`, `20.0 KiB`, `3.0 MiB`, `1.5 GiB`. */
export function describeBytes(bytes: number): string {
  if (bytes < 1024) return `${Math.round(bytes)} B`;
  const [unit, power] = bytes < 2 ** 20 ? ['KiB', 10] : bytes < 2 ** 30 ? ['MiB', 20] : ['GiB', 30];
  return `${(bytes / 2 ** power).toFixed(1)} ${unit}`;
}

/** The subject and verb of a sentence: `2 of 3 members are`, `1 of 1 member is`. */
export const membersAre = (some: number, all: number): string =>
  `${some} of ${plural(all, 'member')} ${all === 1 ? 'is' : 'are'}`;

/** `disk of m1`, `disks of m1, m2`. */
export const disksOf = (members: readonly string[]): string =>
  `${members.length === 1 ? 'disk' : 'disks'} of ${members.join(', ')}`;

/** `a, b and 3 more`. */
export const listed = (entries: readonly string[], most = 5): string =>
  entries.slice(0, most).join(', ') + (entries.length > most ? ` and ${entries.length - most} more` : '');
