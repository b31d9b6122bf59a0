import { dayMs, minuteMs } from '../../lib/time-units.ts';
import { UnclearText } from './unclear.ts';

export interface Zone {
  /** The IANA name, if the zone has one. Otherwise a description for messages. */
  readonly name: string;
  /** Minutes that clocks are ahead of UTC. */
  offsetAt(at: number): number;
  /** Why the user may mean another offset at this instant. */
  doubtAt?(at: number): string | undefined;
}

/** Minutes, from `+05:30` or `-0800`. */
export function readOffset(text: string): number | undefined {
  const [, sign, hours, minutes] = /([+-])(\d\d):?(\d\d)/.exec(text) ?? [];
  return sign === undefined ? undefined : (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

export const offsetText = (minutes: number): string =>
  `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * minuteMs).toISOString().slice(11, 16)}`;

/** The zone with this IANA name, if there is one. */
export function namedZone(name: string | undefined): Zone | undefined {
  // Intl also takes an offset, and gives TZ=GMT+2 the name "+02:00" although it is two hours behind UTC.
  if (name === undefined || !/^[a-z]/i.test(name)) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone: name, timeZoneName: 'longOffset' });
    return { name, offsetAt: (at) => readOffset(format.format(at)) ?? 0 };
  } catch {
    return undefined;
  }
}

/** @param wall a clock's date and time, as if it were UTC */
export const atOffset = (wall: number, minutes: number): number => wall - minutes * minuteMs;

/** When clocks show `wall`, in order: never if a clock change skips it, and twice if one repeats it. */
export function instantsOf(wall: number, zone: Zone): number[] {
  const offsets = new Set([-dayMs, dayMs].map((near) => zone.offsetAt(wall + near)));
  return [...offsets]
    .filter((offset) => zone.offsetAt(atOffset(wall, offset)) === offset)
    .map((offset) => atOffset(wall, offset))
    .sort((a, b) => a - b);
}

/** `2026-12-17T18:40`, with seconds only if there are any. */
export const wallText = (wall: number): string =>
  new Date(wall).toISOString().replace(/(:00)?\.000Z$|Z$/, '');

/** The instant at which clocks show `wall`. @throws UnclearText unless there is certainly just one */
export function inZone(wall: number, zone: Zone | undefined): number {
  const text = wallText(wall);
  const noZone = (reason: string, offset: string) =>
    new UnclearText(
      `has no time zone${reason}: write ${text}Z for UTC, or an offset such as ${text}${offset}`,
    );
  if (zone === undefined) throw noZone('', '+01:00');
  const [only, other] = instantsOf(wall, zone);
  if (only === undefined) {
    throw new UnclearText(
      `does not exist in ${zone.name}: clocks were put forward over it. Write the time in UTC`,
    );
  }
  if (other !== undefined) {
    throw new UnclearText(
      `occurs twice in ${zone.name}, because clocks were put back: write ${wallText(only)}Z or ${wallText(other)}Z`,
    );
  }
  const doubt = zone.doubtAt?.(only);
  if (doubt !== undefined) throw noZone(`, and ${doubt}`, offsetText(zone.offsetAt(only) || 60));
  return only;
}
