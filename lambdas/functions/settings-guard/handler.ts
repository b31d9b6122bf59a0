import { CloudFormationStacks } from '../../adapters/cloudformation-stacks.ts';
import { respond } from '../../adapters/custom-resource-responder.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';
import { guardSettings } from './guard.ts';

const stacks = new CloudFormationStacks();
const log = jsonLog({ clock, fields: { function: 'settings-guard' } });

export async function handler(raw: unknown): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  const answer = await guardSettings(event, stacks);
  log.info('answered', { request: event.RequestType, ...answer });
  await respond(event, answer, { sleep: (ms) => clock.sleep(ms) });
}
