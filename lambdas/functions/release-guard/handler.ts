import { CloudFormationStacks } from '../../adapters/cloudformation-stacks.ts';
import { respond } from '../../adapters/custom-resource-responder.ts';
import { DynamoCellRegistry } from '../../adapters/dynamo-cell-registry.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { customResourceEventSchema } from '../../model/custom-resource.ts';
import { guardRelease } from './guard.ts';
import { guardTeams, teamGuardType } from './teams.ts';

const stacks = new CloudFormationStacks();
const log = jsonLog({ clock, fields: { function: 'release-guard' } });
const openTable = (tableName: string) => ({
  store: new DynamoTenantStore({ tableName, clock }),
  registry: new DynamoCellRegistry({ tableName }),
});

export async function handler(raw: unknown): Promise<void> {
  const event = customResourceEventSchema.parse(raw);
  const guard = event.ResourceType === teamGuardType ? guardTeams : guardRelease;
  const answer = await guard(event, { stacks, openTable });
  log.info('answered', { request: event.RequestType, ...answer });
  await respond(event, answer, { sleep: (ms) => clock.sleep(ms) });
}
