import { deltaPrefix } from '../../../../contracts/backup/keys.ts';
import type { ApiDeps } from '../../../../lambdas/api-kit/deps.ts';
import { tombstoneOf } from '../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import type { Team, TeamLimits } from '../../../../lambdas/model/team.ts';
import { backup } from '../../../contracts/tenant-record.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { type Answered, createWorld } from '../../api/world.ts';

/** The API with the team `payments`. A tenant with the default spec uses 1.5 vCPU and 30 GiB. */
export function teamWorld(limits: TeamLimits = {}, options: Partial<ApiDeps> = {}) {
  const team: Team = { name: 'payments', prefix: 'pay-', limits, labels: { team: 'payments' } };
  const world = createWorld({ teams: [team], maxTenants: 100, maxTenantsPerCell: 100, ...options });
  const put = (name: string, spec: object = {}) => world.send('PUT', `/v1/tenants/${name}`, { spec });
  return {
    ...world,
    /** Change it to simulate a deploy. */
    team,
    put,
    patch: (name: string, spec: object) => world.send('PATCH', `/v1/tenants/${name}`, { spec }),
    post: (name: string, path: string, body?: object) =>
      world.send('POST', `/v1/tenants/${name}/${path}`, body),
    usage: async () => (await world.send('GET', '/v1/teams/payments')).body.usage,

    async serving(name: string, spec: object = {}): Promise<void> {
      await put(name, spec);
      const { cell } = await world.finishCreation(name);
      const full = backup(name, '01B', { revision: 1_000, contentAt: '2026-01-01T00:00:00.000Z' });
      world.bucket.put(full.key, upTo(full.revision));
      await world.store.putBackup(full);
      world.bucket.ship(deltaPrefix(cell, name, 1), 1, upTo(1_500));
    },

    /** Does what the delete function does last. */
    async remove(name: string): Promise<void> {
      const tenant = (await world.store.get(name))!;
      await world.store.putTombstone(tombstoneOf(tenant, world.deps.clock.now()));
      await world.store.remove(name, tenant.recordVersion);
    },
  };
}

export const refused = 'team-limit-exceeded';

/** The code of a refusal, or else the status. */
export const outcomeOf = ({ status, body }: Pick<Answered, 'status' | 'body'>) => body.code ?? status;
