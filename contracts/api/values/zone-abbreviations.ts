import { atOffset, namedZone, offsetText, readOffset, wallText, type Zone } from './time-zones.ts';
import { UnclearText } from './unclear.ts';

interface Meaning {
  /** Absent if the abbreviation stands for both seasons, as PT does. */
  readonly offset?: string;
  /** The zone that uses it, if that zone changes its clocks. */
  readonly place?: string;
}

/** Zones that change their clocks: the abbreviations of standard time, of summer time, and of both. */
const seasonal = [
  ['America/Anchorage', 'AKST', '-09:00', 'AKDT', '-08:00'],
  ['America/Los_Angeles', 'PST', '-08:00', 'PDT', '-07:00', 'PT'],
  ['America/Denver', 'MST', '-07:00', 'MDT', '-06:00', 'MT'],
  ['America/Chicago', 'CST', '-06:00', 'CDT', '-05:00', 'CT'],
  ['America/New_York', 'EST', '-05:00', 'EDT', '-04:00', 'ET'],
  ['America/Halifax', 'AST', '-04:00', 'ADT', '-03:00'],
  ['America/St_Johns', 'NST', '-03:30', 'NDT', '-02:30'],
  ['Europe/Lisbon', 'WET', '+00:00', 'WEST', '+01:00'],
  ['Europe/Berlin', 'CET', '+01:00', 'CEST', '+02:00'],
  ['Europe/Berlin', 'MEZ', '+01:00', 'MESZ', '+02:00'],
  ['Europe/Athens', 'EET', '+02:00', 'EEST', '+03:00'],
  ['Asia/Jerusalem', 'IST', '+02:00', 'IDT', '+03:00'],
  ['Australia/Adelaide', 'ACST', '+09:30', 'ACDT', '+10:30'],
  ['Australia/Sydney', 'AEST', '+10:00', 'AEDT', '+11:00'],
  ['Pacific/Auckland', 'NZST', '+12:00', 'NZDT', '+13:00'],
] as const;

/** Abbreviations that apply all year. */
const constant = {
  '-10:00': ['HST'],
  '-05:00': ['COT', 'PET'],
  '-03:00': ['ART', 'BRT'],
  '+01:00': ['WAT'],
  '+02:00': ['CAT', 'SAST'],
  '+03:00': ['EAT', 'MSK'],
  '+05:00': ['PKT'],
  '+05:45': ['NPT'],
  '+07:00': ['ICT', 'WIB'],
  '+08:00': ['AWST', 'HKT', 'MYT', 'PHT', 'SGT', 'WITA'],
  '+09:00': ['JST', 'KST', 'WIT'],
  '+10:00': ['CHST'],
};

const usual = new Map<string, Meaning>([
  ...seasonal.flatMap(([place, standard, standardOffset, summer, summerOffset, both]) => [
    [standard, { place, offset: standardOffset }] as const,
    [summer, { place, offset: summerOffset }] as const,
    ...(both === undefined ? [] : [[both, { place }] as const]),
  ]),
  ...Object.entries(constant).flatMap(([offset, names]) => names.map((name) => [name, { offset }] as const)),
]);

/** Abbreviations that stand for several zones. They are read only on a machine that is listed in `local`. */
const shared = new Map([
  ['IST', '+05:30 (India), +02:00 (Israel) or +01:00 (Ireland)'],
  ['CST', '-06:00 (Chicago) or +08:00 (Shanghai)'],
  ['BST', '+01:00 (London) or +06:00 (Dhaka)'],
  ['AST', '-04:00 (Halifax) or +03:00 (Riyadh)'],
]);

/** What an abbreviation means on a machine in one of these zones, where `date` prints it. The first match counts. */
const local: readonly (readonly [abbreviation: string, zones: RegExp, meaning: Meaning])[] = [
  ['CST', /^(Asia\/(Shanghai|Chongqing|Macau|Taipei)|PRC)$/, { offset: '+08:00' }],
  ['CST', /\/(Regina|Mexico_City|Monterrey|Costa_Rica|Guatemala|El_Salvador)$/, { offset: '-06:00' }],
  ['CST', /^(America\/(?!Havana)|US\/)/, usual.get('CST')!],
  ['CDT', /\/Havana$/, { offset: '-04:00', place: 'America/Havana' }],
  ['IST', /^Asia\/(Kolkata|Calcutta)$/, { offset: '+05:30' }],
  ['IST', /^Asia\/Jerusalem$/, usual.get('IST')!],
  ['IST', /^Europe\/Dublin$/, { offset: '+01:00', place: 'Europe/Dublin' }],
  ['BST', /^Europe\/London$/, { offset: '+01:00', place: 'Europe/London' }],
  ['AST', /\/(Puerto_Rico|Santo_Domingo|Barbados)$/, { offset: '-04:00' }],
  ['AST', /^America\//, usual.get('AST')!],
  ['PST', /^Asia\/Manila$/, { offset: '+08:00' }],
  ['MST', /\/(Phoenix|Arizona|Hermosillo|Mazatlan|Whitehorse)$/, { offset: '-07:00' }],
  ['EST', /\/(Panama|Jamaica|Cancun)$/, { offset: '-05:00' }],
  ['CET', /\/(Algiers|Tunis)$/, { offset: '+01:00' }],
  ['EET', /\/(Kaliningrad|Tripoli)$/, { offset: '+02:00' }],
  ['ACST', /\/Darwin$/, { offset: '+09:30' }],
  ['AEST', /\/Brisbane$/, { offset: '+10:00' }],
];

export const isAbbreviation = (word: string): boolean =>
  usual.has(word.toUpperCase()) || shared.has(word.toUpperCase());

/** The zone that an abbreviation stands for, and a check of the date. */
export interface Abbreviated {
  readonly zone: Zone;
  /** @throws UnclearText for standard time in summer, or the reverse: people also write PST when they mean PDT */
  checkSeason(wall: number): void;
}

/** @throws UnclearText if it has no certain meaning for a reader in this zone */
export function readAbbreviation(typed: string, readerZone = ''): Abbreviated {
  const name = typed.toUpperCase();
  const [, , here] = local.find(([known, zones]) => known === name && zones.test(readerZone)) ?? [];
  if (here === undefined && shared.has(name)) {
    throw new UnclearText(`has the zone ${typed}, which may be ${shared.get(name)}: write which`);
  }
  const meaning = here ?? usual.get(name);
  if (meaning === undefined) {
    throw new UnclearText(
      `has the zone ${typed}, whose offset is uncertain: write an offset such as +01:00, or a name such as Europe/Berlin`,
    );
  }
  const [place, offset] = [namedZone(meaning.place), readOffset(meaning.offset ?? '')];
  if (offset === undefined) return { zone: place!, checkSeason() {} };
  return {
    zone: { name, offsetAt: () => offset },
    checkSeason(wall) {
      const actual = place?.offsetAt(atOffset(wall, offset)) ?? offset;
      if (actual === offset) return;
      const [written, meant] = [offset, actual].map(offsetText);
      throw new UnclearText(
        `has the zone ${typed} (${written}), but ${meaning.place} is at ${meant} then: ` +
          `write ${wallText(wall)}${meant} or ${wallText(wall)}${written}`,
      );
    },
  };
}
