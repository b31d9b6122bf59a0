import { beforeEach, expect, test } from 'vitest';
import { createClient } from '../../client/api/client.ts';
import { type ApiRequest, pathAndQuery } from '../../client/api/request.ts';
import { actionNamed, actions, type Plan, planCreate } from '../../console/model/actions.ts';
import { asReviewed, reviewOf } from '../../console/model/review.ts';
import { addUser, editUser, removeUser } from '../../console/model/users.ts';
import { createWorld } from '../lambdas/api/world.ts';

let world: ReturnType<typeof createWorld>;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', { spec: { users: { app: { write: ['/app/'] } } } });
  await world.finishCreation('acme');
});

const send = (request: ApiRequest) => world.send(request.method, pathAndQuery(request), request.body);
const api = createClient(async (request) => {
  const answer = await send(request);
  if (answer.status >= 400) throw answer.body;
  return answer;
});
const form = (id: string, values: Record<string, string>) => actionNamed(id).plan('acme', values);

test('every form that changes the spec or the users asks for a plan', () => {
  const plans = [...actions, addUser, editUser('app', {}), removeUser('app')].map(({ plan }) =>
    plan('acme', {}),
  );
  for (const { call, wish } of [...plans, planCreate('acme', {})])
    expect(wish !== undefined, call.path).toBe(['PUT', 'PATCH'].includes(call.method));
});

test.each<[string, boolean, Plan]>([
  ['Authentication: on → off', true, form('auth', { auth: 'off' })],
  ['User app: reads and writes "/app/" → no such user', true, removeUser('app').plan('acme', {})],
  [
    'User app: reads and writes "/app/" → reads "/app/"',
    true,
    addUser.plan('acme', { user: 'app', read: '/app/' }),
  ],
  ['User constructor: no such user → no keys', false, addUser.plan('acme', { user: 'constructor' })],
  ['Members: 3 → 5', false, form('scale', { members: '5', fast: 'true' })],
  ['Labels: none → team=pay', false, form('label', { labels: 'team = pay' })],
  ['Full snapshot interval (minutes): 60 → 30', false, form('backups', { intervalMinutes: '30' })],
  ['No setting changes.', false, form('upgrade', { version: '3.6.18' })],
])(
  '"%s" is shown, is accepted as reviewed, and needs a confirmation: %s',
  async (line, needsConfirmation, plan) => {
    const review = await reviewOf(api, plan.wish!);
    expect(review).toMatchObject({ changes: [line], needsConfirmation });
    const { call, words } = asReviewed(plan, review);
    expect(words.includes('--yes')).toBe(needsConfirmation);
    expect((await send(call)).status).toBeLessThan(300);
  },
);

test('a new tenant is reviewed with its price', async () => {
  const plan = planCreate('other', { members: '5' });
  const review = await reviewOf(api, plan.wish!);
  expect(review.notes).toEqual([expect.stringContaining('a month')]);
  expect((await send(asReviewed(plan, review).call)).status).toBe(202);
});

test('an interruption names the users to check, and needs no confirmation', async () => {
  await world.send('POST', '/v1/tenants/acme/credentials', { user: 'app' });
  expect(await reviewOf(api, form('resize', { maxTxnOps: '128', grpc: 'shared' }).wish!)).toMatchObject({
    warnings: [expect.stringContaining('HTTP moves'), expect.stringMatching(/certificates: app\.$/)],
    needsConfirmation: false,
  });
});

test('a role that may not plan makes only harmless changes', async () => {
  const forbidding = createClient(() => Promise.reject({ code: 'forbidden' }));
  const submit = async (plan: Plan) => send(asReviewed(plan, await reviewOf(forbidding, plan.wish!)).call);
  expect((await submit(form('auth', { auth: 'off' }))).body.code).toBe('needs-confirmation');
  expect((await submit(form('label', { labels: 'a=b' }))).status).toBe(202);
});
