import { readQueues } from '../../../../api-kit/cell-queues.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { closedZoneOf } from '../../../../model/zone-closure.ts';
import { queueDocument, queueDocumentSchema } from '../queue-document.ts';

export const getQueue = endpoint({
  method: 'get',
  path: '/v1/fleet/queue',
  operationId: 'getQueue',
  schemaNames: { response: 'Queue' },
  access: { role: 'viewer', scope: 'deployment' },
  summary: 'Get the repairs and planned work that wait for their turn, with estimates',
  description:
    'Recoveries never wait. Repairs start at a limited rate, and planned work starts only while no repair waits. ' +
    'All counts are numbers of tenants. `repairs.inProgress` includes recoveries and blocked repairs, and the ' +
    'estimate assumes that none is blocked. It excludes `repairs.unconfirmed`: tenants with unreachable members ' +
    'whose tasks ECS has not stopped. `next` lists the first ten entries. The data may be two minutes old.',
  answers: { 200: { description: 'The queue', schema: queueDocumentSchema } },
  refusals: [],
  async handle(_input, { deps }) {
    const [cells, closure] = await Promise.all([readQueues(deps), deps.store.getZoneClosure()]);
    return { status: 200, body: queueDocument(cells, closedZoneOf(closure), deps.clock.now()) };
  },
});
