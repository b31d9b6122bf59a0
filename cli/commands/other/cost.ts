import { idleWorkload } from '../../../contracts/api/cost/tenant.ts';
import { type SizeClass, sizeClasses } from '../../../contracts/spec/spec.ts';
import { type AwsService, awsServices } from '../../../lib/aws-services.ts';
import { maxCells } from '../../../lib/config.ts';
import { trialEgress, trialTenant } from '../../../lib/trial.ts';
import { type Basis, basisOfDeployment, basisOfFolder, defaultBasis } from '../../cost/basis.ts';
import {
  type CostInput,
  defaultCopyDays,
  type Egress,
  egresses,
  estimateCost,
  estimateExisting,
} from '../../cost/estimate.ts';
import { type CostDocument, costLines } from '../../cost/show.ts';
import { gibibytes, mebibytes, wholeNumber } from '../../options/values.ts';
import { plural } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import { invalidFields, UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { dashed } from '../../usage/typed.ts';

/** One idle tenant with the defaults of `nanny create`. */
export const defaultCostInput: CostInput = {
  tenants: 1,
  members: 3,
  size: 'small',
  volume: 'ebs',
  storageGiB: 10,
  cells: 1,
  egress: 'endpoints',
  ...idleWorkload,
};

interface CostOptions extends CommonOptions {
  readonly defaults?: boolean;
  readonly trial?: boolean;
  readonly tenants?: number;
  readonly members?: number;
  readonly size?: string;
  readonly volume?: string;
  readonly storage?: number;
  readonly cells?: number;
  readonly egress?: string;
  readonly nat?: boolean;
  readonly existingVpc?: boolean;
  readonly vpcEndpoints?: string;
  readonly cellEndpoint?: boolean;
  readonly writes?: number;
  readonly valueBytes?: number;
  readonly database?: number;
  readonly copy?: boolean;
  readonly copyDays?: number;
  readonly lockDays?: number;
}

export function defineCost(define: Define): void {
  define<CostOptions>(
    'cost',
    (command) =>
      command
        .description('estimate the monthly AWS cost of a deployment')
        .option('--defaults', 'ignore the deployment and cdk.json')
        .option('--trial', 'the same, with the defaults of the setting trial')
        .option('--tenants <n>', 'number of tenants (default: 1)', wholeNumber)
        .option('--members <n>', 'members per tenant: 1, 3 or 5 (default: 3)', wholeNumber)
        .option('--size <class>', `${Object.keys(sizeClasses).join(', ')} (default: small)`)
        .option('--volume <kind>', 'ebs or ephemeral (default: ebs)')
        .option('--storage <GiB>', 'disk size per member (default: 10; ephemeral 21)', gibibytes)
        .option('--cells <n>', `number of cells, at most ${maxCells} (default: 1)`, wholeNumber)
        .option('--egress <way>', `how cells reach AWS: ${egresses.join(', ')} (default: endpoints)`)
        .option('--nat', 'the same as --egress nat')
        .option('--existing-vpc', 'the cells run in your VPC and use its routes (the setting vpcId)')
        .option('--vpc-endpoints <services>', 'endpoints to add to that VPC, such as ecs,sqs (default: none)')
        .option('--cell-endpoint', 'include an endpoint for each cell (the setting cellEndpoint)')
        .option('--writes <n>', 'writes per second per tenant (default: 0)', wholeNumber)
        .option('--value-bytes <n>', 'value size of each write (default: 1024)', wholeNumber)
        .option('--database <MiB>', 'size of each database (default: 100)', mebibytes)
        .option('--copy', 'include a copy of the backups in a second Region (the setting backupCopy)')
        .option('--copy-days <n>', 'retention of that copy (default: 35)', wholeNumber)
        .option(
          '--lock-days <n>',
          'Object Lock on every backup (the setting backupObjectLockDays); 0 for none',
          wholeNumber,
        )
        .addHelpText(
          'after',
          examples(
            'cost',
            'cost --trial',
            'cost --tenants 50 --size small',
            'cost --tenants 10 --existing-vpc',
            'cost --tenants 3 --size micro --egress nat-instance',
            'cost --tenants 200 --members 5 --writes 100 --json',
          ),
        )
        .addHelpText(
          'after',
          notes(
            "Prices the deployment of --url, --state, NANNY_URL or the current context, with its tenants. Without one, it prices the settings of this folder's cdk.json, or else the defaults. Options override what was read.",
            '--tenants, --members, --size, --volume, --storage and --database describe tenants to price instead of the existing ones.',
            'Reading the settings of a deployment needs cloudformation:DescribeStacks and cloudformation:GetTemplate. If something cannot be read, a warning says so and the exit code is still 0.',
            'With --json, "basis" names the sources and "tenants" lists the existing tenants. "perTenant" is then their average, and "input" describes the most expensive one.',
          ),
        ),
    async (context, options) => {
      const document = documentOf(await basisFor(context, options), options);
      context.print(document, () => costLines(document));
    },
  );
}

async function basisFor(context: CommandContext, options: CostOptions): Promise<Basis> {
  if (options.defaults || options.trial) return defaultBasis;
  const deployment = options.url ?? options.state ?? context.world.env.NANNY_URL;
  return deployment ? basisOfDeployment(context, !describesTenants(options)) : basisOfFolder(context.world);
}

const tenantOptions = ['tenants', 'members', 'size', 'volume', 'storage', 'database'] as const;
const otherOptions = [
  'trial',
  'cells',
  'egress',
  'nat',
  'existingVpc',
  'vpcEndpoints',
  'cellEndpoint',
  'writes',
  'valueBytes',
  'copy',
  'copyDays',
  'lockDays',
] as const;

/** Whether the options describe tenants to price instead of the existing ones. */
const describesTenants = (options: CostOptions): boolean =>
  tenantOptions.some((name) => options[name] !== undefined);

function documentOf(
  { source, settings, files, deployment, warnings }: Basis,
  options: CostOptions,
): CostDocument {
  const isGiven = (name: keyof CostOptions): boolean => options[name] !== undefined;
  const input = inputOf(options, settings);
  const existing = describesTenants(options) ? undefined : deployment?.tenants;
  const unmeasured = existing?.filter((tenant) => tenant.input.databaseMiB === undefined).length;
  const assumptions = [
    !isGiven('writes') && 'no writes (--writes)',
    !existing && 'no kept snapshots',
    unmeasured &&
      `a database of ${input.databaseMiB} MiB for ${plural(unmeasured, 'tenant')} without a measurement`,
    // Only the stack at the second site knows the retention.
    source === 'deployment' &&
      input.copyDays &&
      !isGiven('copyDays') &&
      `the copy retains ${input.copyDays} days (--copy-days)`,
  ].filter((text) => typeof text === 'string');
  return {
    ...(existing ? estimateExisting(input, existing) : estimateCost(input)),
    basis: {
      settings: source,
      tenants: existing ? 'deployment' : 'assumed',
      url: deployment?.url ?? null,
      files,
      options: [...tenantOptions, ...otherOptions].filter(isGiven).map((name) => `--${dashed(name)}`),
      assumptions,
      warnings,
    },
  };
}

/** @throws CliError */
export function inputOf(options: CostOptions, settings: Partial<CostInput> = {}): CostInput {
  const usual: CostInput = {
    ...defaultCostInput,
    ...(options.cellEndpoint && { endpointSize: 'micro' }),
    ...settings,
    ...(options.trial && { ...trialTenant, egress: trialEgress }),
  };
  const { vpcEndpoints: _, ...withoutEndpoints } = usual;
  const size = oneOf('size', options.size ?? usual.size, Object.keys(sizeClasses)) as SizeClass;
  const volume = oneOf('volume', options.volume ?? 'ebs', ['ebs', 'ephemeral']) as CostInput['volume'];
  const members = Number(oneOf('members', String(options.members ?? usual.members), ['1', '3', '5']));
  const smallest = volume === 'ebs' ? 5 : 21;
  return {
    ...withoutEndpoints,
    size,
    volume,
    members,
    tenants: between('tenants', options.tenants ?? 1, 0, 100_000),
    storageGiB: between('storageGiB', options.storage ?? (volume === 'ebs' ? 10 : 21), smallest, 200),
    cells: between('cells', options.cells ?? usual.cells, 1, maxCells),
    ...networkOf(options, usual),
    writesPerSecond: between('writes', options.writes ?? 0, 0, 50_000),
    valueBytes: between('valueBytes', options.valueBytes ?? 1_024, 1, 1_572_864),
    databaseMiB: between('databaseMiB', options.database ?? 100, 1, 8_192),
    ...protectionOf(options, usual),
  };
}

const protectionOf = (options: CostOptions, usual: CostInput): Pick<CostInput, 'lockDays' | 'copyDays'> => ({
  ...(options.lockDays !== undefined && { lockDays: between('lockDays', options.lockDays, 0, 3_650) }),
  ...((options.copy || options.copyDays !== undefined) && {
    copyDays: between('copyDays', options.copyDays ?? usual.copyDays ?? defaultCopyDays, 1, 3_650),
  }),
});

function networkOf(
  { egress, nat, existingVpc, vpcEndpoints }: CostOptions,
  usual: CostInput,
): Pick<CostInput, 'egress' | 'vpcEndpoints'> {
  const staysInVpc = usual.egress === 'existing' && egress === undefined && !nat;
  if (!existingVpc && !staysInVpc && vpcEndpoints === undefined)
    return {
      egress: oneOf('egress', egress ?? (nat ? 'nat' : usual.egress), egresses) as Egress,
    };
  if (egress !== undefined || nat)
    throw new UsageError(
      `${nat ? '--nat' : '--egress'} does not apply to an existing VPC, whose own routes the cells use. To add endpoints, use --vpc-endpoints.`,
    );
  const services = new Set(
    vpcEndpoints === undefined ? usual.vpcEndpoints : vpcEndpoints.toLowerCase().match(/[^\s,]+/g),
  );
  return {
    egress: 'existing',
    vpcEndpoints: [...services].map((service) => oneOf('vpcEndpoints', service, awsServices) as AwsService),
  };
}

function oneOf(field: string, value: string, allowed: readonly string[]): string {
  if (allowed.includes(value)) return value;
  throw invalidFields([
    { field, message: `must be ${allowed.slice(0, -1).join(', ')} or ${allowed.at(-1)}` },
  ]);
}

function between(field: string, value: number, least: number, most: number): number {
  if (value >= least && value <= most) return value;
  throw invalidFields([{ field, message: `must be from ${least} to ${most}` }]);
}
