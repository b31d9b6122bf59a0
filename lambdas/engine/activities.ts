import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import type { ControllerName } from '../model/controller-name.ts';
import type { Phase } from '../model/record/tenant.ts';

/** `update` starts no work on the cluster. `change` is a scale, resize, patch, replace or CA rotation. */
export type RequestKind = 'update' | 'change' | 'retire-ca' | 'restore' | 'hibernate' | 'wake';

export type Row = readonly [
  /** `operation`: the controller of the record's operation, or the sweep if there is none. */
  controller: ControllerName | 'operation',
  /** What `withPhaseOf` writes. `health`: available or degraded. `kept`: the phase of the previous activity. */
  phase: Phase | 'health' | 'kept',
  /** When the sweep observes the cluster. `on-demand`: after an event or a request, or if the controller is late. */
  observed: 'regularly' | 'on-demand' | 'never' | 'no-members',
  isBackedUp: boolean,
  /** When clients may expect the cluster to serve. `soon`: after a planned outage. */
  service: 'now' | 'soon' | 'no',
  /** A repair may wait for its turn, and the state of tasks may be presumed instead of read from ECS. */
  isRoutine: boolean,
  accepts: readonly RequestKind[],
];

const changes = ['update', 'change', 'retire-ca', 'restore'] as const;

/** What a tenant may be doing. `activityOf` selects the row, and docs/development/activities.md describes each. */
// biome-ignore format: a table
export const activities = {
  //                  controller   phase         observed      backups service routine accepts
  creating:          ['create',    'creating',   'never',      false,  'soon', true,   ['update']],
  migrating:         ['create',    'creating',   'never',      false,  'no',   true,   ['update']],
  serving:           ['sweep',     'health',     'regularly',  true,   'now',  true,   [...changes, 'hibernate']],
  changing:          ['operation', 'updating',   'regularly',  true,   'now',  true,   ['update']],
  preparing:         ['operation', 'updating',   'regularly',  true,   'now',  false,  ['update']],
  replacing:         ['operation', 'recovering', 'never',      false,  'soon', false,  ['update', 'restore']],
  publishing:        ['remediate', 'kept',       'regularly',  true,   'now',  false,  ['update']],
  'awaiting-repair': ['sweep',     'health',     'regularly',  true,   'now',  true,   changes],
  repairing:         ['remediate', 'health',     'regularly',  true,   'now',  true,   changes],
  recovering:        ['remediate', 'recovering', 'on-demand',  false,  'now',  false,  ['update', 'restore']],
  superseding:       ['operation', 'kept',       'on-demand',  false,  'now',  false,  ['update', 'restore']],
  regrowing:         ['remediate', 'degraded',   'regularly',  true,   'now',  false,  ['update', 'restore']],
  hibernated:        ['operation', 'hibernated', 'no-members', false,  'no',   false,  ['update', 'retire-ca', 'restore', 'wake']],
  moved:             ['sweep',     'moved',      'no-members', false,  'no',   false,  ['update']],
  vacating:          ['delete',    'moved',      'no-members', false,  'no',   false,  ['update']],
  failed:            ['operation', 'failed',     'no-members', false,  'no',   false,  ['update']],
  deleting:          ['delete',    'deleting',   'never',      false,  'no',   false,  []],
} as const satisfies Record<string, Row>;

export type ActivityName = keyof typeof activities;

/** `undefined`: the kind is never the operation of an activity that has the controller `operation`. */
export const controllerOfOperation: Record<OperationKind, ControllerName | undefined> = {
  create: 'create',
  ...{ scale: 'scale', resize: 'scale', replace: 'scale' },
  ...{ patch: 'patch', 'rotate-ca': 'patch', withdraw: 'patch' },
  ...{ restore: 'restore', hibernate: 'restore', wake: 'restore' },
  // A deletion first hibernates the tenant. The activity `deleting` follows.
  delete: 'restore',
  ...{ update: undefined, backup: undefined, drill: undefined },
  ...{ remediate: undefined, recover: undefined },
};
