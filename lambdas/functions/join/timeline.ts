import { controlPlane } from '../../model/operation.ts';
import type { JoinDeps } from './deps.ts';

/** Writes an observation of a member to the timeline. The record already has it, so a failed write is only logged. */
export async function recordObservation(
  deps: JoinDeps,
  who: { readonly tenantId: string; readonly memberName: string },
  message: string,
): Promise<void> {
  const { tenantId, memberName: member } = who;
  const [eventId, at] = [deps.ids.ulid(), deps.clock.now().toISOString()];
  try {
    await deps.store.appendEvent({
      eventId,
      tenantId,
      at,
      kind: 'seen',
      message,
      member,
      requestedBy: controlPlane,
    });
  } catch (error) {
    deps.log.warn(`The timeline of ${tenantId} could not be written.`, { message, error: String(error) });
  }
}
