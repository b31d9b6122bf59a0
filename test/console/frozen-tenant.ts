import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Locator, Page } from 'playwright-core';
import { frozenApi } from '../lambdas/api/frozen.ts';
import { apiOver } from '../lambdas/api/over-world.ts';
import { kill, started } from '../lambdas/features/repair/world.ts';

/** Serves the real API for the tenant `acme`, which the simulated control plane has brought into this activity. */
export async function serveFrozenTenant(activity: 'serving' | 'recovering' | 'hibernated') {
  const world = await started({}, { recovery: 'approve' });
  const live = await apiOver(world);
  await live.send('POST', '/credentials', { user: 'alice' });
  await live.ended(await live.ask('POST', '/backups'));
  if (activity === 'hibernated') await live.ended(await live.ask('POST', '/hibernate'));
  if (activity === 'recovering') {
    kill(world, 2);
    await world.until(async () => (await world.store.get('acme'))!.handover?.question !== undefined);
  }
  await world.settle(5);
  const api = frozenApi(world, (await world.store.get('acme'))!);
  const refused: string[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url = '' } = request;
    const answer = await api.send(method, url, (await text(request)) || undefined);
    // The page opens a clone, whose creation this API has dropped.
    const readsClone = method === 'GET' && url.startsWith('/v1/tenants/copy');
    if (answer.status >= 400 && url.startsWith('/v1/tenants') && !readsClone && !url.includes('/plan'))
      refused.push(`${method} ${url}: ${answer.body.detail}`);
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(answer.text);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    now: world.clock.now(),
    refused,
    close: () => server.close().closeAllConnections(),
  };
}

/** Valid changes, by the label of a dialog's field. */
const inputs: readonly (readonly [RegExp, string])[] = [
  [/^Name of the new tenant/, 'copy'],
  [/^User/, 'alice'],
  [/^Members/, '5'],
  [/^Size/, 'large'],
  [/^etcd version/, '3.6.16'],
  [/^Recovery after/, 'auto'],
  [/^Full snapshot interval/, '120'],
  [/^Maintenance window/, 'sun 03:30 120m'],
  [/^Labels/, 'team=a'],
  [/^Authentication/, 'on'],
  [/^Deletion protection/, 'checked'],
];

/** Opens the button's dialog, fills it in, submits it and waits for the response. False if its plan is refused. */
export async function submitDialog(page: Page, button: Locator): Promise<boolean> {
  await button.click();
  await page.locator('dialog[open]').waitFor();
  const labels = page.locator('dialog label');
  for (const [index, label] of (await labels.allTextContents()).entries()) {
    const [, value] = inputs.find(([name]) => name.test(label)) ?? [];
    if (value === undefined) continue;
    const field = labels.nth(index).locator('input, select');
    if (value === 'checked') await field.check();
    else if (await field.locator('option').count()) await field.selectOption(value);
    else await field.fill(value);
  }
  const [submit, problem] = [page.locator('dialog [type=submit]:enabled'), page.locator('dialog .problem')];
  const confirmation = page.getByLabel('To confirm');
  await submit.or(problem).or(confirmation).first().waitFor();
  if (await problem.count()) return page.keyboard.press('Escape').then(() => false);
  if (await confirmation.count()) await confirmation.fill('acme');
  await submit.click();
  await page.locator('dialog:not(:has(.problem))').waitFor({ state: 'detached' });
  return true;
}
