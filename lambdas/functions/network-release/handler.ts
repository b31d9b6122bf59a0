import { respond } from '../../adapters/custom-resource-responder.ts';
import { interfacesOf } from '../../adapters/ec2-interfaces.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';
import { envSchema } from './env.ts';
import { waitForInterfaces } from './wait-for-interfaces.ts';

const env = envSchema.parse(process.env);
const log = jsonLog({ clock, fields: { function: 'network-release' } });

export async function handler(raw: unknown, context: { getRemainingTimeInMillis(): number }): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  const deadline = new Date(clock.now().getTime() + context.getRemainingTimeInMillis());
  const interfaces = () => interfacesOf(env.SECURITY_GROUP_ID);
  // If the interfaces cannot be listed, the deletion continues. Deleting the network then fails and names any that
  // remain.
  const answer = await waitForInterfaces(event, { interfaces, clock, deadline }).catch((error: unknown) => {
    log.error('network interfaces cannot be listed', { error });
    return { status: 'SUCCESS', physicalId: 'network-release' } as const;
  });
  await respond(event, answer, { sleep: (ms) => clock.sleep(ms) });
}
