import type { SizeClass } from '../../contracts/spec/spec.ts';
import { sizeClasses } from '../../contracts/spec/spec.ts';
import { type AwsService, awsServices } from '../../lib/aws-services.ts';
import { maxCells } from '../../lib/config.ts';
import { trialEgress, trialTenant } from '../../lib/trial.ts';
import type { CommonOptions } from '../context.ts';
import { examples } from '../context.ts';
import {
  type CostInput,
  type Egress,
  type Estimate,
  egresses,
  estimateCost,
  type Line,
} from '../cost/estimate.ts';
import { UsageError } from '../errors.ts';
import { plural, table } from '../format.ts';
import { gibibytes, mebibytes, wholeNumber } from '../values.ts';
import type { Define } from './index.ts';

/** One idle tenant with the defaults of `nanny create`. */
export const defaultCostInput: CostInput = {
  tenants: 1,
  members: 3,
  size: 'small',
  volume: 'ebs',
  storageGiB: 10,
  cells: 1,
  egress: 'endpoints',
  writesPerSecond: 0,
  valueBytes: 1_024,
  databaseMiB: 100,
};

interface CostOptions extends CommonOptions {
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
  readonly writes?: number;
  readonly valueBytes?: number;
  readonly database?: number;
  readonly copy?: boolean;
  readonly copyDays?: number;
}

/** Works offline, without a deployment. */
export function defineCost(define: Define): void {
  define<CostOptions>(
    'cost',
    (command) =>
      command
        .description('estimate the monthly AWS cost of a deployment')
        .option('--trial', 'use the defaults of the setting trial')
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
        .option('--writes <n>', 'writes per second per tenant (default: 0)', wholeNumber)
        .option('--value-bytes <n>', 'value size of each write (default: 1024)', wholeNumber)
        .option('--database <MiB>', 'size of each database (default: 100)', mebibytes)
        .option('--copy', 'include a copy of the backups in a second Region (the setting backupCopy)')
        .option('--copy-days <n>', 'retention of that copy (default: 35)', wholeNumber)
        .addHelpText(
          'after',
          examples(
            'cost --trial',
            'cost --tenants 50 --size small',
            'cost --tenants 10 --existing-vpc',
            'cost --tenants 3 --size micro --egress nat-instance',
            'cost --tenants 200 --members 5 --writes 100 --json',
          ),
        ),
    async (context, options) => {
      const estimate = estimateCost(inputOf(options));
      context.print(estimate, () => costLines(estimate));
    },
  );
}

/** @throws UsageError that names the option and what it takes */
export function inputOf(options: CostOptions): CostInput {
  const usual = options.trial ? trialTenant : defaultCostInput;
  const size = oneOf('--size', options.size ?? usual.size, Object.keys(sizeClasses)) as SizeClass;
  const volume = oneOf('--volume', options.volume ?? 'ebs', ['ebs', 'ephemeral']) as CostInput['volume'];
  const members = Number(oneOf('--members', String(options.members ?? usual.members), ['1', '3', '5']));
  const smallest = volume === 'ebs' ? 5 : 21;
  return {
    ...defaultCostInput,
    size,
    volume,
    members: members as CostInput['members'],
    tenants: between('--tenants', options.tenants ?? 1, 0, 100_000),
    storageGiB: between('--storage', options.storage ?? (volume === 'ebs' ? 10 : 21), smallest, 200),
    cells: between('--cells', options.cells ?? 1, 1, maxCells),
    ...networkOf(options),
    writesPerSecond: between('--writes', options.writes ?? 0, 0, 50_000),
    valueBytes: between('--value-bytes', options.valueBytes ?? 1_024, 1, 1_572_864),
    databaseMiB: between('--database', options.database ?? 100, 1, 8_192),
    ...((options.copy || options.copyDays !== undefined) && {
      copyDays: between('--copy-days', options.copyDays ?? 35, 1, 3_650),
    }),
  };
}

function networkOf({
  trial,
  egress,
  nat,
  existingVpc,
  vpcEndpoints,
}: CostOptions): Pick<CostInput, 'egress' | 'vpcEndpoints'> {
  if (!existingVpc && vpcEndpoints === undefined)
    return {
      egress: oneOf(
        '--egress',
        egress ?? (nat ? 'nat' : trial ? trialEgress : 'endpoints'),
        egresses,
      ) as Egress,
    };
  if (egress !== undefined || nat)
    throw new UsageError(
      `${nat ? '--nat' : '--egress'} does not apply to an existing VPC, whose own routes the cells use. To add endpoints, use --vpc-endpoints.`,
    );
  const services = new Set(vpcEndpoints?.toLowerCase().match(/[^\s,]+/g));
  return {
    egress: 'existing',
    vpcEndpoints: [...services].map(
      (service) => oneOf('--vpc-endpoints', service, awsServices) as AwsService,
    ),
  };
}

function oneOf(option: string, value: string, allowed: readonly string[]): string {
  if (!allowed.includes(value))
    throw new UsageError(
      `${option} takes ${allowed.slice(0, -1).join(', ')} or ${allowed.at(-1)}, not ${value}.`,
    );
  return value;
}

function between(option: string, value: number, least: number, most: number): number {
  if (value < least || value > most)
    throw new UsageError(`${option} takes a number from ${least} to ${most}, not ${value}.`);
  return value;
}

const usd = (value: number): string =>
  `$${value.toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits: 2 })}`;

function costLines({
  input,
  total,
  fixed,
  perTenant,
  controlPlanePerTenant,
  pricesAsOf,
  region,
}: Estimate): string[] {
  const { tenants, members, size } = input;
  const block = (title: string, lines: readonly Line[], sum: number): string[] => [
    title,
    ...table(
      ['  ', 'USD', ''],
      [...lines, { what: 'Total', usd: sum, of: '' }].map((line) => [
        `  ${line.what}`,
        usd(line.usd).padStart(10),
        line.of,
      ]),
    ).slice(1),
  ];
  return [
    `${plural(tenants, 'tenant')} of ${plural(members, 'member')}, ${size}: about ${usd(total)} a month`,
    '',
    ...block('Fixed cost', fixed.lines, fixed.usd),
    '',
    ...block('Per tenant', perTenant.lines, perTenant.usd),
    '',
    `Control plane cost per idle tenant: ${usd(controlPlanePerTenant)}.`,
    ...(input.egress === 'existing'
      ? ["Your VPC's own NAT gateways and endpoints, and the traffic through them, are not included."]
      : []),
    `List prices of ${region}, ${pricesAsOf}, without free tiers and discounts; other Regions cost up to twice as much.`,
    'Assumptions and measurements: docs/reference/cost.md.',
  ];
}
