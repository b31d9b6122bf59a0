import { describe, expect, test } from 'vitest';
import { versionGate } from '../../../../lambdas/features/1-cluster/versions/gate.ts';
import {
  versionChange,
  versionForNewMember,
} from '../../../../lambdas/features/1-cluster/versions/version-rules.ts';
import { formed } from '../../../fakes/sim/formed.ts';

const table: [string, string[], string, string][] = [
  ['nothing', ['3.6.18', '3.6.18'], '3.6.18', 'same'],
  ['a patch', ['3.6.16'], '3.6.18', 'patch'],
  ['a patch back', ['3.6.18'], '3.6.16', 'patch'],
  ['3.5 → 3.6 from the floor', ['3.5.35'], '3.6.18', 'minor-up'],
  ['3.5 → 3.6 below the floor', ['3.5.30'], '3.6.18', 'at least 3.5.32'],
  ['3.5 → 3.6 with one below the floor', ['3.5.37', '3.5.30'], '3.6.18', 'at least 3.5.32'],
  ['3.6 → 3.7', ['3.6.16'], '3.7.5', 'minor-up'],
  ['3.6 → 3.7 half done', ['3.6.16', '3.7.5'], '3.7.5', 'minor-up'],
  ['3.5 → 3.7', ['3.5.37'], '3.7.5', 'more than one minor step'],
  ['3.7 → 3.5', ['3.7.5'], '3.5.37', 'more than one minor step'],
  ['3.6 → 3.5', ['3.6.18'], '3.5.37', 'minor-down'],
  ['3.6 → 3.5 half done', ['3.5.37', '3.6.18'], '3.5.37', 'minor-down'],
  ['3.5 and 3.7 → 3.6', ['3.5.37', '3.7.5'], '3.6.18', 'bring them to the same minor version first'],
  ['to a refused version', ['3.5.37'], '3.4.23', 'refused'],
  ['to another major', ['3.7.5'], '4.0.0', 'more than one minor step'],
];

describe('a version change', () => {
  test.each(table)('%s', (_name, running, wanted, expected) => {
    const change = versionChange(running, wanted, versionGate);
    expect(change.kind === 'refused' ? change.reason : change.kind).toContain(expected);
  });
});

describe('the version of a new member', () => {
  const of = (versions: string[], version: string, lost?: number) => {
    const { tenant } = formed(
      versions.map((each, index) => ({ zone: 'abc'[index]!, made: { version: each } })),
      { spec: { version } },
    );
    return versionForNewMember(tenant, lost === undefined ? undefined : Object.keys(tenant.members)[lost]);
  };
  test.each([
    ['the version of the spec, within a minor', ['3.6.16', '3.6.16'], '3.6.18', '3.6.18'],
    ['what the others run, before a minor step has begun', ['3.5.37', '3.5.37'], '3.6.18', '3.5.37'],
    ['the version of the spec, once a minor step has begun', ['3.5.37', '3.6.18'], '3.6.18', '3.6.18'],
    ['what the others run, before a step down has begun', ['3.6.18', '3.6.18'], '3.5.37', '3.6.18'],
    ['the version of the spec, once a step down has begun', ['3.5.37', '3.6.18'], '3.5.37', '3.5.37'],
  ])('%s', (_name, running, version, expected) => {
    expect(of(running, version)).toBe(expected);
  });

  test('is that of the other members, ignoring the lost member that it replaces', () => {
    const stepping = ['3.5.37', '3.6.18', '3.6.18'];
    expect(of(stepping, '3.5.37', 0)).toBe('3.6.18');
    expect(of(stepping, '3.5.37', 1)).toBe('3.5.37');
  });
});
