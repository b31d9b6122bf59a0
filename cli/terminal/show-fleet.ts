import type { QueueDocument, Rollout, ZoneDocument } from '../../client/api/documents.ts';
import { plannedText, repairsText, startText } from '../../client/text/queue.ts';
import { failuresText, zoneHistory } from '../../client/text/zones.ts';
import { waves } from '../../contracts/api/waves.ts';
import { closedZoneText } from '../../contracts/api/wording/zones.ts';
import { plural, table } from '../output/format.ts';

const labelled = (label: string, lines: readonly string[], ifNone: string): string[] =>
  (lines.length > 0 ? lines : [ifNone]).map(
    (line, index) => `${(index === 0 ? label : '').padEnd(9)}${line}`,
  );

export function queueLines(queue: QueueDocument, now: Date): string[] {
  const rows = queue.next.map((entry) => [
    entry.tenantId,
    entry.cell,
    entry.urgency,
    startText(entry, now),
    entry.reason,
  ]);
  const more = queue.repairs.waiting + queue.planned.waiting + queue.planned.scheduled - rows.length;
  return [
    ...labelled('Repairs', repairsText(queue, now), 'none'),
    ...labelled('Planned', plannedText(queue, now), 'none'),
    ...(rows.length > 0 ? ['', ...table(['NEXT', 'CELL', 'WORK', 'STARTS', 'REASON'], rows)] : []),
    ...(more > 0 ? [`and ${more.toLocaleString('en')} more`] : []),
  ];
}

/** Describes the zones that are closed or have failures. */
export function zoneSummaryLines(zones: readonly ZoneDocument[], now: Date): string[] {
  const closed = zones.find(({ state }) => state !== 'open');
  const failures = zones
    .filter(({ failed }) => failed > 0)
    .map((zone) => `${zone.zone}: ${failuresText(zone)}`);
  const state = closed ? [`${closedZoneText(closed)}.`, zoneHistory(closed, now)] : ['all open'];
  return labelled('Zones', [...state, ...failures], '');
}

export const zoneTable = (zones: readonly ZoneDocument[], now: Date): string[] =>
  table(
    ['ZONE', 'STATE', 'FAILED', 'CONFIRMED', 'DETAILS'],
    zones.map((zone) => [
      zone.zone,
      zone.state,
      String(zone.failed),
      String(zone.confirmed),
      zoneHistory(zone, now),
    ]),
  );

export function fleetLines(rollout: Rollout): string[] {
  const { state, version, wave, patched, passedOver, patching, held, stopped, bakingSince } = rollout;
  const where = state === 'done' ? '' : `, wave ${waves[wave]!.name}`;
  const baking = state === 'running' && bakingSince !== undefined ? `, monitored since ${bakingSince}` : '';
  return [
    `Fleet patch to etcd ${version}: ${state}${where}${baking}`,
    ...(rollout.automatic && state === 'running'
      ? [
          `A deploy has started it for unsafe tenants, from ${rollout.automatic.beginsAt} on. To stop it: nanny fleet stop`,
        ]
      : []),
    `${plural(patched, 'tenant')} patched, ${passedOver} skipped`,
    ...(rollout.ignoreWindows ? ['Maintenance windows are ignored.'] : []),
    ...(stopped ? [`Stopped at ${stopped.at} by ${stopped.by}: ${stopped.reason}`] : []),
    ...patching.map(({ tenantId, since }) => `  patching ${tenantId} since ${since}`),
    ...held.map(({ tenantId, reason }) => `  held     ${tenantId}: ${reason}`),
    ...rollout.events.slice(-20).map(({ at, message }) => `${at}  ${message}`),
  ];
}
