import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { SizeClass } from '../../../contracts/spec/spec.ts';
import { ConfigError, parseConfig } from '../../../lib/config.ts';
import { trialTenant } from '../../../lib/trial.ts';
import { CliError, UsageError } from '../../errors.ts';
import { decodeText } from '../../text-file.ts';
import { settingsOf } from '../../values.ts';
import type { World } from '../../world.ts';
import { readAccount } from './account.ts';
import type { PreView } from './checks.ts';
import { usualQualifier } from './stacks.ts';

export interface PreOptions {
  readonly region?: string;
  /** `key=value`, as the CDK CLI takes them. */
  readonly context?: readonly string[];
  readonly tenants?: number;
  readonly size?: SizeClass;
}

/** Ten small tenants need more than the six Fargate vCPU of a new account, so the check warns of them. */
const usualTenants = 10;

/** @throws CliError without a Region, and when a setting is wrong or cdk.json cannot be read */
export async function preView(world: World, options: PreOptions): Promise<PreView> {
  const { AWS_REGION, AWS_DEFAULT_REGION, AWS_ENDPOINT_URL } = world.env;
  const region = options.region ?? AWS_REGION ?? AWS_DEFAULT_REGION ?? (await world.awsRegion());
  if (region === undefined)
    throw new CliError(
      'No Region is set, and cdk deploy would take us-east-1. Set it: AWS_REGION=<region>, --region, or in your AWS profile (aws configure).',
      { code: 'no-region' },
    );
  const context = { ...(await contextOfApp(world)), ...settingsOf(options.context ?? []) };
  const config = configOf(context);
  return {
    region,
    config,
    qualifier: String(context['@aws-cdk/core:bootstrapQualifier'] ?? usualQualifier),
    tenants: options.tenants ?? (config.trial ? 1 : usualTenants),
    size: options.size ?? (config.trial ? trialTenant.size : 'small'),
    account: readAccount(
      { region, endpoint: AWS_ENDPOINT_URL, credentials: () => credentials(world) },
      world.now,
    ),
    world,
  };
}

const cdkJson = z.object({
  app: z.string().default(''),
  context: z.record(z.string(), z.unknown()).default({}),
});

/**
 * What `cdk deploy` reads: the cdk.json of this folder if it runs the package's app, and otherwise the checkout's. The
 * context of a user's own app holds no settings of ours.
 */
async function contextOfApp({ cwd, repoDir }: World): Promise<Record<string, unknown>> {
  const here = join(cwd, 'cdk.json');
  const own = existsSync(here) ? await readCdkJson(here) : undefined;
  const runsPackage = own !== undefined && /etcd-nanny[\\/]bin[\\/]app\.mjs/.test(own.app);
  return (runsPackage ? own : await readCdkJson(join(repoDir, 'cdk.json'))).context;
}

async function readCdkJson(file: string): Promise<z.infer<typeof cdkJson>> {
  try {
    return cdkJson.parse(JSON.parse(decodeText(await readFile(file))));
  } catch (cause) {
    throw new CliError(`${file} cannot be read: ${(cause as Error).message}`, { code: 'unreadable', cause });
  }
}

function configOf(context: Record<string, unknown>): PreView['config'] {
  try {
    return parseConfig(context);
  } catch (error) {
    if (error instanceof ConfigError) throw new UsageError(error.message);
    throw error;
  }
}

async function credentials(world: World) {
  try {
    return await world.awsCredentials();
  } catch (cause) {
    throw new CliError(
      'There are no AWS credentials. Log in (aws sso login, AWS_PROFILE, AWS_ACCESS_KEY_ID ...): nanny check --pre uses your own permissions.',
      { code: 'no-credentials', cause },
    );
  }
}
