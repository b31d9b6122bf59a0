import { createHash } from 'node:crypto';
import * as z from 'zod';
import { withDocsCommand } from '../../../contracts/api/docs.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { type GuardedStack, settingsIn, type Template } from './deployed-settings.ts';
import type { DeploymentReader } from './deployment.ts';
import { guardDeploy, refuseBecause } from './guard-deploy.ts';

export const settingsGuardType = 'Custom::PermanentSettingsGuard';

const propertiesSchema = z.object({
  Stacks: z.record(z.enum(Object.keys(settingsIn) as GuardedStack[]), z.string()),
  Settings: z.record(z.string(), z.string()),
});

export type Stacks = Pick<DeploymentReader['stacks'], 'template'>;

/**
 * Refuses settings that differ from those of the deployed stacks. It does not trust its own previous properties, because
 * the stacks may be older than the guard, or their creation may have failed.
 */
export const guardSettings = (event: CustomResourceEvent, stacks: Stacks): Promise<CustomResourceAnswer> =>
  guardDeploy(event, idOf(event.ResourceProperties.Settings ?? {}), () =>
    refusalOf(event.ResourceProperties, stacks).catch(refuseBecause('The deployed settings cannot be read')),
  );

const idOf = (settings: object): string =>
  createHash('sha256')
    .update(JSON.stringify(Object.entries(settings).sort()))
    .digest('hex');

async function refusalOf(properties: unknown, stacks: Stacks): Promise<string | undefined> {
  const { Stacks: names, Settings: wanted } = propertiesSchema.parse(properties);
  const changes: string[] = [];
  for (const [part, stackName] of Object.entries(names)) {
    const template = await stacks.template(stackName);
    if (template === undefined) continue;
    for (const [name, value] of Object.entries(settingsIn[part as GuardedStack](template as Template)))
      if (name in wanted && wanted[name] !== value)
        changes.push(`${name} (deployed: ${value}; requested: ${wanted[name]})`);
  }
  if (changes.length === 0) return undefined;
  return withDocsCommand(
    `These settings are permanent, so nothing was changed: ${changes.join(', ')}. Deploy again with the deployed values. ` +
      'To use other values, create a second deployment with another deploymentName, and move the tenants there. See docs/guides/moving.md.',
  );
}
