import { describeBytes, plural, table } from '../output/format.ts';
import type { PlaceReport, PurgeReport } from './purge.ts';

const units = { table: 'item', bucket: 'object version', copy: 'object version', disks: 'disk' } as const;

const titleOf = ({ kind, name }: PlaceReport): string =>
  ({ table: 'Table', bucket: 'Bucket', copy: 'Copy', disks: 'Disks in cell' })[kind].concat(` ${name}`);

function foundIn({ kind, found, bytes }: PlaceReport): string {
  if (found === null) return 'unknown';
  return `${plural(found, units[kind])}${bytes ? `, ${describeBytes(bytes)}` : ''}`;
}

function obstaclesOf(place: PlaceReport): string[] {
  const { lockedUntil, problem } = place;
  const lock =
    lockedUntil &&
    `Object Lock protects versions until ${lockedUntil}. After a purge they cannot be restored, and S3 removes them when both the lock and 7 days have passed.`;
  return [lock, problem].flatMap((text) => (text ? `${titleOf(place)}: ${text}` : []));
}

/** What a purge would erase, and what is in its way. */
export const previewLines = ({
  tenantId,
  id,
  deletedAt,
  places,
  keptSnapshots,
  notes,
}: PurgeReport): string[] => [
  `Tenant "${tenantId}" (${id}) was deleted at ${deletedAt}.`,
  ...table(
    ['PLACE', 'FOUND'],
    places.map((place) => [titleOf(place), foundIn(place)]),
  ),
  ...keptSnapshots.map(
    ({ name, until }) => `This includes the snapshot ${name}, which is kept until ${until}.`,
  ),
  ...places.flatMap(obstaclesOf),
  ...notes,
];

export function purgeLines(report: PurgeReport): string[] {
  const { tenantId, id, deletedAt, state, places, notes } = report;
  if (state === 'planned') return [...previewLines(report), 'Nothing was changed.'];
  // DynamoDB developer guide, "Point-in-time backups for DynamoDB".
  const recoveryEnd = new Date(Date.parse(deletedAt) + 35 * 86_400_000).toISOString().slice(0, 10);
  return [
    ...table(
      ['PLACE', 'FOUND', 'LEFT'],
      places.map((place) => [titleOf(place), foundIn(place), String(place.left ?? 'unknown')]),
    ),
    '',
    ...places.flatMap(obstaclesOf),
    ...notes,
    state === 'erased'
      ? `Tenant "${tenantId}" is purged: a new listing of each place shows none of its data.`
      : `The purge of "${tenantId}" is incomplete. To continue: nanny purge ${tenantId} --id ${id}`,
    `A purge does not reach clones, downloads, member logs, or the table's point-in-time recovery, which has the encrypted CA key until ${recoveryEnd}.`,
  ];
}
