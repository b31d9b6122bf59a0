// Names for the parts of the API's requests and responses that the CLI and the console pass around.

import type { Schemas } from '../generated/calls.ts';

export type TenantDocument = Schemas['Tenant'];
export type NextStep = TenantDocument['nextSteps'][number];
export type MemberDocument = Schemas['Member'];
export type Condition = Schemas['Condition'];
export type ConditionType = Condition['type'];
export type ConditionState = Pick<Condition, 'status' | 'reason' | 'message'>;
export type MigrationDocument = NonNullable<TenantDocument['migration']>;

export type Operation = Schemas['Operation'];
export type OperationStep = Operation['steps'][number];
export type RestoreReport = NonNullable<Operation['report']>;
export type TimelineEvent = Schemas['TimelineEvent'];

export type LogsPage = Schemas['LogPage'];
export type LogLine = Schemas['LogLine'];
export type MemberMetricsPage = Schemas['MemberMetricsPage'];
export type MemberSample = MemberMetricsPage['items'][number];
export type SlowRequestPage = Schemas['SlowRequestPage'];
export type SlowRequest = SlowRequestPage['items'][number];

export type DataAnswer = Schemas['DataAccess'];
export type UndoReport = Schemas['UndoRequest'];
export type Snapshot = NonNullable<Schemas['CreateRequest']['snapshot']>;
export type TunnelAnswer = Schemas['Tunnel'];
export type RebuildReport = Schemas['RebuildReport'];
export type FailoverEstimate = Schemas['Failover']['estimate'];

export type Rollout = Schemas['FleetPatch'];
export type QueueDocument = Schemas['Queue'];
export type ZoneDocument = Schemas['Zone'];
export type TeamDocument = Schemas['Team'];
