import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { goTo } from '../../../console/in-page.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';

/** Adds and removes a user of the tenant acme in the console, and reads the warning about turning authentication off. */
export async function manageUser(page: Page, cloud: TestCloud): Promise<void> {
  const dialog = page.getByRole('dialog');
  const permissions = page.getByText('reads and writes "/billing/"');
  const users = () => cloud.api.call({ method: 'GET', path: '/v1/tenants/acme/users' });
  await goTo(page, '#/acme/settings');
  await page.getByRole('button', { name: 'Add user' }).click();
  await dialog.getByLabel('User', { exact: true }).fill('billing');
  await dialog.getByLabel('Prefixes to read and write').fill('/billing/');
  await dialog.getByRole('button', { name: 'Add user' }).click();
  await permissions.waitFor();
  await until('etcd to have the user', async () => (await users()).isApplied);
  await page.getByRole('button', { name: 'Remove user billing' }).click();
  await dialog.getByLabel('To confirm').fill('acme');
  await dialog.getByRole('button', { name: 'Remove user billing' }).click();
  await permissions.waitFor({ state: 'detached' });
  expect((await users()).users).toEqual([]);
  await page.getByRole('button', { name: 'Edit authentication' }).click();
  await dialog.getByRole('combobox').selectOption('off');
  await dialog.getByText('every client can read all keys').waitFor();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await goTo(page, '#/acme');
}

export async function issueAndRevoke(page: Page): Promise<void> {
  await goTo(page, '#/acme/certificates');
  await page.getByLabel('User', { exact: true }).fill('alice');
  await page.getByRole('button', { name: 'Issue' }).click();
  const row = page.getByRole('row', { name: /^alice/ });
  await row.getByRole('button', { name: /^Revoke/ }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel(/To confirm, type/).fill('acme');
  await dialog.getByRole('button', { name: 'Revoke certificate' }).click();
  await row.getByText('Revoked').waitFor();
}
