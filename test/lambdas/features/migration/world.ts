import type { Fingerprint } from '../../../../contracts/api/migration/fingerprint.ts';
import type { MigrationDocument } from '../../../../lambdas/features/4-lifecycle/migration/document.ts';
import { hashAt } from '../../../fakes/sim/hashes.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { World, type WorldOptions } from '../../../fakes/sim/world.ts';
import { emptyApiOver } from '../../api/over-world.ts';

export const revision = 1_234;
const leases = { count: 2, digest: 'abc' };
export const fingerprint: Fingerprint = {
  revision,
  hash: hashAt(revision),
  compactRevision: 0,
  leases,
  authRevision: 7,
};
export const migrateFrom = {
  clusterId: 'c1',
  etcdVersion: '3.5.9',
  endpoints: ['http://10.0.0.1:2379'],
  bytes: 1_000,
};

/** The tenant "acme" of a migration, and the requests that the CLI makes. */
export async function migrating(options?: WorldOptions) {
  const world = new World(options);
  const api = emptyApiOver(world);
  const hashKv = world.members.hashKv.bind(world.members);
  world.members.hashKv = async (target, at) => ({ ...(await hashKv(target, at)), leases, authRevision: 7 });
  const created = await api.send('PUT', '', { migrateFrom });
  if (created.status !== 202) throw new Error(JSON.stringify(created.body));

  const migration = async (): Promise<MigrationDocument> => (await api.send('GET', '')).body.migration;
  const record = async () => (await world.store.get('acme'))!;
  const attempt = async () => (await record()).migration!.attempt!;
  const must = async (what: string, done: () => Promise<boolean>, seconds: number) => {
    if (!(await world.until(done, seconds)))
      throw new Error(`Not ${what}: ${JSON.stringify(await migration())}`);
  };
  const post = async (action: 'copy' | 'commit' | 'cancel', body?: object) =>
    api.send('POST', `/migration/attempts/${(await attempt()).number}/${action}`, body);
  const steps = {
    async waiting() {
      for (let second = 0; (await migration()).stage !== 'waiting'; second += 1) {
        if (second > 300) throw new Error(`The members do not wait: ${JSON.stringify(await migration())}`);
        await world.settle(1);
      }
    },
    begin: (kind = 'cutover', more: object = {}) =>
      api.send('POST', '/migration/attempts', { kind, limitSeconds: 300, ...more }),
    async copy(expected: Partial<Fingerprint> = {}) {
      world.members.bucket.put((await attempt()).key, upTo(revision));
      const body = { sha256: 'f'.repeat(64), bytes: 1_000, graceSeconds: 3_600 };
      return post('copy', { ...body, expected: { ...fingerprint, ...expected } });
    },
    reaches: (state: string, seconds = 60) =>
      must(state, async () => (await attempt()).state === state, seconds),
    async verified(kind = 'cutover') {
      await steps.waiting();
      await steps.begin(kind);
      await steps.copy();
      await steps.reaches('verified');
    },
    serving: () =>
      must(
        'serving',
        async () => (await record()).status.phase === 'available' && !(await record()).operation,
        300,
      ),
  };
  return {
    ...{ world, api, migration, record, attempt, post, ...steps },
    dnsRecords: () => [...world.names.services.values()].flatMap(({ instances }) => [...instances.keys()]),
    /** Whether a data point of the last minute counts for the alarm `not-writable`. */
    isDown: () =>
      world.figures.some(
        ({ at, figures }) => at > world.clock.now().getTime() - 60_000 && figures.WriteMargin === -1,
      ),
  };
}
