import { respond } from '../../adapters/custom-resource-responder.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';

/** A custom resource whose creation and update take `Seconds`, so that the resources after it are delayed. */
export async function handler(raw: unknown): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  const sleep = (ms: number) => systemClock.sleep(ms);
  if (event.RequestType !== 'Delete') await sleep(Number(event.ResourceProperties.Seconds) * 1_000);
  await respond(event, { status: 'SUCCESS', physicalId: 'wait' }, { sleep });
}
