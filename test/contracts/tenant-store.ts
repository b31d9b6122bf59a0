import { expect, it } from 'vitest';
import { ConflictError, InvalidRequestError } from '../../contracts/lib/errors.ts';
import type { TenantStore } from '../../lambdas/engine/ports/tenant-store.ts';
import { dueShard } from '../../lambdas/model/due-shard.ts';
import type { Page } from '../../lambdas/model/page.ts';
import { fleetStoreContract } from './fleet-store.ts';
import { backup, operation, rollout, tenantRecord, timelineEvent } from './tenant-record.ts';

export interface StoreWorld {
  readonly store: TenantStore;
  /** The clock that the store uses. */
  setNow(now: Date): void;
}

/** The contract of every TenantStore implementation. `fresh` returns an empty store. */
export function tenantStoreContract(fresh: () => Promise<StoreWorld>): void {
  fleetStoreContract(fresh);
  const ids = ['t01', 't02', 't03', 't04', 't05'];

  it('returns exactly the record that was created', async () => {
    const { store } = await fresh();
    const record = tenantRecord('acme', {
      lease: undefined,
      operation: { operationId: '01', kind: 'create', since: '2026-11-22T10:00:00.000Z' },
    });
    await store.create(record);
    expect(await store.get('acme')).toEqual(JSON.parse(JSON.stringify(record)));
    expect(await store.get('other')).toBeUndefined();
  });

  it('reads a record of an older release, in which a backup or a drill blocked all other operations', async () => {
    const { store } = await fresh();
    const drill = { operationId: '01', kind: 'drill' as const, since: '2026-11-22T10:00:00.000Z' };
    await store.create(tenantRecord('acme', { operation: drill }));
    const read = await store.get('acme');
    expect([read?.operation, read?.deferred]).toEqual([undefined, [drill]]);
  });

  it('never creates a tenant over another of the same name', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('acme'));
    await expect(store.create(tenantRecord('acme', { owner: 'somebody else' }))).rejects.toThrow(
      ConflictError,
    );
    expect((await store.get('acme'))?.owner).toContain('admin');
  });

  it('saves only one of many writers that have read the same version, and refuses the others', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('acme'));
    const saves = await Promise.allSettled(
      Array.from({ length: 8 }, (_, fence) =>
        store.save(tenantRecord('acme', { recordVersion: 2, fence }), 1),
      ),
    );
    expect(saves.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    for (const save of saves) {
      if (save.status === 'rejected') expect(save.reason).toBeInstanceOf(ConflictError);
    }
    expect((await store.get('acme'))?.recordVersion).toBe(2);
  });

  it('lists the backups of one tenant newest first, also after the tenant was removed', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('acme'));
    const first = backup('acme', '01KAY0000000000000000000A1');
    const second = backup('acme', '01KAY0000000000000000000B2');
    for (const each of [first, second, backup('other', '01KAY0000000000000000000C3')])
      await store.putBackup(each);
    expect(await store.listBackups('acme')).toEqual([second, first]);
    const damaged = { at: '2026-11-22T11:00:00.000Z', problem: 'not there' };
    await store.putBackup({ ...first, damaged });
    await store.remove('acme', 1);
    expect(await store.listBackups('acme')).toEqual([second, { ...first, damaged }]);
    expect(await store.getBackup('acme', second.backupId)).toEqual(second);
    expect(await store.getBackup('other', second.backupId)).toBeUndefined();
    await store.removeBackup('acme', second.backupId);
    await store.removeBackup('acme', second.backupId);
    expect(await store.listBackups('acme')).toEqual([{ ...first, damaged }]);
  });

  it('lists client certificates until they expire', async () => {
    const { store, setNow } = await fresh();
    const now = Date.parse('2026-11-22T10:00:00Z');
    setNow(new Date(now));
    const client = (serialNumber: string, hours: number, tenantId = 'acme') => ({
      tenantId,
      id: '01KAY0000000000000000000A1',
      serialNumber,
      user: 'alice',
      issuedAt: new Date(now).toISOString(),
      notAfter: new Date(now + hours * 3_600_000).toISOString(),
      requestedBy: 'arn:aws:iam::111122223333:user/paula',
    });
    const [first, second] = [client('5f01', 1), client('4a', 8_760)];
    for (const each of [first, second, client('5f02', -1), client('5f03', 1, 'other')])
      await store.putClient(each);
    const found = await store.listClients('acme');
    expect(found.sort((a, b) => a.serialNumber.localeCompare(b.serialNumber))).toEqual([second, first]);
  });

  it('finds deleted tenants whose backups are due for removal, separately from existing tenants', async () => {
    const { store } = await fresh();
    const at = (day: number): string => `2026-01-${String(day).padStart(2, '0')}T00:00:00.000Z`;
    const grave = (tenantId: string, day: number, cell = 'c1') => ({
      tenantId,
      cell,
      deletedAt: at(1),
      nextCheckAt: at(day),
    });
    await store.create(tenantRecord('acme', { cell: 'c1' }));
    for (const each of [grave('gone', 5), grave('later', 9), grave('acme', 5), grave('else', 5, 'c2')])
      await store.putTombstone(each);
    const due = (now: string, limit = 10) => store.dueTombstones({ cell: 'c1', now: new Date(now), limit });
    expect(await due(at(4))).toEqual([]);
    expect((await due(at(5))).sort()).toEqual(['acme', 'gone']);
    expect(await due(at(5), 1)).toHaveLength(1);
    expect(await store.getTombstone('gone')).toEqual(grave('gone', 5));
    expect(await store.getTombstone('nobody')).toBeUndefined();
    expect([await store.countInCell('c1'), await store.count()]).toEqual([1, 1]);
    expect((await store.get('acme'))?.tenantId).toBe('acme');
    await store.removeTombstone(grave('gone', 5));
    await store.removeTombstone(grave('gone', 5));
    expect(await due(at(9))).toEqual(expect.not.arrayContaining(['gone']));
  });

  it('remembers every deleted tenant of a name until its own backups are removed, each in its own cell', async () => {
    const { store } = await fresh();
    const at = (day: number): string => `2026-01-${String(day).padStart(2, '0')}T00:00:00.000Z`;
    const grave = (day: number, cell: string, id?: string) => ({
      ...{ tenantId: 'acme', cell, deletedAt: at(day), nextCheckAt: at(day + 10) },
      ...(id && { id }),
    });
    const first = grave(1, 'c1');
    const second = grave(2, 'c2', '01J00000000000000000000002');
    const third = grave(3, 'c1', '01J00000000000000000000003');
    // The last one is written twice, as when a deletion is interrupted and repeated.
    for (const each of [first, second, { ...third, deletedAt: at(2) }, third]) await store.putTombstone(each);
    expect(await store.listTombstones('acme')).toEqual([third, second, first]);
    expect(await store.getTombstone('acme')).toEqual(third);
    const due = (cell: string, day: number) =>
      store.dueTombstones({ cell, now: new Date(at(day)), limit: 10 });
    expect([await due('c1', 11), await due('c2', 11), await due('c2', 12)]).toEqual([['acme'], [], ['acme']]);
    await store.removeTombstone(first);
    await store.removeTombstone(second);
    expect(await store.listTombstones('acme')).toEqual([third]);
    await store.removeTombstone(third);
    expect([await store.listTombstones('acme'), await store.getTombstone('acme')]).toEqual([[], undefined]);
  });

  it('lists the names of deleted tenants once each, page by page, across cells', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('live'));
    const deleted = ['cc c1', 'aa c2', 'bb c1', 'aa c1', 'dd c3'].map((each) => each.split(' '));
    for (const [n, [tenantId, cell]] of deleted.entries()) {
      const [id, deletedAt] = [`01J${'0'.repeat(22)}${n}`, `2026-01-0${n + 1}T00:00:00.000Z`];
      await store.putTombstone({ tenantId: tenantId!, cell: cell!, id, deletedAt, nextCheckAt: deletedAt });
    }
    const cells = ['c1', 'c2'];
    expect(await pages((page) => store.listDeletedNames({ cells, ...page }), 2)).toEqual([
      ['aa', 'bb'],
      ['cc'],
    ]);
    const only = (name: string) => name !== 'bb';
    expect(await store.listDeletedNames({ cells, only, limit: 2 })).toEqual({ items: ['aa', 'cc'] });
  });

  it('refuses a late save of a tenant that was removed', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('acme'));
    await expect(store.remove('acme', 7)).rejects.toThrow(ConflictError);
    await store.remove('acme', 1);
    await expect(store.save(tenantRecord('acme', { recordVersion: 2 }), 1)).rejects.toThrow(ConflictError);
    await expect(store.remove('acme', 1)).rejects.toThrow(ConflictError);
    expect(await store.get('acme')).toBeUndefined();
  });

  it('refuses a save that does not increment recordVersion by one', async () => {
    const { store } = await fresh();
    await store.create(tenantRecord('acme'));
    await expect(store.save(tenantRecord('acme', { recordVersion: 5 }), 1)).rejects.toThrow('recordVersion');
  });

  it('lists tenants by name, page by page, and counts them', async () => {
    const { store } = await fresh();
    for (const id of [...ids].reverse()) await store.create(tenantRecord(id));
    expect(await pages((page) => store.list(page), 2)).toEqual([['t01', 't02'], ['t03', 't04'], ['t05']]);
    expect(await pages((page) => store.list(page), 5)).toEqual([ids]);
    expect(await store.count()).toBe(5);
  });

  it('finds tenants of a shard when they are due, the longest overdue first', async () => {
    const { store } = await fresh();
    const shard = dueShard('t01');
    const same = Array.from({ length: 200 }, (_, n) => `t${n}`).filter((id) => dueShard(id) === shard);
    const [first, second, third] = same as [string, string, string];
    await store.create(tenantRecord(first, { schedule: { nextCheckAt: '2026-11-22T10:00:02.000Z' } }));
    await store.create(tenantRecord(second, { schedule: { nextCheckAt: '2026-11-22T10:00:01Z' } }));
    await store.create(tenantRecord(third, { schedule: { nextCheckAt: '2026-11-22T10:00:09.000Z' } }));
    const due = async (at: string, over = {}) =>
      (await store.due({ cell: 'cell-1', shard, now: new Date(at), limit: 10, ...over })).map(
        ({ tenantId }) => tenantId,
      );
    expect(await due('2026-11-22T10:00:05.000Z')).toEqual([second, first]);
    expect(await due('2026-11-22T10:00:01.000Z')).toEqual([second]);
    expect(await due('2026-11-22T10:00:05.000Z', { limit: 1 })).toEqual([second]);
    expect(await due('2026-11-22T10:00:05.000Z', { shard: (shard + 1) % 16 })).toEqual([]);
    expect(await due('2026-11-22T10:00:05.000Z', { cell: 'cell-2' })).toEqual([]);
    await store.save(
      tenantRecord(second, { recordVersion: 2, schedule: { nextCheckAt: '2026-11-23T00:00:00.000Z' } }),
      1,
    );
    await store.remove(first, 1);
    expect(await due('2026-11-22T10:00:05.000Z')).toEqual([]);
  });

  it('never saves a record over a later tenant of the same name, even if both are at the same version', async () => {
    const { store } = await fresh();
    const stale = tenantRecord('acme');
    await store.create(stale);
    await store.remove('acme', 1);
    const present = tenantRecord('acme', { createdAt: '2026-11-22T11:00:00.000Z' });
    await store.create(present);
    await expect(store.save({ ...stale, recordVersion: 2 }, 1)).rejects.toThrow(ConflictError);
    expect(await store.get('acme')).toEqual(present);
  });

  it('lists only the wanted names, in full pages, and puts no other name into a cursor', async () => {
    const { store } = await fresh();
    for (const id of ['ours-a', 'theirs-a', 'theirs-b', 'theirs-c', 'ours-b', 'zeta'])
      await store.create(tenantRecord(id));
    const only = (id: string) => id.startsWith('ours');
    const cursors: string[] = [];
    const found = await pages(async (page) => {
      const one = await store.list({ ...page, only });
      cursors.push(Buffer.from(one.cursor ?? '', 'base64url').toString());
      return one;
    }, 1);
    expect(found).toEqual([['ours-a'], ['ours-b']]);
    expect(cursors.join()).not.toMatch(/theirs|zeta/);
  });

  it('keeps operations apart by tenant, newest first, and overwrites one in place', async () => {
    const { store } = await fresh();
    for (const id of ['01A', '01B', '01C']) await store.putOperation(operation('acme', id));
    await store.putOperation(operation('acmee', '01D'));
    const done = operation('acme', '01B', { state: 'succeeded', endedAt: '2026-11-22T10:05:00.000Z' });
    await store.putOperation(done);
    expect(await store.getOperation('acme', '01B')).toEqual(done);
    expect(await store.getOperation('acme', '01D')).toBeUndefined();
    const found = await pages((page) => store.listOperations('acme', page), 2);
    expect(found.map((page) => page.map((one) => one.operationId))).toEqual([['01C', '01B'], ['01A']]);
  });

  it('never reopens an operation that has ended, even if a function writes late', async () => {
    const { store } = await fresh();
    await store.putOperation(operation('acme', '01A'));
    const done = operation('acme', '01A', { state: 'succeeded', endedAt: '2026-11-22T10:05:00.000Z' });
    await store.putOperation(done);
    await store.putOperation(operation('acme', '01A', { message: 'another one is under way' }));
    expect(await store.getOperation('acme', '01A')).toEqual(done);
    const again = operation('acme', '01A', { state: 'failed', endedAt: '2026-11-22T10:06:00.000Z' });
    await store.putOperation(again);
    expect(await store.getOperation('acme', '01A')).toEqual(again);
    const goesOn = operation('acme', '01A', { message: 'it goes on' });
    await store.putOperation(goesOn, { opensAgain: true });
    expect(await store.getOperation('acme', '01A')).toEqual(goesOn);
  });

  it('reads the timeline newest first, page by page', async () => {
    const { store } = await fresh();
    for (const id of ['01A', '01B', '01C']) await store.appendEvent(timelineEvent('acme', id));
    await store.putOperation(operation('acme', '01D'));
    expect(await pages((page) => store.listEvents('acme', page), 2)).toEqual([
      [timelineEvent('acme', '01C'), timelineEvent('acme', '01B')],
      [timelineEvent('acme', '01A')],
    ]);
  });

  it.each(['garbage', '', 'W10', Buffer.from('["x","y"]').toString('base64url')])(
    'refuses the cursor %j with a message',
    async (cursor) => {
      const { store } = await fresh();
      await expect(store.list({ limit: 2, cursor })).rejects.toThrow(InvalidRequestError);
      await expect(store.listEvents('acme', { limit: 2, cursor })).rejects.toThrow(InvalidRequestError);
    },
  );

  it('keeps the newest fleet upgrade, and accepts only one of two concurrent changes to it', async () => {
    const { store } = await fresh();
    expect(await store.getRollout()).toBeUndefined();
    await store.saveRollout(rollout(1), 0);
    await expect(store.saveRollout(rollout(1), 0)).rejects.toThrow(ConflictError);
    await store.saveRollout(rollout(2), 1);
    await expect(store.saveRollout(rollout(2), 1)).rejects.toThrow(ConflictError);
    expect(await store.getRollout()).toEqual(rollout(2));
  });

  it('saves the due fleet patches only over the version that was read', async () => {
    const { store } = await fresh();
    const due = {
      recordVersion: 1,
      marks: ['image 0.7'],
      since: '2027-01-01T00:00:00.000Z',
      minors: ['3.6'],
    };
    expect(await store.getDuePatches()).toBeUndefined();
    await store.saveDuePatches(due, 0);
    await expect(store.saveDuePatches({ ...due, minors: [] }, 0)).rejects.toThrow(ConflictError);
    expect(await store.getDuePatches()).toEqual(due);
  });

  it('allows a cell 30 destructive steps a minute, and counts a repeated step once', async () => {
    const { store } = await fresh();
    const at = (seconds: number): Date => new Date(Date.parse('2026-11-22T10:00:00Z') + seconds * 1000);
    for (let n = 0; n < 30; n++) {
      expect(await store.takeDestructiveToken('cell-1', `t${n} remove`, at(n))).toBe(true);
    }
    expect(await store.takeDestructiveToken('cell-1', 't30 remove', at(31))).toBe(false);
    expect(await store.takeDestructiveToken('cell-1', 't29 remove', at(31))).toBe(true);
    expect(await store.takeDestructiveToken('cell-2', 't30 remove', at(31))).toBe(true);
    expect(await store.takeDestructiveToken('cell-1', 't30 remove', at(61))).toBe(true);
  });

  it('allows no more destructive steps when several functions ask at the same instant', async () => {
    const { store } = await fresh();
    const now = new Date('2026-11-22T10:00:00Z');
    for (let n = 0; n < 28; n++) await store.takeDestructiveToken('cell-1', `t${n}`, now);
    const taken = await Promise.all(
      ['a', 'b', 'c', 'd'].map((key) => store.takeDestructiveToken('cell-1', key, now)),
    );
    expect(taken.filter(Boolean)).toHaveLength(2);
  });

  it('knows which tenants are unhealthy, since when, and how many tenants a cell has', async () => {
    const { store } = await fresh();
    for (const id of ids) await store.create(tenantRecord(id));
    await store.create(tenantRecord('elsewhere', { cell: 'cell-2' }));
    const since = new Date('2026-11-22T10:00:00Z');
    await store.noteUnhealthy('cell-1', 't01', since);
    await store.noteUnhealthy('cell-1', 't02', since);
    await store.noteUnhealthy('cell-2', 'elsewhere', since);
    await store.noteUnhealthy('cell-1', 't01', undefined);
    expect(await store.unhealthyTenants('cell-1')).toEqual([{ tenantId: 't02', since: since.toISOString() }]);
    expect(await store.countInCell('cell-1')).toBe(5);
  });

  it('admits no more tenants to a cell than its limit, however many arrive at once', async () => {
    const { store } = await fresh();
    const at = '2026-11-22T10:00:00.000Z';
    const come = Array.from({ length: 12 }, (_, n) =>
      store.reserveCell('c1', `t${n}x`, { members: 3, at }, 5),
    );
    expect((await Promise.all(come)).filter(Boolean)).toHaveLength(5);
    expect(Object.keys(await store.reservations('c1'))).toHaveLength(5);
    expect(await store.reserveCell('c2', 'other', { members: 1, at }, 5)).toBe(true);
    expect(await store.reservations('c2')).toEqual({ other: { members: 1, at } });
    expect(await store.reservations('c3')).toEqual({});
  });

  it('gives a tenant only one place in its cell, and lets it grow there even if the cell is full', async () => {
    const { store } = await fresh();
    const at = '2026-11-22T10:00:00.000Z';
    for (const id of ['aa', 'bb'])
      expect(await store.reserveCell('c1', id, { members: 3, at }, 2)).toBe(true);
    expect(await store.reserveCell('c1', 'bb', { members: 5, at }, 2)).toBe(true);
    expect(await store.reservations('c1')).toEqual({ aa: { members: 3, at }, bb: { members: 5, at } });
    expect(await store.reserveCell('c1', 'cc', { members: 1, at }, 2)).toBe(false);
  });

  it('releases a place, but not one that the tenant has taken again since', async () => {
    const { store } = await fresh();
    const [then, now] = ['2026-11-22T10:00:00.000Z', '2026-11-22T11:00:00.000Z'];
    await store.releaseCell('c1', 'aa');
    await store.reserveCell('c1', 'aa', { members: 3, at: now }, 1);
    await store.releaseCell('c1', 'aa', then);
    expect(Object.keys(await store.reservations('c1'))).toEqual(['aa']);
    await store.releaseCell('c1', 'aa', now);
    await store.releaseCell('c1', 'aa');
    expect(await store.reservations('c1')).toEqual({});
    expect(await store.reserveCell('c1', 'bb', { members: 3, at: now }, 1)).toBe(true);
  });

  it('lists the tenants of a cell', async () => {
    const { store } = await fresh();
    for (const id of ids) await store.create(tenantRecord(id, { cell: 'c1' }));
    await store.create(tenantRecord('elsewhere', { cell: 'c2' }));
    expect((await store.idsInCell('c1')).sort()).toEqual(ids);
    expect(await store.idsInCell('c3')).toEqual([]);
  });

  it('remembers an idempotent request for 24 hours', async () => {
    const { store, setNow } = await fresh();
    const record = { requestHash: 'abc', status: 202, body: '{"tenant":{}}' };
    setNow(new Date('2026-11-22T10:00:00Z'));
    await store.putIdempotent('acme', 'key-1', record);
    expect(await store.getIdempotent('acme', 'key-1')).toEqual(record);
    expect(await store.getIdempotent('acme', 'key-2')).toBeUndefined();
    expect(await store.getIdempotent('other', 'key-1')).toBeUndefined();
    setNow(new Date('2026-11-23T09:59:00Z'));
    expect(await store.getIdempotent('acme', 'key-1')).toEqual(record);
    setNow(new Date('2026-11-23T10:00:01Z'));
    expect(await store.getIdempotent('acme', 'key-1')).toBeUndefined();
  });
}

async function pages<T>(
  list: (page: { limit: number; cursor?: string }) => Promise<Page<T>>,
  limit: number,
): Promise<T[][]> {
  const all: T[][] = [];
  let cursor: string | undefined;
  do {
    const page = await list({ limit, cursor });
    all.push(page.items);
    cursor = page.cursor;
  } while (cursor !== undefined);
  return all;
}
