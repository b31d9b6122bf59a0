import { CfnOutput, CustomResource, Duration, Lazy, Stack, Token } from 'aws-cdk-lib';
import type * as servicediscovery from 'aws-cdk-lib/aws-servicediscovery';
import type { Construct } from 'constructs';
import {
  anyDays,
  type GuardedStack,
  idsText,
  notSet,
  type PermanentSettings,
  tagsText,
} from '../lambdas/functions/guard/deployed-settings.ts';
import { emptyEnvSchema } from '../lambdas/functions/guard/env.ts';
import { settingsGuardType } from '../lambdas/functions/guard/permanent-settings.ts';
import type { Config } from './config.ts';
import { ControlFunction } from './constructs/control-function.ts';
import { ReleaseGuard } from './constructs/release-guard.ts';
import type { FleetStack } from './fleet-stack.ts';
import { settingsGuardPolicy } from './policies/guard.ts';

export interface GuardStackProps {
  readonly config: Config;
  /** The state stack, and the stacks of the first cell. */
  readonly guarded: Readonly<Record<GuardedStack, Stack>> & { readonly fleet: FleetStack };
  readonly controlPlane: Stack;
}

/**
 * Fails a deploy that changes a permanent setting, skips a release, or removes a team with tenants. It is a stack of its own, and the first,
 * because it reads the templates that the other stacks have before their update.
 */
export class GuardStack extends Stack {
  constructor(scope: Construct, id: string, { config, guarded, controlPlane }: GuardStackProps) {
    super(scope, id);
    const names = Object.entries(guarded).map(([part, { stackName }]) => [part, stackName] as const);
    const guard = new ControlFunction(this, 'SettingsGuard', {
      name: 'guard',
      description: 'refuses a deploy that changes a permanent setting',
      envSchema: emptyEnvSchema,
      environment: {},
      timeout: Duration.minutes(2),
      statements: settingsGuardPolicy(
        names.map(([, name]) =>
          this.formatArn({ service: 'cloudformation', resource: 'stack', resourceName: `${name}/*` }),
        ),
      ),
      logRetentionDays: config.logRetentionDays,
    });
    new CustomResource(this, 'Resource', {
      resourceType: settingsGuardType,
      serviceToken: guard.function.functionArn,
      serviceTimeout: Duration.minutes(5),
      properties: {
        Stacks: Object.fromEntries(names),
        Settings: {
          backupObjectLockDays: config.backupObjectLockDays === undefined ? notSet : anyDays,
          ...networkSettings(config),
          namespaceTags: namespaceTags(guarded.fleet),
        },
      },
    });
    new CfnOutput(this, 'SettingsGuardLogGroup', { value: guard.logGroup.logGroupName });
    const { logRetentionDays, teams } = config;
    new ReleaseGuard(this, 'Release', { state: guarded.state, controlPlane, logRetentionDays, teams });
  }
}

/** A token must not reach this stack, which would then depend on the token's stack. */
const literal = (text: string): string | undefined => (Token.isUnresolved(text) ? undefined : text);

function networkSettings({ existingVpc, cells, zones }: Config): PermanentSettings {
  if (existingVpc === undefined)
    return { vpcId: notSet, vpcCidr: cells[0]!.vpcCidr, zones: zones?.join() ?? notSet };
  return {
    vpcId: idsText([literal(existingVpc.vpcId)]),
    subnetIds: idsText(existingVpc.subnets.map(({ subnetId }) => literal(subnetId))),
  };
}

/** Read late and from the construct, because the tags of an enclosing stage reach the namespace too. */
function namespaceTags({ namespace }: FleetStack): string {
  const { tags } = namespace.node.defaultChild as servicediscovery.CfnPrivateDnsNamespace;
  return Lazy.uncachedString({
    produce: () => tagsText(Object.entries(tags.tagValues()).map(([key, value]) => [key, literal(value)])),
  });
}
