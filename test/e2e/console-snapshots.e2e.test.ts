import { expect, onTestFinished, test } from 'vitest';
import { startBrowser } from '../console/browser.ts';
import { goTo } from '../console/in-page.ts';
import { testCloud, world } from './support/cloud/cloud.ts';
import { earlier, recordsOf } from './support/cloud/record.ts';
import { until } from './support/cloud/until.ts';

const minute = 60_000;

test('a snapshot that is two months old is restored, kept longer and released', {
  timeout: 10 * minute,
}, async () => {
  const [browser, cloud] = await Promise.all([startBrowser(), testCloud()]);
  onTestFinished(() => cloud.dispose());
  const served = await world.startConsole({ target: { state: cloud.stateDir }, port: 0, flags: [] });
  onTestFinished(() => browser.close().then(() => served.stop()));
  const page = await browser.newPage();
  await page.goto(served.address);
  await cloud.create('books', { members: 1 });
  await cloud.cli('etcdctl', 'books', '--', 'put', 'ledger', 'audited');
  await cloud.cliBelow('backup', 'create', 'books', '--name', 'audit', '--keep', '30d', '--wait');
  await cloud.cli('etcdctl', 'books', '--', 'del', 'ledger');
  await cloud.cliBelow('backup', 'create', 'books', '--wait');
  const { store } = recordsOf(cloud);
  const audit = async () => (await store.listBackups('books')).find(({ kept }) => kept)!;
  await store.putBackup({
    ...(await audit()),
    contentAt: earlier((await audit()).contentAt, 61 * 24 * 60),
  });
  const daysLeft = async () => Math.round((Date.parse((await audit()).kept.until) - Date.now()) / 86_400_000);
  const [row, dialog] = [page.getByRole('listitem').filter({ hasText: 'audit' }), page.getByRole('dialog')];
  const open = async (name: string) => {
    await goTo(page, '#/books/backups');
    await row.getByRole('button').first().click();
    await page.getByRole('button', { name, exact: true }).click();
  };
  const submit = async () => {
    await dialog.locator('[type=submit]').click();
    await dialog.waitFor({ state: 'detached' });
  };

  await open('Restore into a new tenant');
  await dialog.getByLabel('Name of the new tenant').fill('books-then');
  await submit();
  await until('the clone', async () => (await cloud.tenant('books-then')).phase === 'available', {
    deadlineMs: 4 * minute,
  });
  expect((await cloud.cli('etcdctl', 'books-then', '--', 'get', 'ledger')).stdout).toContain('audited');
  await open('Keep longer');
  await dialog.getByLabel('Keep for').selectOption('90 days');
  await submit();
  expect(await daysLeft()).toBe(90);
  await open('Release');
  await dialog.getByLabel(/To confirm/).fill('audit');
  await submit();
  await row.filter({ hasText: ', kept' }).waitFor({ state: 'detached' });
});
