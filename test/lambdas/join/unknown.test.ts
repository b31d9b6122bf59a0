import { expect, test } from 'vitest';
import type { EtcdState } from '../../../contracts/wire/admin.ts';
import { type Holding, mustLeave } from '../../../lambdas/functions/join/unknown.ts';
import type { Tombstone } from '../../../lambdas/model/tombstone.ts';
import { formed, now } from '../../fakes/sim/formed.ts';

const { tenant: first } = formed([{ zone: 'a' }]);
const tenant = { ...first, incarnation: { ...first.incarnation, number: 3 } };
const at = now.toISOString();
const older: Tombstone = { tenantId: 'acme', cell: 'cell-1', deletedAt: at, nextCheckAt: at };
const tombstone: Tombstone = { ...older, incarnations: { first: 1, last: 3 } };
const runs = (incarnation: number, state: EtcdState = 'ready'): Holding => ({
  hasData: true,
  status: { incarnation, etcd: { state, restarts: 0 } },
});

test.each<[string, { tenant?: typeof tenant; tombstone?: Tombstone }, Holding, boolean]>([
  ['stays if the tenant has neither record nor tombstone', {}, runs(1), false],
  ['stays even without data if the tenant has neither', {}, { hasData: false }, false],
  ['leaves if etcd has removed it', {}, runs(1, 'removed'), true],
  ['leaves if it has no data and the tenant has a record', { tenant }, { hasData: false }, true],
  ['stays if it has data of an unknown incarnation', { tenant }, { hasData: true }, false],
  ['leaves if the record has a later incarnation', { tenant }, runs(2), true],
  ['stays if it is of the incarnation on record', { tenant }, runs(3), false],
  ['stays if it is ahead of the record', { tenant }, runs(4), false],
  ['leaves if it has no data and the tenant was deleted', { tombstone }, { hasData: false }, true],
  ['leaves if its incarnation was deleted', { tombstone }, runs(3), true],
  ['stays if it is of a later tenant than the deleted one', { tombstone }, runs(4), false],
  ['stays if the tombstone does not say which incarnations ended', { tombstone: older }, runs(1), false],
])('a member that is in no record %s, and pages only if it stays', async (_name, stored, holding, leaves) => {
  const raised: unknown[] = [];
  const deps = {
    store: { getTombstone: async () => stored.tombstone } as never,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    metrics: { fleet: (figures: object) => void raised.push(figures) },
  };
  const admission = {
    kind: 'unknown' as const,
    reason: 'r',
    ...(stored.tenant && { tenant: stored.tenant }),
  };
  const who = { tenantId: 'acme', memberName: 'mzzzzzzzz' };
  expect(await mustLeave(deps, who, admission, holding)).toBe(leaves);
  expect(raised).toEqual(leaves ? [] : [{ Blocked: 1 }]);
});
