import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { TransientError } from '../../contracts/lib/errors.ts';
import type { EventSink } from '../engine/ports/events.ts';
import { callAws, clientDefaults } from './aws-errors.ts';

/** The account's default event bus. It needs events:PutEvents. */
export const eventBridgeSink = (client = new EventBridgeClient(clientDefaults)): EventSink => ({
  async publish(source, type, detail) {
    const command = new PutEventsCommand({
      Entries: [{ Source: source, DetailType: type, Detail: JSON.stringify(detail) }],
    });
    const [entry] = (await callAws('events:PutEvents', () => client.send(command))).Entries ?? [];
    // The call succeeds even if its entries fail (EventBridge API reference, PutEventsResultEntry).
    if (entry?.EventId === undefined)
      throw new TransientError(
        `events:PutEvents did not accept the event: ${entry?.ErrorCode} ${entry?.ErrorMessage}`,
      );
  },
});
