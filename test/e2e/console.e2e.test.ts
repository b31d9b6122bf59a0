import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { RunningConsole } from '../../cli/system/world.ts';
import { startBrowser } from '../console/browser.ts';
import { simulateData } from '../console/data-scene.ts';
import { tenantDocument } from '../console/documents.ts';
import { type FakeApi, fakeApi } from '../console/fake-api.ts';
import { serveFrozenTenant, submitDialog } from '../console/frozen-tenant.ts';
import { dialogOverflow, firstPaint, fitsWindow, goTo, scrollFrames } from '../console/in-page.ts';
import { openConsole } from '../console/open.ts';
import { addFleet, addRepairingTenant, addZoneOutage } from '../console/scenes.ts';
import { visitAllScreens } from '../console/tour.ts';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';
import { issueAndRevoke, manageUser } from './support/scenarios/console-access.ts';

let browser: Browser;
beforeAll(async () => {
  browser = await startBrowser();
}, 300_000);
afterAll(() => browser?.close());

const minute = 60_000;

/** Opens a page. `errors` collects its errors and content security policy violations. */
async function open(address: string, viewport = { width: 1_280, height: 900 }) {
  const page = await browser.newPage({ viewport });
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => {
    // The browser also logs error responses, which the page reports itself.
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource'))
      errors.push(message.text());
  });
  await page.goto(address);
  return { page, errors };
}

describe('on the local cloud', () => {
  let cloud: TestCloud;
  let served: RunningConsole;
  let page: Page;
  let errors: string[];
  beforeAll(async () => {
    cloud = await testCloud();
    served = await world.startConsole({ target: { state: cloud.stateDir }, port: 0, flags: [] });
    ({ page, errors } = await open(served.address));
  }, 5 * minute);
  afterAll(async () => {
    await served?.stop();
    await cloud?.dispose();
  });

  const go = (hash: string) => goTo(page, hash);
  const waitForText = (text: string | RegExp, timeout = minute) =>
    page.getByText(text).first().waitFor({ timeout });

  test('the first paint comes within a second, and the token is removed from the URL', async () => {
    // In CI the simulation shares the cores with the browser, so only the full run checks its speed.
    if (isThorough) expect(await firstPaint(page)).toBeLessThan(1_000);
    expect(page.url()).not.toContain('token');
    await waitForText('There are no tenants yet.');
  });

  test(
    'the page creates a tenant, opens it and shows when all its members are healthy',
    async () => {
      await page.getByRole('button', { name: 'Create tenant' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Name').fill('acme');
      await dialog.getByText('nanny create acme').waitFor();
      await dialog.getByRole('button', { name: 'Create tenant' }).click();
      await waitForText('Accepting writes. The cluster can tolerate 1 member failure.', 3 * minute);
      expect(await page.getByRole('article', { name: /^Member / }).count()).toBe(3);
    },
    4 * minute,
  );

  test('a name that ends in a hyphen is refused, and a create that AWS refuses shows why', async () => {
    await cloud.cloud.hurt.act({ do: 'throttle', service: 'ecs', operation: 'RunTask', tenant: 'refused' });
    await go('#/');
    await page.getByRole('button', { name: 'Create tenant' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Name').fill('refused-');
    await dialog.locator('input:invalid').waitFor();
    await dialog.getByLabel('Name').fill('refused');
    await dialog.getByRole('button', { name: 'Create tenant' }).click();
    const alert = page.getByRole('alert').filter({ hasText: 'AWS refuses to launch a task' });
    await alert.waitFor({ timeout: minute });
    expect(await alert.textContent()).toMatch(/ThrottlingException: Rate exceeded.*\n.*nanny check/);
    expect(await cloud.cli('delete', 'refused', '--yes')).toMatchObject({ code: 0 });
    await cloud.cloud.hurt.act({ do: 'clear', tenant: 'refused' });
    await go('#/acme');
  });

  test('a user is added and removed, and turning authentication off warns', () => manageUser(page, cloud));

  test('HTML in user input is shown as text', async () => {
    const markup = '<script>document.title="owned"</script><img src=x onerror="document.title=1">';
    // Labels become ECS tags, which cannot contain these characters.
    const labelled = cloud.api.call({
      method: 'PATCH',
      path: '/v1/tenants/acme',
      body: { spec: { labels: { note: markup } } },
    });
    await expect(labelled).rejects.toThrow(/spec\.labels\.note may have letters/);
    await cloud.api.call({ method: 'POST', path: '/v1/tenants/acme/pause', body: { reason: markup } });
    await cloud.api.call({ method: 'POST', path: '/v1/tenants/acme/resume' });
    await page.getByLabel('Recent events').getByText(markup).first().waitFor();
    await go('#/');
    await page.getByRole('link', { name: 'acme' }).waitFor({ timeout: minute });
    expect(await page.title()).toBe('Tenants · etcd-nanny');
    expect(await page.locator('main script, main img').count()).toBe(0);
  });

  test(
    'a member that is lost while a client writes is replaced, and the page shows the write gap',
    async () => {
      await go('#/acme');
      await page.getByRole('button', { name: 'Start test writes' }).click();
      await waitForText(/[1-9][\d,]* acknowledged · /);
      const before = await cloud.tenant('acme');
      const leader = before.members.find(({ isLeader }) => isLeader)!;
      await page.getByRole('button', { name: 'Stop task' }).click();
      await page.getByText('Repair in progress').waitFor({ timeout: minute });
      const after = await until(
        'the member to be replaced',
        async () => {
          const now = await cloud.tenant('acme');
          const isGone = now.members.every(({ name }) => name !== leader.name);
          return isGone && now.members.length === 3 && now.phase === 'available' && now;
        },
        { deadlineMs: 3 * minute },
      );
      const [name] = after.members
        .map((member) => member.name)
        .filter((each) => !before.members.some((old) => old.name === each));
      await page
        .getByRole('article', { name: `Member ${name}` })
        .getByText('Healthy')
        .first()
        .waitFor();
      await waitForText('Accepting writes. The cluster can tolerate 1 member failure.');
      const caption = await page.locator('.chaos figcaption').first().textContent();
      console.log(`The console on a lost leader: ${caption}`);
      expect(caption).toMatch(/gaps?, longest/);
      expect(caption).not.toMatch(/failed/);
      await page.getByRole('button', { name: 'Stop writes' }).click();
      const ctl = await etcdctl(cloud, 'acme');
      await until('the keys of the page to be gone', async () =>
        (await ctl.run('get', '--prefix', 'nanny-console/', '--count-only', '--write-out=fields')).includes(
          '"Count" : 0',
        ),
      );
      ctl.dispose();
      await go(`#/acme/logs?member=${leader.name}`);
      await page.getByRole('list', { name: 'Log lines' }).getByText(leader.name).first().waitFor();
      expect(await page.getByRole('option', { name: `${leader.name} (removed)` }).count()).toBe(1);
    },
    5 * minute,
  );

  test(
    'a point in time is restored into a new tenant',
    async () => {
      const ctl = await etcdctl(cloud, 'acme');
      await ctl.run('put', 'kept', 'yes');
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      const then = Math.floor(Date.now() / 1_000) * 1_000;
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      await ctl.run('put', 'later', 'yes');
      ctl.dispose();
      await until(
        'that second to be in S3',
        async () => {
          // The API reports what the last reconcile saw, and a healthy tenant is reconciled only every few minutes.
          await look(cloud, 'acme');
          const { restorable } = await cloud.api.call<{ restorable: { until: string } | null }>({
            method: 'GET',
            path: '/v1/tenants/acme/backups',
          });
          return restorable !== null && Date.parse(restorable.until) > then;
        },
        { deadlineMs: 4 * minute, everyMs: 1_000 },
      );
      await go('#/acme/backups');
      const field = new Date(then - new Date(then).getTimezoneOffset() * minute).toISOString().slice(0, 19);
      await page.locator('input[type=datetime-local]').fill(field);
      await waitForText(/with all writes before/);
      await page.getByRole('button', { name: 'Restore into a new tenant' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Name of the new tenant').fill('acme-then');
      await dialog.getByRole('button', { name: 'Restore into a new tenant' }).click();
      await page.getByRole('heading', { name: 'acme-then', exact: true }).waitFor();
      await waitForText('Accepting writes. The cluster can tolerate 1 member failure.', 4 * minute);
      const restored = await etcdctl(cloud, 'acme-then');
      expect(await restored.run('get', 'kept', '--print-value-only')).toBe('yes');
      expect(await restored.run('get', 'later', '--print-value-only')).toBe('');
      restored.dispose();
      await cloud.cli('delete', 'acme-then', '--yes', '--no-final-backup');
    },
    10 * minute,
  );

  test(
    'a recovery waits for approval, shows the data loss, and continues after confirmation',
    async () => {
      const updated = await cloud.cli(
        ...['update', 'acme', '--recovery', 'approve', '--quorum-loss-confirm', '10s'],
      );
      expect(updated).toMatchObject({ code: 0, stdout: expect.stringContaining('recovery auto → approve') });
      const { members, clusterId } = await cloud.tenant('acme');
      const lost = members.filter((member) => member !== members.find(({ isLeader }) => !isLeader));
      await go('#/acme');
      for (const { name } of lost) {
        await page.getByRole('combobox', { name: 'Member' }).selectOption(name);
        await page.getByRole('button', { name: 'Stop task' }).click();
      }
      const decide = page.getByRole('button', { name: 'Review recovery' });
      await decide.waitFor({ timeout: 3 * minute });
      await decide.click();
      const dialog = page.getByRole('dialog');
      const approve = dialog.getByRole('button', { name: 'Approve recovery' });
      // Whether the survivor is known to be complete depends on the time between the two clicks.
      await dialog.getByText(/It holds every acknowledged write|kept and compared/).waitFor();
      expect(await approve.isDisabled()).toBe(true);
      await dialog.getByLabel(/To confirm, type/).fill('acme');
      await approve.click();
      await waitForText('Accepting writes. The cluster can tolerate 1 member failure.', 4 * minute);
      expect((await cloud.tenant('acme')).clusterId).not.toBe(clusterId);
    },
    8 * minute,
  );

  test('a certificate is issued, listed and revoked', () => issueAndRevoke(page), 2 * minute);

  test('the page has logged no errors', () => {
    expect(errors).toEqual([]);
  });
});

describe.runIf(isThorough)('with 5,000 tenants', () => {
  let api: FakeApi;
  let served: RunningConsole;
  beforeAll(async () => {
    api = await fakeApi();
    for (let index = 0; index < 5_000; index += 1) {
      const tenantId = `tenant-${index}`;
      api.tenants.set(
        tenantId,
        tenantDocument(tenantId, index === 4_321 ? { phase: 'failed', reason: 'No room' } : {}),
      );
    }
    served = await openConsole(api.url);
  });
  afterAll(async () => {
    await served?.stop();
    await api?.close();
  });

  test(
    'the list is usable within 2 s, complete soon after, and scrolls without a pause',
    async () => {
      const begin = performance.now();
      const { page, errors } = await open(served.address);
      await page
        .getByRole('link', { name: /^tenant-/ })
        .first()
        .waitFor();
      const usable = performance.now() - begin;
      await page.getByText('5,000 tenants', { exact: true }).waitFor({ timeout: minute });
      const complete = performance.now() - begin;
      expect(
        await page
          .getByRole('link', { name: /^tenant-/ })
          .first()
          .textContent(),
      ).toBe('tenant-4321');
      // Frame times at rest are the baseline for this machine.
      const [rest, scrolling] = [
        await scrollFrames(page, '.rows', 0),
        await scrollFrames(page, '.rows', 400),
      ];
      const summarize = (frames: readonly number[]) =>
        `${Math.round(frames[60]!)} ms, the longest ${Math.round(frames.at(-1)!)} ms`;
      console.log(
        `5,000 tenants: usable after ${Math.round(usable)} ms, complete after ${Math.round(complete)} ms; a frame at rest takes ${summarize(rest)}, while scrolling ${summarize(scrolling)}`,
      );
      expect(usable).toBeLessThan(2_000);
      expect(scrolling[60]).toBeLessThan(rest[60]! + 34);
      expect(scrolling.at(-1)).toBeLessThan(rest.at(-1)! + 200);
      expect(await page.locator('.row').count()).toBeLessThan(80);
      await page.getByRole('searchbox').fill('tenant-4999');
      await page.getByRole('link', { name: 'tenant-4999' }).waitFor();
      expect(errors).toEqual([]);
      await page.close();
    },
    2 * minute,
  );

  test(
    'the page reports a lost connection and reconnects',
    async () => {
      const { page } = await open(served.address);
      await page.getByText('Live').waitFor();
      const { port, tenants } = { port: Number(new URL(api.url).port), tenants: api.tenants };
      await api.close();
      await page.getByText(/No response for/).waitFor({ timeout: minute });
      api = await fakeApi({ port });
      for (const [tenantId, tenant] of tenants) api.tenants.set(tenantId, tenant);
      await page.getByText('Live').waitFor({ timeout: minute });
      await page.close();
    },
    3 * minute,
  );

  test.each([400, 2_560])(
    'at %i pixels pages fit the window, and a dialog can be used by keyboard',
    async (width) => {
      const { page } = await open(served.address, { width, height: 900 });
      await page
        .getByRole('link', { name: /^tenant-/ })
        .first()
        .waitFor();
      for (const hash of ['#/', '#/tenant-1', '#/tenant-1/settings']) {
        await goTo(page, hash);
        await page.waitForTimeout(300);
        expect([hash, await fitsWindow(page)]).toEqual([hash, true]);
      }
      await page.getByRole('button', { name: 'Delete' }).focus();
      await page.keyboard.press('Enter');
      await page.getByRole('dialog').waitFor();
      await page.keyboard.type('tenant-1');
      expect(await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).isEnabled()).toBe(true);
      await page.keyboard.press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await page.close();
    },
    2 * minute,
  );
});

describe('with simulated tenants', () => {
  let api: FakeApi;
  let served: RunningConsole;
  beforeAll(async () => {
    api = await fakeApi({ isLocal: true });
    addFleet(api);
    addRepairingTenant(api, 'payments');
    addZoneOutage(api, 'payments');
    served = await openConsole(api.url, { flags: ['--state', `/srv/${'long_folder_name'.repeat(12)}`] });
  });
  afterAll(async () => {
    await served?.stop();
    await api?.close();
  });

  test.each([
    [400, 600],
    [1_360, 700],
  ])(
    'every page and dialog fits %i by %i pixels, even with a long CLI command',
    async (width, height) => {
      const { page, errors } = await open(served.address, { width, height });
      await visitAllScreens(page, async (name, kind) => {
        if (kind === 'dialog') expect([name, await dialogOverflow(page)]).toEqual([name, []]);
        else expect([name, await fitsWindow(page)]).toEqual([name, true]);
      });
      expect(errors).toEqual([]);
      await page.close();
    },
    3 * minute,
  );

  test.runIf(isThorough)(
    'the dialog of a restore in place keeps its time while the backups go on, and updates its loss',
    async () => {
      const { page } = await open(served.address);
      await goTo(page, '#/payments/backups');
      await page.getByRole('button', { name: 'Restore in place' }).click();
      const [dialog, panel] = [page.getByRole('dialog'), page.getByRole('heading', { name: /^Restore to / })];
      const [list, title] = [api.backups.get('payments')!, await panel.textContent()];
      const restorable = list.restorable!;
      api.backups.set('payments', {
        ...list,
        restorable: { ...restorable, until: new Date().toISOString() },
      });
      await panel.filter({ hasNotText: title! }).waitFor();
      await dialog.getByText(/Clients are still writing/).waitFor();
      await dialog.getByLabel(/To confirm/).fill('payments');
      await dialog.getByRole('button', { name: 'Restore in place' }).click();
      await dialog.waitFor({ state: 'detached' });
      expect(api.sent.map(({ body }) => body)).toContainEqual({ to: restorable.until, dryRun: false });
      await page.close();
    },
    2 * minute,
  );

  test('shows a zone outage with the estimate, and resumes the zone after its name is typed', async () => {
    const { page } = await open(served.address);
    await page
      .getByText(/eu-west-1c is closed after an outage.*240 waiting.*redundant again in about/)
      .click();
    await page.getByRole('list', { name: 'Next in the queue' }).getByText('customer-0').waitFor();
    expect(await page.getByRole('button', { name: /^Evacuate/ }).count()).toBe(1);
    await page.getByRole('button', { name: 'Resume eu-west-1c' }).click();
    await page.getByLabel('To confirm').fill('eu-west-1c');
    await page.getByRole('button', { name: 'Resume zone' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(api.sent.at(-1)).toEqual({ method: 'POST', path: '/v1/fleet/zones/eu-west-1c/resume', body: {} });
    await goTo(page, '#/payments');
    await page.getByText(/^A repair starts in/).waitFor();
    await page.getByText('AWS retires its task').waitFor();
    await page.close();
  });

  test('the timeline filters events, loads older pages and shows no JSON', async () => {
    const { page } = await open(served.address);
    await goTo(page, '#/payments/timeline');
    await page.getByText('Showing 29 of 50 loaded events').waitFor();
    await page.getByText('labels none → (team: payments)').waitFor();
    await page.getByRole('button', { name: 'Load older events' }).click();
    await page.getByText('Showing 54 of 100 loaded events').waitFor();
    await page.getByRole('button', { name: 'Load older events' }).click();
    await page.getByLabel('Show issued certificates').check();
    await page.getByText('Showing 128 of 128 events').waitFor();
    await page.getByLabel('Event type').selectOption('Decided');
    await page.getByLabel('Filter events').fill('PAYMENTS team');
    await page.getByText('Showing 1 of 128 events').waitFor();
    expect(await page.getByRole('listitem').count()).toBe(1);
    await page.close();
  });
});

test.each([
  ['recovering', 'Replace, Back up now, Verify backup, Scale, Resize, Upgrade, Rotate, Retire, Hibernate'],
  ['hibernated', 'Back up now, Rotate, Edit'],
] as const)(
  'a %s tenant shows what to do once, and the API refuses no enabled button',
  async (activity, expected) => {
    const api = await serveFrozenTenant(activity);
    onTestFinished(api.close);
    const served = await openConsole(api.url);
    onTestFinished(() => served.stop());
    const { page, errors } = await open(served.address);
    onTestFinished(() => page.close());
    await page.clock.setFixedTime(api.now);
    await goTo(page, '#/acme');
    const isHibernated = activity === 'hibernated';
    const todo = page.getByRole('region', { name: 'What must I do?' });
    await todo.getByRole('button', { name: isHibernated ? 'Wake up' : 'Review recovery' }).waitFor();
    await page.locator('.timeline li').first().waitFor();
    for (const text of ['Best source is', 'No quorum'])
      expect(await page.getByText(text).count(), text).toBe(isHibernated ? 0 : 1);
    const disabled = new Set<string>();
    for (const [tab, loaded, selector] of [
      // The button that copies the endpoint sends no request.
      ['overview', '.conditions', 'main button:not(.code button)'],
      ['backups', '.backups dl', '.choices button, .actions button'],
      ['settings', '.settings', '.settings button'],
      ['certificates', 'tbody tr', 'tbody button'],
    ] as const) {
      const show = () => goTo(page, `#/acme/${tab}`).then(() => page.locator(loaded).first().waitFor());
      await show();
      for (const button of await page.locator(selector).all()) {
        if ((await button.isDisabled()) || !(await submitDialog(page, button)))
          disabled.add(await button.textContent());
        expect(api.refused).toEqual([]);
        await show();
      }
    }
    expect([...disabled].join(', ')).toBe(expected);
    await page.getByRole('button', { name: 'Issue' }).click();
    await page.getByText('Issued for').waitFor();
    await goTo(page, '#/acme/connect');
    await page.getByText(isHibernated ? '"acme" is hibernated.' : 'Use this DNS name.').waitFor();
    expect(await page.getByRole('button', { name: 'Wake up' }).count()).toBe(isHibernated ? 1 : 0);
    await simulateData(page);
    await goTo(page, '#/acme/changes?namespace=shop');
    await page.getByRole('button', { name: 'Compare' }).click();
    expect(await page.getByRole('button', { name: 'Preview undo' }).isDisabled()).toBe(isHibernated);
    expect([...api.refused, ...errors]).toEqual([]);
  },
  2 * minute,
);
