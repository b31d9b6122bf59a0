import { respond } from '../../adapters/custom-resource-responder.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';
import { inputs } from './inputs.ts';

export async function handler(raw: unknown): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  await respond(event, inputs(event), { sleep: (ms) => systemClock.sleep(ms) });
}
