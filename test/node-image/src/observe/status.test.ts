import { describe, expect, test } from 'vitest';
import { StatusSource } from '../../../../node-image/src/observe/status.ts';

function sourceWith(parts) {
  const nothing = () => undefined;
  return new StatusSource({
    databaseFile: async () => undefined,
    refusing: nothing,
    service: () => ({}),
    tenantId: 'acme',
    memberName: 'm1',
    incarnation: () => 1,
    etcd: () => ({ state: 'ready', restarts: 0, pid: 7 }),
    disk: async () => undefined,
    now: () => new Date(0),
    ...{ reseed: nothing, sealed: nothing, certificates: nothing, backup: nothing },
    ...parts,
  });
}

/** The status of a nanny whose etcd is in the state `after` when its answers have arrived. */
function statusWith(after) {
  let etcd = { state: 'ready', restarts: 0, pid: 7 };
  return sourceWith({
    etcd: () => etcd,
    observe: async () => {
      await Promise.resolve();
      etcd = { restarts: 0, ...after };
      return { alarms: [], self: { etcdId: 'a', leader: 'b' } };
    },
  }).current();
}

/** The first observation finds a full database, and returns only after `release`. Later ones find a small one at once. */
function sourceWithLateObservation() {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const seen = (dbSize: number) => ({ alarms: [], self: { etcdId: 'a', leader: 'a', dbSize } });
  const late = [released.then(() => seen(100))];
  return { source: sourceWith({ observe: async () => late.pop() ?? seen(1) }), release };
}

test('a status has the answers of the etcd process that still runs', async () => {
  expect(await statusWith({ state: 'not-ready', pid: 7 })).toMatchObject({ self: { etcdId: 'a' } });
});

test.each([{ state: 'removed' }, { state: 'starting', pid: 8 }])(
  'a status has no answer of an etcd process that has exited meanwhile: $state',
  async (after) => {
    const status = await statusWith(after);
    expect(status.etcd).toMatchObject(after);
    expect(status).not.toHaveProperty('self');
  },
);

describe.each(['current', 'watched'] as const)(
  'an observation for %s() that began before a change',
  (method) => {
    test('is not given to a caller that asks while it runs', async () => {
      const { source, release } = sourceWithLateObservation();
      const earlier = source[method]();
      source.forget();
      const later = source.current();
      release();
      await earlier;
      expect((await later).self?.dbSize).toBe(1);
    });

    test('is not given to a caller that asks after it has ended', async () => {
      const { source, release } = sourceWithLateObservation();
      const earlier = source[method]();
      source.forget();
      release();
      await earlier;
      expect((await source.current()).self?.dbSize).toBe(1);
    });
  },
);

test('an observation that ends late does not replace one that began after it', async () => {
  const { source, release } = sourceWithLateObservation();
  const earlier = source.watched();
  await source.current();
  release();
  await earlier;
  expect(source.last?.self?.dbSize).toBe(1);
  expect((await source.current()).self?.dbSize).toBe(1);
});
