import {
  eventDetailSchema,
  eventSource,
  eventTypes,
} from '../../lambdas/features/5-oversight/notification/event.ts';
import { code, generatedFrom, table } from './markdown.ts';

export const eventsPage =
  (): string => `${generatedFrom('lambdas/features/5-oversight/notification/event.ts')}
# Events

Each operation that ends publishes one event with the source \`${eventSource}\` on the default EventBridge bus of the
deployment's account and Region, normally within a minute. An event that cannot be published is retried, and delays no
operation. Events may arrive out of order, and rarely twice: \`operationId\` and \`state\` identify one.

${table(
  ['`detail-type`', 'Operation'],
  Object.entries(eventTypes).map(([type, text]) => [code(type), text]),
)}

This pattern matches the recoveries that lost writes of one team. For a complete rule, see the
[Slack recipe](../../examples/notifications/README.md#slack).

\`\`\`json
{
  "source": ["${eventSource}"],
  "detail-type": ["Recovery Ended"],
  "detail": { "version": [1], "writesLost": [true], "labels": { "team": ["shop"] } }
}
\`\`\`

The local cloud writes the events to \`logs/cloud.log\` in its state directory.

## Fields of \`detail\`

${table(
  ['Field', 'Meaning'],
  Object.entries(eventDetailSchema.shape).map(([name, field]) => [code(name), field.description ?? '']),
)}

## Discarded writes

Events, the timeline, a restore's report, the availability report and a tenant's \`losses\` all use this shape.

| Field of \`discarded\` | Meaning |
|---|---|
| \`extent\` | \`nothing\`, \`known\` or \`unknown\`. With \`unknown\`, more may be lost than the numbers say, usually because too few of the old members could be read. |
| \`afterRevision\` | The last revision that was kept. |
| \`lastRevision\` | The last known revision of the old cluster. It may omit writes that were in flight when a restore stopped the members. |
| \`revisions\` | The number of discarded revisions. |
| \`since\`, \`until\` | The discarded writes were acknowledged within this period. \`since\` is \`null\` if no backup dates it. |

## Timeline events

Events in \`nanny timeline acme --json\` are not published. Whenever the status or reason of \`Ready\` changes, one has the
new values in \`ready\`, such as \`{"status": "False", "reason": "QuorumLost"}\`. When a recovery or an in-place restore has
formed its new cluster, one has the \`operationId\` and \`discarded\`.
`;
