import { hashSync } from 'bcryptjs';
import { createWorld } from '../../api/world.ts';

export const path = '/v1/tenants/acme';
export const passwordHash = hashSync('secret', 4);

export async function tenantWith(spec = {}) {
  const world = createWorld();
  await world.send('PUT', path, { spec });
  await world.finishCreation('acme');
  const change = async (route: string, body: object) => {
    const answer = await world.send('PATCH', `${path}${route}`, body);
    await world.sweepUsers();
    return answer;
  };
  return {
    world,
    etcd: world.etcdOf('acme'),
    issue: (user: string, more = {}) => world.send('POST', `${path}/credentials`, { user, ...more }),
    setUsers: (users: object) => change('/users', { users }),
    setSpec: (wanted: object) => change('', { spec: wanted }),
    listed: async () => (await world.send('GET', `${path}/users`)).body,
    spec: async () => (await world.send('GET', path)).body.spec,
  };
}
