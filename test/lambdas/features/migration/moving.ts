import { fenceOf } from '../../../../contracts/api/migration/fence.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { signed } from '../../api/world.ts';

export const to = { tenantId: 'next', id: '1'.repeat(26), url: 'https://west.test', region: 'us-west-2' };
export const fence = fenceOf(to.id, 1);

/** The healthy tenant "acme", and the requests that move it. */
export async function moving(members: 1 | 3 = 3, options = {}) {
  const world = new World();
  await world.createTenant('acme', { members });
  await untilHealthy(world, 'acme');
  const api = await apiOver(world, options);
  await world.settle(180);
  const record = async () => (await world.store.get('acme'))!;
  const call = async (method: string, path: string, body?: object) => {
    const sent = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    const answer = await api.app.request(`/v1/${path}`, { method, ...sent }, signed());
    return { status: answer.status, body: await answer.json() };
  };
  const { id } = await record();
  return {
    ...{ world, api, record, call },
    depart: (state: string, more = {}) =>
      call('PUT', 'moves/acme/departure', { state, id, to, fence, ...more }),
  };
}
