import { expect, test } from 'vitest';
import type { Observation } from '../../../lambdas/engine/observe/observation.ts';
import type { Step } from '../../../lambdas/engine/step.ts';
import type { Rollover } from '../../../lambdas/model/record/certificates.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { formed, nameOf, now, type Voter, zones } from '../../fakes/sim/formed.ts';

const three: Voter[] = [{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }];
const tomorrow = new Date(now.getTime() + 86_400_000).toISOString();
const common = { since: now.toISOString(), reason: 'r', immediately: false, old: 'one', next: 'two' };
const authority = {
  certificate: 'c',
  caKey: 'k',
  controlPlaneCertificate: 'x',
  controlPlaneKey: 'x',
  validFrom: now.toISOString(),
  validUntil: tomorrow,
};
const phases = {
  trust: { phase: 'trust', ...common, authority },
  grace: { phase: 'grace', ...common, authority, until: tomorrow },
  over: { phase: 'grace', ...common, authority, until: now.toISOString() },
  tried: {
    phase: 'grace',
    ...common,
    authority,
    until: now.toISOString(),
    tried: [0, 1, 2].map(nameOf),
  },
  hurried: { phase: 'grace', ...common, immediately: true, authority, until: tomorrow },
  leaves: { phase: 'leaves', ...common },
  retire: { phase: 'retire', ...common },
} satisfies Record<string, Rollover>;
const both = ['one', 'two'];
type Certificates = { issuer: string; trusted: string[] };
const all = (certificates: Certificates): Certificates[] => [certificates, certificates, certificates];

/**
 * The first voter leads.
 * @param clientsUntil when the last client certificate of the old CA expires
 */
function world(
  phase: keyof typeof phases,
  certificates: (Certificates | undefined)[],
  { voters = three, clientsUntil = tomorrow }: { voters?: Voter[]; clientsUntil?: string } = {},
) {
  const { tenant, observation } = formed(voters);
  const pki: TenantRecord['pki'] = {
    caBundle: 'c',
    caKey: 'k',
    controlPlaneCertificate: 'x',
    controlPlaneKey: 'x',
    clientsUntil,
    rollover: phases[phase],
  };
  const nannies = Object.fromEntries(
    Object.entries(observation.nannies).map(([name, nanny], index) => {
      const has = certificates[index];
      if (!nanny.reachable || has === undefined) return [name, nanny];
      return [name, { ...nanny, status: { ...nanny.status, certificates: { notAfter: tomorrow, ...has } } }];
    }),
  ) as Observation['nannies'];
  return { tenant: { ...tenant, pki }, observation: { ...observation, nannies }, now, zones };
}

const to = (next: 'grace' | 'leaves' | 'retire' | 'done'): Step => ({ kind: 'advance-authority', to: next });
const renew = (index: number, issuer: string, trusted: string[]): Step => ({
  kind: 'renew-certificates',
  member: nameOf(index),
  order: { issuer, trusted },
});
const tryWith = (index: number, issuer: string): Step => ({
  kind: 'try-authority',
  member: nameOf(index),
  order: { issuer, seconds: 6 },
});
const oldOnly = { issuer: 'one', trusted: ['one'] };
const oldBoth = { issuer: 'one', trusted: both };
const newBoth = { issuer: 'two', trusted: both };
const newOnly = { issuer: 'two', trusted: ['two'] };
const past = now.toISOString();

test.each<[string, ReturnType<typeof world>, Step, string | undefined]>([
  [
    'clients get certificates of the new CA when every member trusts it',
    world('trust', all(oldBoth)),
    to('grace'),
    undefined,
  ],
  [
    'clients get none of the new CA while a member does not trust it',
    world('trust', [oldBoth, oldOnly, oldBoth]),
    to('grace'),
    'S10',
  ],
  [
    'clients get none of the new CA while a member cannot be asked',
    world('trust', [oldBoth, oldBoth, undefined]),
    to('grace'),
    'S10',
  ],
  [
    'members do not change while clients have certificates of the old CA',
    world('trust', all(oldBoth)),
    to('leaves'),
    'S10',
  ],
  [
    'members change at once if no client has a certificate of the old CA',
    world('trust', all(oldBoth), { clientsUntil: past }),
    to('leaves'),
    undefined,
  ],
  [
    'members do not change before the grace of clients is over',
    world('grace', all(oldBoth)),
    to('leaves'),
    'S10',
  ],
  ['members do not change before their clients were asked', world('over', all(oldBoth)), to('leaves'), 'S10'],
  [
    'members change when none of their clients refuses the new CA',
    world('tried', all(oldBoth)),
    to('leaves'),
    undefined,
  ],
  ['clients are asked when the grace is over', world('over', all(oldBoth)), tryWith(1, 'two'), undefined],
  ['clients are not asked before the grace is over', world('grace', all(oldBoth)), tryWith(1, 'two'), 'S10'],
  ['clients are shown only the next CA', world('over', all(oldBoth)), tryWith(1, 'one'), 'S10'],
  [
    'clients are not asked while another member is away',
    world('over', all(oldBoth), { voters: [three[0]!, three[1]!, { zone: 'c', is: 'dead' }] }),
    tryWith(1, 'two'),
    'S1',
  ],
  [
    'members change at once if an operator has asked to retire the old CA now',
    world('hurried', all(oldBoth)),
    to('leaves'),
    undefined,
  ],
  [
    'the old CA is not taken out while a member has a certificate of it',
    world('leaves', [newBoth, newBoth, oldBoth]),
    to('retire'),
    'S10',
  ],
  [
    'the old CA is taken out when no member has a certificate of it',
    world('leaves', all(newBoth)),
    to('retire'),
    undefined,
  ],
  [
    'the rotation does not end while a member trusts the old CA',
    world('retire', [newOnly, newBoth, newOnly]),
    to('done'),
    'S10',
  ],
  [
    'the rotation ends when no member trusts the old CA',
    world('retire', all(newOnly)),
    to('done'),
    undefined,
  ],
  ['no phase is left out', world('trust', all(oldBoth)), to('retire'), 'S10'],
  [
    'a member gets no certificates of another phase',
    world('trust', all(oldOnly)),
    renew(1, 'two', both),
    'S10',
  ],
  [
    'a member restarts when the others are a quorum',
    world('trust', all(oldOnly)),
    renew(1, 'one', both),
    undefined,
  ],
  [
    'no member restarts while another is away',
    world('trust', all(oldOnly), { voters: [three[0]!, three[1]!, { zone: 'c', is: 'dead' }] }),
    renew(1, 'one', both),
    'S1',
  ],
  [
    'no member restarts while another is of unknown health',
    world('trust', all(oldOnly), { voters: [...three, { zone: 'a' }, { zone: 'b', is: 'unsure' }] }),
    renew(1, 'one', both),
    'S2',
  ],
  [
    'new certificates that need no restart are allowed while a member is away',
    world('leaves', all(oldBoth), { voters: [three[0]!, three[1]!, { zone: 'c', is: 'dead' }] }),
    renew(1, 'two', both),
    undefined,
  ],
  [
    'no CA is made when none is wanted',
    world('grace', all(oldBoth)),
    { kind: 'make-authority', reason: 'r' },
    'S10',
  ],
])('trust before use: %s', (_name, context, step, rule) => {
  const verdict = checkStep({ ...context, step });
  expect(verdict.allowed ? undefined : verdict.rule).toBe(rule);
});
