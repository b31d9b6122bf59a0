import { type SizeClass, sizesInOrder } from '../../contracts/spec/spec.ts';

export interface SizesOptions {
  readonly sizes: readonly SizeClass[];
  /** Length of each load step. */
  readonly seconds: number;
}

const maxSeconds = 600;
export const sizesUsage = '[--sizes mini,small] [--seconds N]';

/** @returns the options, or a message that says what is wrong with them */
export function readSizesOptions(values: {
  sizes?: string | undefined;
  seconds?: string | undefined;
}): SizesOptions | string {
  const seconds = Number(values.seconds ?? 12);
  if (!(seconds >= 1 && seconds <= maxSeconds)) return `--seconds is a number from 1 to ${maxSeconds}.`;
  const sizes = (values.sizes ?? 'mini,small')
    .split(',')
    .map((name) => sizesInOrder.find((size) => size === name.trim().toLowerCase()));
  return sizes.every((size) => size !== undefined)
    ? { sizes, seconds }
    : `--sizes takes one or more of ${sizesInOrder.join(', ')}, separated by commas.`;
}
