import * as z from 'zod';
import { eventsIn, tenantOfAlarm } from '../../../engine/queue.ts';

const stateSchema = z.object({ value: z.string() });
/** CloudWatch User Guide, "Alarm events and EventBridge". */
const changeSchema = z.object({
  'detail-type': z.literal('CloudWatch Alarm State Change'),
  detail: z.object({ alarmName: z.string(), state: stateSchema, previousState: stateSchema }),
});

/**
 * The tenants with an alarm that has begun or ceased to fire. Events may arrive out of order, so the alarms function
 * reads the current states instead of taking them from here.
 */
export const tenantsWithAlarmChanges = (batch: unknown): Set<string> =>
  new Set(
    eventsIn(batch, changeSchema)
      .filter(({ detail }) => [detail.state.value, detail.previousState.value].includes('ALARM'))
      .flatMap(({ detail }) => tenantOfAlarm(detail.alarmName) ?? []),
  );
