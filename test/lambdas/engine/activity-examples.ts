import type { ActivityName } from '../../../lambdas/engine/activities.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { tenantRecord } from '../../contracts/tenant-record.ts';

export const since = '2026-11-22T10:00:00.000Z';
export const later = '2026-11-22T11:00:00.000Z';
const [operationId, repairId] = ['01J0000000000000000000000A', '01J0000000000000000000000B'];

const ofPhase: Record<string, object> = {
  hibernated: { source: { revision: 9 } },
  failed: { reason: 'no backup' },
};

/** A record with a formed cluster and these parts, which have only the fields that the activity depends on. */
export const record = (phase: string, ...parts: object[]): TenantRecord =>
  Object.assign(
    tenantRecord('acme'),
    {
      status: { phase, conditions: [], since, ...ofPhase[phase] },
      incarnation: { state: 'formed', number: 1 },
    },
    ...parts,
  );
export const operation = (kind: string) => ({ operation: { operationId, kind } });
export const repair = (more = {}) => ({ remediation: { operationId: repairId, kind: 'remediate', ...more } });
const handover = (cause: string, name: string) => ({
  handover: { cause, operationId: cause === 'recover' ? repairId : operationId, stage: { name, since } },
});
const restore = (more = {}) => ({ ...operation('restore'), restore: { operationId, ...more } });
const prepared = restore({ prepared: {} });
const restored = restore({ prepared: {}, begunAt: since });
const waiting = repair({ turn: { name: 'waiting', until: later } });
export const recovered = repair({ kind: 'recover' });
export const recovery = (stage: string) => ({ ...recovered, ...handover('recover', stage) });
const departure = (state: string) => ({
  departure: { state, to: { tenantId: 'next', url: 'https://next' } },
});
export const gathering = { incarnation: { state: 'gathering', number: 2 } };
export const published = { members: { m: { name: 'm', state: 'voting' } } };
export const paused = { paused: { since, by: 'admin', reason: 'a test' } };

/** For each activity: a situation, its record, and the controller that it needs. */
const examples: Record<ActivityName, [situation: string, tenant: TenantRecord, controller: string][]> = {
  migrating: [
    [
      'members that wait for a copy',
      record('creating', operation('create'), gathering, { migration: {} }),
      'create',
    ],
  ],
  creating: [
    [
      'a migration that is committed',
      record('creating', operation('create'), {
        migration: { attempt: { state: 'committed', startedAt: since } },
      }),
      'create',
    ],
    ['a new tenant', record('creating', operation('create'), gathering), 'create'],
    [
      'a create that has its DNS records',
      record('creating', operation('create'), repair(), published),
      'create',
    ],
    [
      'a paused create without DNS records',
      record('creating', operation('create'), repair(), paused),
      'create',
    ],
  ],
  serving: [
    ['a healthy tenant', record('available'), 'sweep'],
    ['a handover whose operation has ended', record('degraded', handover('restore', 'seal')), 'sweep'],
  ],
  changing: [
    ['a resize', record('updating', operation('resize')), 'scale'],
    ['a revocation', record('available', operation('withdraw')), 'patch'],
    ['a restore without its snapshot', record('available', restore()), 'restore'],
    ['a published create', record('available', operation('create'), repair(), published), 'create'],
    ['a published restore', record('available', restored, published), 'restore'],
  ],
  preparing: [
    ['a prepared restore during a repair', record('degraded', prepared, repair()), 'restore'],
    [
      'a hibernation',
      record('updating', operation('hibernate'), handover('hibernate', 'prepare')),
      'restore',
    ],
  ],
  replacing: [
    [
      'a sealing hibernation',
      record('updating', operation('hibernate'), handover('hibernate', 'seal')),
      'restore',
    ],
    ['a restored cluster without DNS records', record('recovering', restored), 'restore'],
  ],
  publishing: [
    ['a create while Cloud Map fails', record('creating', operation('create'), repair()), 'remediate'],
    ['a wake while Cloud Map fails', record('recovering', operation('wake'), repair()), 'remediate'],
  ],
  'awaiting-repair': [['a repair without its turn', record('degraded', waiting), 'sweep']],
  repairing: [
    ['a repair during a patch', record('updating', operation('patch'), repair()), 'remediate'],
    ['a waiting repair that holds up a restore', record('degraded', restore(), waiting), 'remediate'],
  ],
  recovering: [
    ['a recovery', record('recovering', recovery('seal')), 'remediate'],
    ['a recovery that is undone', record('degraded', recovery('undo')), 'remediate'],
    ['a recovery whose repair has had no turn', record('recovering', recovery('seal'), waiting), 'remediate'],
    ['a starting recovery with a restore', record('recovering', prepared, recovery('start')), 'remediate'],
  ],
  superseding: [
    ['a prepared restore during a recovery', record('recovering', prepared, recovery('seal')), 'restore'],
    [
      'a create that lost its cluster',
      record('recovering', operation('create'), recovery('prepare')),
      'create',
    ],
  ],
  regrowing: [['a recovered cluster', record('degraded', recovered), 'remediate']],
  hibernated: [
    ['a hibernated tenant', record('hibernated'), 'sweep'],
    ['a CA rotation without members', record('hibernated', operation('rotate-ca')), 'patch'],
    [
      'the beginning of a wake',
      record('hibernated', operation('wake'), handover('wake', 'start')),
      'restore',
    ],
  ],
  moved: ['held', 'moved', 'stopped'].map((state) => [
    `a move that is ${state}`,
    record('moved', departure(state)),
    'sweep',
  ]),
  vacating: [['a finished move', record('moved', departure('stopping')), 'delete']],
  failed: [
    ['a failed clone', record('failed', gathering), 'sweep'],
    ['a clone that is failing', record('failed', operation('create'), gathering), 'create'],
  ],
  deleting: [
    ['a deletion during a recovery', record('deleting', operation('delete'), recovery('seal')), 'delete'],
  ],
};
export const all = Object.entries(examples).flatMap(([name, each]) =>
  each.map(([situation, tenant, controller]) => ({ name, situation, tenant, controller })),
);
