import { readFields } from '../../contracts/api/values/fields.ts';

/** From the largest unit down: how it is typed, how a field's name ends, and its size. */
const scales = [
  [
    ['y', 'Years', 31_536_000],
    ['w', 'Weeks', 604_800],
    ['d', 'Days', 86_400],
    ['h', 'Hours', 3_600],
    ['m', 'Minutes', 60],
    ['s', 'Seconds', 1],
  ],
  [
    ['GiB', 'GiB', 2 ** 20],
    ['MiB', 'MiB', 2 ** 10],
    ['KiB', 'KiB', 1],
  ],
] as const;

/** A limit that has no unit of its own. */
const limit = /(?<=must be (?:at least|at most|from|from \d+ to) )\d+(?=(?: to \d+)?(?:$|[,:] | when ))/g;

/**
 * Gives the limits in a message the unit that the user typed: after `30d`, the field pointInTimeHours "must be at most
 * 7d", not 168. A limit that is no whole number in that unit gets the largest unit in which it is one.
 * @param field its name ends with the unit of the limits, if they have one
 */
export function inTypedUnit(message: string, field: string, text: string): string {
  const isOwn = (ending: string): boolean => field.toLowerCase().endsWith(ending.toLowerCase());
  const scale = scales.find((units) => units.some(([, ending]) => isOwn(ending)));
  const [, typedUnit] = /\d( ?[a-z]+)\s*$/i.exec(text) ?? [];
  if (scale === undefined || typedUnit === undefined) return message;
  const [, name, own] = scale.find(([, ending]) => isOwn(ending))!;
  const plain = message.replace(/whole seconds from (\d+) \(.*?\) to (\d+) \(.*?\)/, 'from $1 to $2');
  return plain.replaceAll(limit, (digits) => {
    const whole = scale
      .map(([unit, , size]) => ({ unit, amount: (Number(digits) * own) / size }))
      .filter(({ amount }) => Number.isInteger(amount));
    const asTyped = whole
      .map(({ amount }) => `${amount}${typedUnit}`)
      .find((each) => readFields({ [name]: each }).readings[0]?.value === Number(digits));
    return asTyped ?? `${whole[0]!.amount}${whole[0]!.unit}`;
  });
}
