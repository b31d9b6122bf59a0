import { messageOf } from '../../../contracts/lib/errors.ts';
import { respond } from '../../adapters/custom-resource-responder.ts';
import { DynamoCellRegistry } from '../../adapters/dynamo-cell-registry.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';
import { envSchema } from './env.ts';
import { guard, physicalId } from './guard.ts';
import { guardVersions, versionGuardType } from './versions.ts';

const env = envSchema.parse(process.env);
const clock = systemClock;
const store = new DynamoTenantStore({ tableName: env.TABLE_NAME, clock });
const registry = new DynamoCellRegistry({ tableName: env.TABLE_NAME });
const log = jsonLog({ clock, fields: { function: 'guard' } });

export async function handler(raw: unknown): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  const check = event.ResourceType === versionGuardType ? guardVersions : guard;
  const answer = await check(event, { store, registry, clock }).catch((error: unknown) => {
    log.error('tenants cannot be checked', { error });
    const reason = `The tenants of this control plane cannot be checked: ${messageOf(error)}`;
    const currentId = event.RequestType === 'Create' ? physicalId : event.PhysicalResourceId;
    return { status: 'FAILED', physicalId: currentId, reason } as const;
  });
  log.info('answered', { request: event.RequestType, ...answer });
  await respond(event, answer, { sleep: (ms) => clock.sleep(ms) });
}
