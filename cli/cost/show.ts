import { plural, table } from '../output/format.ts';
import type { Basis } from './basis.ts';
import type { Estimate, Line } from './estimate.ts';

/** The output of `nanny cost`. */
export interface CostDocument extends Estimate {
  readonly basis: {
    readonly settings: Basis['source'];
    readonly tenants: 'deployment' | 'assumed';
    readonly url: string | null;
    readonly files: readonly string[];
    /** The options that take precedence over these sources. */
    readonly options: readonly string[];
    readonly assumptions: readonly string[];
    readonly warnings: readonly string[];
  };
}

const usd = (value: number): string =>
  `$${value.toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits: 2 })}`;

const block = (title: string, lines: readonly Line[], sum: number): string[] => [
  '',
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

export function costLines(document: CostDocument): string[] {
  const { input, total, fixed, perTenant, tenants, basis, controlPlanePerTenant, pricesAsOf, region } =
    document;
  const shape = tenants ? '' : ` of ${plural(input.members, 'member')}, ${input.size}`;
  const title = !tenants ? 'Per tenant' : tenants.length > 0 ? 'Per tenant, on average' : 'Per new tenant';
  return [
    `${plural(input.tenants, 'tenant')}${shape}: about ${usd(total)} a month`,
    ...basisLines(basis),
    ...block('Fixed cost', fixed.lines, fixed.usd),
    ...(tenants?.length ? block('Tenants', tenants.map(tenantLine), total - fixed.usd) : []),
    ...block(title, perTenant.lines, perTenant.usd),
    '',
    `Control plane cost per idle tenant: ${usd(controlPlanePerTenant)}.`,
    ...(input.egress === 'existing'
      ? ["Your VPC's own NAT gateways and endpoints, and the traffic through them, are not included."]
      : []),
    `List prices of ${region}, ${pricesAsOf}, without free tiers and discounts; other Regions cost up to twice as much.`,
    'Assumptions and measurements: docs/reference/cost.md.',
  ];
}

function basisLines(basis: CostDocument['basis']): string[] {
  const { settings, tenants, url, files, options, assumptions, warnings } = basis;
  const deployment = `from the deployment at ${url}`;
  const sources = { deployment, 'cdk.json': `from ${files.join(', ')}`, defaults: 'the defaults' };
  return [
    ...warnings.map((warning) => `Warning: ${warning}`),
    `Settings: ${sources[settings]}`,
    `Tenants: ${tenants === 'deployment' ? deployment : 'assumed, not read from a deployment'}`,
    ...(options.length > 0 ? [`Overridden by: ${options.join(', ')}`] : []),
    ...(assumptions.length > 0 ? [`Assumed: ${assumptions.join('; ')}`] : []),
  ];
}

function tenantLine({ tenantId, phase, input, usd }: NonNullable<Estimate['tenants']>[number]): Line {
  const { members, size, storageGiB, volume, databaseMiB } = input;
  const running = members === 0 ? phase : `${members} x ${size}, ${storageGiB} GiB ${volume}`;
  return { what: tenantId, usd, of: `${running}, database of ${databaseMiB} MiB` };
}
