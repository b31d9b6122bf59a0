import { describe, expect, test } from 'vitest';
import { countingIds } from '../fakes/counting-ids.ts';
import { newTenant } from '../fakes/sim/tenants.ts';
import { Pager } from './pager.ts';

const { record } = newTenant('acme', new Date(0), countingIds());

/** The first second at which the tenant pages, if `emit` is called every 30 s for ten minutes. */
function firstPage(emit: (pager: Pager, seconds: number) => void, isDown = false): number | undefined {
  let seconds = 0;
  const pager = new Pager(
    () => seconds * 1_000,
    () => isDown,
  );
  for (seconds = 15; seconds <= 600; seconds += 30) {
    emit(pager, seconds);
    if (pager.isPaging(record)) return seconds;
  }
  return undefined;
}

const margin = (at: (seconds: number) => number) => (pager: Pager, seconds: number) =>
  pager.tenant('acme', { WriteMargin: at(seconds) });

describe('the simulated CloudWatch', () => {
  test('pages once a tenant has taken no writes for two whole periods', () => {
    expect(firstPage(margin((seconds) => (seconds < 120 ? 1 : -1)))).toBe(375);
  });

  test('pages only after six minutes if the metric recovers within each period', () => {
    expect(firstPage(margin((seconds) => (seconds % 120 < 30 ? 1 : -1)))).toBe(375);
  });

  test('does not page for a tenant whose metrics stop', () => {
    expect(
      firstPage((pager, seconds) => seconds < 30 && pager.tenant('acme', { WriteMargin: -1 })),
    ).toBeUndefined();
  });

  test('pages for the fleet in the third minute in which tenants are unseen', () => {
    expect(firstPage((pager) => pager.fleet({ UnseenSeconds: 200 }))).toBe(195);
  });

  test('does not page while it is down', () => {
    expect(
      firstPage(
        margin(() => -1),
        true,
      ),
    ).toBeUndefined();
  });
});
