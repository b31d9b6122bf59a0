import { expect, test } from 'vitest';
import { actionNamed, createFields } from '../../console/model/actions.ts';
import { dataFields } from '../../console/model/data.ts';
import { inFormWords } from '../../console/model/form-errors.ts';
import { resultText } from '../../console/model/result.ts';
import { settingSections } from '../../console/model/setting-sections.ts';
import { planKeep } from '../../console/model/snapshots.ts';
import { versionsDocument } from '../../lambdas/api-kit/versions.ts';
import { apiOver } from '../lambdas/api/over-world.ts';
import { started } from '../lambdas/features/repair/world.ts';
import { tenantDocument } from './documents.ts';

test('every choice of versions marks those that the API calls unsafe or deprecated', () => {
  const versions = versionsDocument({ default: '3.6.18', offered: ['3.6.16', '3.6.18'] }) as never;
  const upgrade = actionNamed('upgrade').fields!({ tenant: tenantDocument('acme'), versions });
  for (const fields of [upgrade, createFields(versions)]) {
    const { cautions } = fields.find(({ name }) => name === 'version')!;
    expect(cautions?.['3.6.16']).toEqual({ mark: 'unsafe', text: expect.stringContaining("users' keys") });
    expect(cautions?.['3.6.18']).toBeUndefined();
  }
});

test('while authentication is off, the settings promise no restriction', () => {
  const { spec } = tenantDocument('acme');
  const users = [{ name: 'app', write: ['/app/'], read: [], roles: [], otherAccess: [] }];
  const tenant = tenantDocument('acme', { spec: { ...spec, auth: 'off' } });
  const rows = settingSections(tenant, { users }).flatMap((section) => section.rows);
  expect(rows.find(({ name }) => name === 'User app')!.text).toMatch(/^All keys while authentication is off/);
});

test('white space around the parts of a label is not sent', () => {
  const { body } = actionNamed('label').plan('acme', { labels: 'team = pay' }).call;
  expect(body).toMatchObject({ spec: { labels: { team: 'pay' } } });
});

test.each([
  ['Give either --prefix or --namespace, not both.', 'Give either "Key prefix" or "Namespace", not both.'],
  ['To compare with that state: --to "revision 7"', 'To compare with that state: "revision 7" in "To"'],
  ['Add --accept-suspect ("acceptSuspect": true).', expect.stringMatching(/^Add "Use the suspect[^(]*"\.$/)],
  ['With --kubeconfig, it works.', "With the CLI's option --kubeconfig, it works."],
  [
    'Run: nanny update a --auth on --by x. Or use --by.',
    'Run: nanny update a --auth on --by x. Or use "Changed by".',
  ],
  ['The key "/a --prefix" is gone.', 'The key "/a --prefix" is gone.'],
])('an error names inputs instead of options: %s', (message, expected) => {
  expect(inFormWords({ code: 'x', message }, dataFields)).toEqual(expected);
});

test('a result says what the API has done, and not what was asked', async () => {
  const world = await started();
  const api = await apiOver(world);
  await api.ended(await api.ask('POST', '/backups'));
  const result = async (plan: ReturnType<typeof planKeep>) => {
    const { method, path, body } = plan.call;
    return resultText('It', plan, await api.send(method, path.replace('/v1/tenants/acme', ''), body));
  };
  const keep = async (period: string) =>
    result(planKeep((await api.send('GET', '/backups')).body.backups[0], { period }, world.clock.now()));
  expect(await keep('1 year')).toMatch(/^It: kept until \d/);
  expect(await keep('90 days')).toMatch(/^It: already kept until .*not shortened/);
  const pause = () => result(actionNamed('pause').plan('acme', {}));
  expect([await pause(), await pause()]).toEqual(['It: done.', 'It: nothing to change.']);
});
