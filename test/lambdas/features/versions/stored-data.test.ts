import { expect, test } from 'vitest';
import { chooseVersion } from '../../../../contracts/api/requests/choose-version.ts';
import { requireWakeable } from '../../../../lambdas/api-kit/spec-work.ts';
import { formed } from '../../../fakes/sim/formed.ts';

test('a hibernated tenant can be given a lower minor version only if its data is of that one', () => {
  const { tenant } = formed([{ zone: 'a' }], { spec: { version: '3.7.5' } });
  const hibernated = { ...tenant, status: { phase: 'hibernated', source: { key: 'last' } } };
  const downgradeFrom = (etcdVersion) => () =>
    requireWakeable(hibernated, '3.6.18', [{ key: 'last', etcdVersion }]);
  expect(downgradeFrom('3.7.5')).toThrow(/cannot open. Wake it first/);
  expect(downgradeFrom('3.6.16')).not.toThrow();
});

test('a spec may name an added patch that a later one has replaced, but none that is newer than the image', () => {
  const catalog = { default: '3.6.20', offered: ['3.6.18', '3.6.20'] };
  expect(chooseVersion(catalog, '3.6.19')).toEqual({ ok: true, version: '3.6.19' });
  expect(chooseVersion(catalog, '3.6.21').ok).toBe(false);
});
