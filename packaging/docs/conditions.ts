import { conditionInfos } from '../../lambdas/model/record/condition.ts';
import { code, generatedFrom, table } from './markdown.ts';

export const conditionsPage = (): string => `${generatedFrom('lambdas/model/record/condition.ts')}

# Conditions

Conditions describe the health of a tenant. \`nanny get <tenant>\` shows them, and the [API](api.md#reading-a-tenant)
returns them in \`conditions\`. Each has a \`type\`, a \`status\`, a one-word \`reason\` for programs, a \`message\` for people,
and the time \`since\` which the status has been unchanged.

${table(
  ['Condition', 'True', 'False'],
  Object.entries(conditionInfos).map(([type, { whenTrue, whenFalse }]) => [code(type), whenTrue, whenFalse]),
)}

The status \`Unknown\` means that the control plane lacks the evidence to decide. For example, it cannot reach a member
that ECS reports as running, or a new tenant has not had its first backup or drill. If \`QuorumSafe\` stays \`Unknown\`,
the [tenants-unseen](../runbooks/tenants-unseen.md) alarm fires.

A condition that is \`False\` does not page by itself. [Alarms](alarms.md) first leave time for an automatic repair.
`;
