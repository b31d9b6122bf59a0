// Defines and builds the EventBridge event that is published when an operation ends.

import * as z from 'zod';
import { operationKinds } from '../../../../contracts/api/operation-kinds.ts';
import { oneLine } from '../../../../contracts/api/plain-text.ts';
import {
  type Discarded,
  describeDiscarded,
  discardedSchema,
} from '../../../../contracts/api/restore/discarded.ts';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import type { Operation } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export const eventSource = 'etcd-nanny';

/** The values of `detail-type`, and the operations that have each. */
export const eventTypes = {
  'Recovery Ended': 'A recovery from the loss of quorum.',
  'Restore Ended': 'A restore in place, or the creation of a tenant from a backup or a snapshot.',
  'Failover Ended': "The creation of a tenant from another deployment's bucket.",
  'Operation Ended': 'Any other operation, including repairs.',
} as const;

/** Users' rules depend on this shape. Removing or changing a field needs a new `version`. */
export const eventDetailSchema = z.strictObject({
  version: z.literal(1).describe('1. Fields and values may be added within a version.'),
  deployment: z.string().describe('The setting `deploymentName`.'),
  tenantId: z.string().describe('The name of the tenant.'),
  labels: z.record(z.string(), z.string()).describe("The tenant's labels, for routing by team."),
  operationId: z.string().describe('For `nanny operations <tenant> <operation>`.'),
  kind: z.enum(operationKinds).describe(`${operationKinds.map((kind) => `\`${kind}\``).join(', ')}.`),
  state: z
    .enum(['succeeded', 'failed'])
    .describe('`succeeded` or `failed`. A cancelled operation has failed.'),
  requestedBy: z.string().describe('The caller, or `etcd-nanny`.'),
  startedAt: isoTimeSchema.describe('When the operation was requested.'),
  endedAt: isoTimeSchema.describe(
    'When it ended. A recovery ends once the cluster has all its members again.',
  ),
  message: z.string().describe('The result, or the reason for the failure.'),
  summary: z
    .string()
    .describe(
      'One line for people. It has no quotes or backslashes, so an input transformer can put it into JSON.',
    ),
  writesLost: z.boolean().describe('Whether acknowledged writes were discarded, or may have been.'),
  discarded: z
    .array(discardedSchema)
    .describe('[One entry](#discarded-writes) for each time that the operation replaced the cluster.'),
  restored: z
    .strictObject({ from: z.string(), revision: z.int(), coveredUntil: isoTimeSchema.nullable() })
    .nullable()
    .describe(
      'After a restore or a failover: `from` which tenant, its `revision`, and `coveredUntil` when it has all writes. Otherwise null.',
    ),
});

export interface OperationEvent {
  readonly type: keyof typeof eventTypes;
  readonly detail: z.infer<typeof eventDetailSchema>;
}

interface Circumstances {
  readonly deployment: string;
  /** Undefined if the tenant has been deleted. */
  readonly tenant: TenantRecord | undefined;
  readonly labels: Readonly<Record<string, string>>;
  /** One entry for each time that the operation replaced the cluster, even if no write was lost. */
  readonly discarded: Discarded[];
}

/** The event of an operation that has ended. */
export function operationEvent(operation: Operation, circumstances: Circumstances): OperationEvent {
  const { deployment, tenant, labels, discarded } = circumstances;
  const { tenantId, operationId, kind, requestedBy, message, report } = operation;
  const state = operation.state === 'succeeded' ? 'succeeded' : 'failed';
  const type = typeOf(operation, circumstances);
  const losses = discarded.filter(({ extent }) => extent !== 'nothing');
  // A failover may lose the last writes, unless the old tenant was hibernated and its last snapshot was restored.
  const isIncomplete =
    type === 'Failover Ended' && state === 'succeeded' && !tenant?.origin?.estimate.isComplete;
  const what = type === 'Operation Ended' ? kind : type.split(' ')[0]!.toLowerCase();
  const summary = [`${tenantId}: ${what} ${state}.`, ...losses.map(describeDiscarded), message].join(' ');
  return {
    type,
    detail: {
      version: 1,
      ...{ deployment, tenantId, labels, operationId, kind, state, requestedBy, message, discarded },
      startedAt: operation.createdAt,
      endedAt: operation.endedAt!,
      // An input transformer does not escape values (EventBridge user guide, "Common issues with transforming input"),
      // and Slack reads <…> as a mention or a link.
      summary: oneLine(summary)
        .replaceAll('"', "'")
        .replaceAll(/[\\<>]/g, ' '),
      writesLost: losses.length > 0 || isIncomplete,
      restored: report
        ? { from: report.from, revision: report.revision, coveredUntil: report.coveredUntil ?? null }
        : null,
    },
  };
}

function typeOf(
  { operationId, kind, report }: Operation,
  { tenant, discarded }: Circumstances,
): OperationEvent['type'] {
  // `origin` describes the failover that created the tenant.
  if (tenant?.origin?.operationId === operationId) return 'Failover Ended';
  const hasSource = report !== undefined || tenant?.restore?.operationId === operationId;
  if (kind === 'restore' || (kind === 'create' && hasSource)) return 'Restore Ended';
  // A recovery may end as an operation of another kind, such as a resize.
  const hasRecovered = discarded.length > 0 && kind !== 'wake' && kind !== 'hibernate';
  return kind === 'recover' || hasRecovered ? 'Recovery Ended' : 'Operation Ended';
}
