/** Real clients use nothing but what the console gives them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunningConsole } from '../../cli/system/world.ts';
import { startBrowser } from '../console/browser.ts';
import { goTo } from '../console/in-page.ts';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';

const minute = 60_000;
const downloads = mkdtempSync(join(tmpdir(), 'nanny-console-clients-'));
let browser: Browser;
let cloud: TestCloud;
let served: RunningConsole;
let page: Page;

beforeAll(async () => {
  [browser, cloud] = await Promise.all([startBrowser(), testCloud()]);
  served = await world.startConsole({ target: { state: cloud.stateDir }, port: 0, flags: [] });
  await cloud.create('shop', { members: 1 });
  page = await browser.newPage();
  await page.goto(served.address);
}, 8 * minute);
afterAll(async () => {
  await browser?.close();
  await served?.stop();
  await cloud?.dispose();
  rmSync(downloads, { recursive: true, force: true });
});

const button = (name: string) => page.getByRole('button', { name, exact: true });

/** Downloads the files for curl, and copies the settings from the page. @returns a function that runs curl with them */
async function curlFromConnectTab() {
  const folder = mkdtempSync(join(downloads, 'client-'));
  await goTo(page, '#/shop/connect');
  await page.getByLabel('Format').selectOption('curl');
  await button('Issue').click();
  for (const name of ['ca.pem', 'client.pem', 'client-key.pem']) {
    const [file] = await Promise.all([page.waitForEvent('download'), button(name).click()]);
    await file.saveAs(join(folder, file.suggestedFilename()));
  }
  writeFileSync(
    join(folder, 'curl.sh'),
    (await page.locator('pre', { hasText: 'etcd_curl' }).textContent())!,
  );
  await button('Issue another').click();
  return async (route: string, body: object) => {
    const script = 'cd "$1" && . ./curl.sh && etcd_curl "$2" "$3"';
    const { program, args, env } = cloud.withNames(
      '/bin/sh',
      '-c',
      script,
      'sh',
      folder,
      route,
      JSON.stringify(body),
    );
    const { stdout, stderr } = await world.capture(program, args, { PATH: process.env.PATH, ...env });
    return stdout + stderr;
  };
}

const [key, value] = [btoa('greeting'), btoa('hello')];

test('curl writes and reads with exactly the settings of the Connect tab', {
  timeout: 3 * minute,
}, async () => {
  const curl = await curlFromConnectTab();
  expect(await curl('kv/put', { key, value })).toContain('"revision"');
  expect(await curl('kv/range', { key })).toContain(value);
});

test('a CA rotation is started, waits for its client, and is finished', {
  timeout: 12 * minute,
}, async () => {
  const [dialog, todo] = [page.getByRole('dialog'), page.getByRole('region', { name: 'What must I do?' })];
  async function finish(): Promise<void> {
    await goTo(page, '#/shop');
    await todo.getByRole('button', { name: 'Finish CA rotation' }).click({ timeout: 4 * minute });
    await dialog.getByLabel('To confirm').fill('shop');
    await dialog.getByRole('button', { name: 'Finish CA rotation' }).click();
  }
  const old = await curlFromConnectTab();
  await old('kv/put', { key, value });
  await goTo(page, '#/shop/settings');
  await button('Rotate CA').click();
  await dialog.getByRole('button', { name: 'Rotate CA' }).click();
  await dialog.waitFor({ state: 'detached' });

  await finish();
  await dialog.getByText('would be locked out: curl').waitFor();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  expect((await cloud.cli('get', 'shop')).stdout).toMatch(/Next step +Finish the CA rotation/);
  expect(await old('kv/range', { key })).toContain(value);

  const renewed = await curlFromConnectTab();
  await finish();
  await dialog.waitFor({ state: 'detached' });
  const hasEnded = async () => {
    const { certificateAuthority, operation } = await cloud.tenant('shop');
    return certificateAuthority?.rotation === null && operation === null;
  };
  await until('the rotation to end', hasEnded, { deadlineMs: 6 * minute, everyMs: 1_000 });
  await todo.getByText('Nothing').waitFor();
  expect(await renewed('kv/range', { key })).toContain(value);
  expect(await old('kv/range', { key })).toMatch(/^curl: .*(certificate|SSL)/);
});
