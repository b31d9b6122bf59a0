import { randomUUID } from 'node:crypto';
import type { Answer } from '../../client/api/request.ts';
import { type FleetRow, rowOf, unreadableRow } from '../../console/model/fleet.ts';
import type { FleetUpdate } from '../../console/model/wire.ts';
import { CliError } from '../system/errors.ts';

type Page = Answer<'TenantPage'>;

export interface FleetReader {
  /** Rows that have changed since `changeToken`. Returns all rows if it is empty or from another console process. */
  changesSince(changeToken: string): Promise<FleetUpdate>;
}

/**
 * A scan takes one request per 100 tenants. The reader then pauses for 2 seconds or for four times the duration of the
 * scan, whichever is longer, so that a large fleet is scanned less often.
 */
const minPauseMs = 2_000;
const pauseFactor = 4;
/** An open page polls every 10 s at least. After a longer silence, the rows no longer show the present. */
const outdatedMs = 15_000;

/**
 * Scans the tenants while a page is polling, and caches one row for each. Thousands of tenant documents are tens of
 * megabytes, so the page gets only rows, and after the first request only the rows that have changed.
 */
export function readFleet(page: (cursor: string | undefined) => Promise<Page>, now = Date.now): FleetReader {
  let epoch = randomUUID().slice(0, 8);
  const rows = new Map<
    string,
    { readonly text: string; readonly row: FleetRow | undefined; readonly at: number }
  >();
  let count = 0;
  let scans = 0;
  let pausedUntil = 0;
  let failure: Error | undefined;
  let scan: Promise<void> | undefined;
  let firstPage = Promise.withResolvers<void>();

  function update(tenantId: string, row: FleetRow | undefined): void {
    const text = JSON.stringify(row) ?? '';
    if (rows.get(tenantId)?.text === text) return;
    count += 1;
    rows.set(tenantId, { text, row, at: count });
  }

  function startScan(): void {
    if (now() > pausedUntil + outdatedMs) {
      rows.clear();
      [epoch, scans, failure] = [randomUUID().slice(0, 8), 0, undefined];
    }
    if (scans === 0) firstPage = Promise.withResolvers();
    scan = read();
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  async function read(): Promise<void> {
    const begin = now();
    const seen = new Set<string>();
    try {
      let cursor: string | undefined;
      do {
        const { items, unreadable = [], cursor: next } = await page(cursor);
        for (const row of [...items.map(rowOf), ...unreadable.map(unreadableRow)]) {
          seen.add(row.tenantId);
          update(row.tenantId, row);
        }
        cursor = next;
        firstPage.resolve();
      } while (cursor !== undefined);
      for (const [tenantId, { row }] of rows)
        if (row !== undefined && !seen.has(tenantId)) update(tenantId, undefined);
      scans += 1;
      failure = undefined;
    } catch (error) {
      failure = error instanceof Error ? error : new Error(String(error));
    }
    firstPage.resolve();
    pausedUntil = now() + Math.max(minPauseMs, pauseFactor * (now() - begin));
    scan = undefined;
  }

  return {
    async changesSince(changeToken) {
      if (scan === undefined && now() >= pausedUntil) startScan();
      if (scans === 0) await firstPage.promise;
      // The page shows this as a lost connection, and keeps its rows.
      if (failure instanceof CliError && failure.code === 'unreachable') throw failure;
      const [from, since = ''] = changeToken.split('.');
      const isComplete = from !== epoch;
      const after = isComplete ? 0 : Number(since);
      const changed = [...rows].filter(([, { at }]) => at > after);
      return {
        changeToken: `${epoch}.${count}`,
        rows: changed.flatMap(([, { row }]) => row ?? []),
        gone: changed.filter(([, { row }]) => row === undefined).map(([tenantId]) => tenantId),
        isComplete,
        isReading: scans === 0 && failure === undefined,
        problem: failure?.message ?? null,
      };
    },
  };
}
