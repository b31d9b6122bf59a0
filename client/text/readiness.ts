import type { ConditionState, TenantDocument } from '../api/documents.ts';

type Tenant = Pick<TenantDocument, 'conditions' | 'phase'>;

/** Whether the tenant works for clients. Only the condition `Ready` says so, whatever the phase and the members are. */
export const readinessOf = ({ conditions }: Tenant): ConditionState =>
  conditions.find(({ type }) => type === 'Ready') ?? {
    status: 'Unknown',
    reason: 'NotChecked',
    message: 'The control plane has not checked the cluster yet.',
  };

/** `yes`, `no (QuorumLost)` or `unknown (NotSeenLately)`. */
export function readinessText(tenant: Tenant): string {
  const { status, reason } = readinessOf(tenant);
  return status === 'True' ? 'yes' : `${status === 'False' ? 'no' : 'unknown'} (${reason})`;
}

/** In the other phases, the owner has not got the cluster yet or has asked for it to stop. */
export const shouldServe = ({ phase }: Tenant): boolean =>
  !['creating', 'hibernated', 'moved', 'deleting'].includes(phase);
