import * as z from 'zod';
import { readFields } from '../contracts/api/values/fields.ts';
import { etcdPatchesSchema } from '../contracts/etcd/patches.ts';
import { dnsNamesSchema, plainDnsName } from '../contracts/spec/dns-names.ts';
import { labelsSchema } from '../contracts/spec/labels.ts';
import { etcdVersionSchema, tenantIdSchema } from '../contracts/spec/names.ts';
import { defaultBudgetPercent } from '../lambdas/model/api-limits.ts';
import { bucketNameSchema } from '../lambdas/model/record/rebuild.ts';
import { awsServices } from './aws-services.ts';
import { cidrBlockSchema, containsBlock, nextCidrBlock } from './cidr.ts';
import { type ExistingVpc, existingVpcOf, existingVpcProblems, isZoneId } from './existing-vpc.ts';
import { privateApiProblems } from './private-api-setting.ts';
import type { Settings } from './settings.ts';
import { overriddenLabels, teamsSettingSchema } from './teams-setting.ts';
import { trialDefaults } from './trial.ts';

export type { Settings };

/** Values from `-c key=value` are strings; those from cdk.json are typed. Both are taken. */
const flag = z.preprocess(
  (value) => (value === 'true' ? true : value === 'false' ? false : value),
  z.boolean(),
);
const number = (schema: z.ZodType<number>) =>
  z.preprocess(
    (value) => (typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value),
    schema,
  );
const list = <S extends z.ZodType>(item: S) =>
  z.preprocess(
    (value) =>
      typeof value === 'string'
        ? value
            .replace(/^\[|\]$/g, '')
            .split(',')
            .map((part) => part.trim().replace(/^"|"$/g, ''))
        : value,
    z.array(item),
  );

/** An object, or the same as JSON text from `-c`. */
const json = <S extends z.ZodType>(schema: S) =>
  z.preprocess((value, context) => {
    if (typeof value !== 'string') return value;
    try {
      return JSON.parse(value) as unknown;
    } catch {
      context.addIssue({ code: 'custom', message: 'must be JSON' });
      return z.NEVER;
    }
  }, schema);

/** API Gateway fetches the issuer's keys itself, by https. Loopback is for issuers of tests on the local cloud. */
const issuerSchema = z
  .url()
  .refine(
    (text) => /^https:\/\/|^http:\/\/(127\.0\.0\.1|localhost)(:|\/|$)/.test(text),
    'must be an https URL, exactly as the tokens have it in `iss`',
  );

const jwtSchema = z.strictObject({
  issuer: issuerSchema,
  audience: z.preprocess(
    (value) => (typeof value === 'string' ? [value] : value),
    z.array(z.string().min(1)).min(1),
  ),
  tenantsClaim: z.string().min(1).default('tenants'),
  adminScope: z.string().regex(/^\S+$/, 'must be one scope').default('etcd-nanny/admin'),
  livesScope: z.string().regex(/^\S+$/, 'must be one scope').default('etcd-nanny/lives'),
  roleScopePrefix: z.string().regex(/^\S+$/, 'must be the beginning of a scope').default('etcd-nanny/'),
  usersClaim: z.string().min(1).default('etcd_users'),
});

/** They are in each function's environment, which Lambda limits to 4 KB. */
const tagsSchema = z
  .preprocess(
    (value) =>
      typeof value === 'string' && !value.trim().startsWith('{')
        ? Object.fromEntries(
            value.split(',').map((pair) => pair.split(/=(.*)/s, 2).map((part) => part.trim())),
          )
        : value,
    json(labelsSchema),
  )
  .refine((tags) => !Object.values(tags).includes(''), 'must not have an empty value')
  .refine(
    (tags) => Object.keys(tags).length <= 15 && Buffer.byteLength(JSON.stringify(tags)) <= 500,
    'must be at most 15 tags, with 500 bytes as JSON',
  )
  .optional();

const accountSchema = z.string().regex(/^\d{12}$/, 'must be an AWS account id: 12 digits, in quotes');

const backupCopySchema = z
  .strictObject({
    region: z.string().regex(/^[a-z]{2,4}(-[a-z]+)+-\d+$/, 'must be a Region, such as us-west-2'),
    account: accountSchema.optional(),
    sourceAccount: accountSchema.optional(),
    retentionDays: number(z.int().min(1).max(3_650)).default(35),
    objectLockDays: number(z.int().min(1).max(3_650)).optional(),
  })
  .refine(({ account, sourceAccount }) => (account === undefined) === (sourceAccount === undefined), {
    message: 'account and sourceAccount go together: the account of the copy, and that of this deployment',
  });

/** They are in the environment of the cell's `register` function, which Lambda limits to 4 KB. */
const endpointNamesSchema = z
  .record(z.string(), z.string().trim().pipe(tenantIdSchema))
  .transform((names) =>
    Object.fromEntries(Object.entries(names).map(([name, tenant]) => [plainDnsName(name), tenant])),
  )
  .superRefine((names, context) => {
    for (const name of Object.keys(names))
      for (const { message } of dnsNamesSchema.element.safeParse(name).error?.issues ?? [])
        context.addIssue({ code: 'custom', path: [name], message });
  })
  .refine((names) => JSON.stringify(names).length <= 1_000, 'must be at most 1,000 bytes as JSON');

const cellEndpointFields = z.strictObject({
  allowedAccounts: list(z.string('must be an AWS account id in quotes').trim().pipe(accountSchema))
    .transform((accounts) => [...new Set(accounts)])
    .default([]),
  // Half of what a proxy accepts in all (lib/cell-endpoint/haproxy.cfg).
  connectionsPerTenant: number(z.int().min(1).max(4_000)).default(1_000),
  dnsNames: endpointNamesSchema.default({}),
  // A proxy has one thread.
  size: z.enum(['micro', 'small', 'medium']).optional(),
  imageUri: z.string().trim().min(1, 'must be an image reference').optional(),
});

/** How many connections of one tenant, with full buffers, leave memory for the others (lib/cell-endpoint/haproxy.cfg). */
const proxyConnections = { micro: 1_000, small: 2_000, medium: 4_000 } as const;

const cellEndpointSchema = cellEndpointFields.transform((fields, context) => {
  const fitting = (['micro', 'small', 'medium'] as const).filter(
    (size) => fields.connectionsPerTenant <= proxyConnections[size],
  );
  const size = fields.size ?? fitting[0]!;
  if (!fitting.includes(size)) {
    const message = `must be at least ${fitting[0]}, because a ${size} proxy has memory for a connectionsPerTenant of ${proxyConnections[size]}`;
    context.addIssue({ code: 'custom', path: ['size'], message });
  }
  return { ...fields, size };
});

/** `true` stands for an object with all defaults, and `false` for none. */
const switchable = <S extends z.ZodType>(schema: S) =>
  z.preprocess((value) => {
    const isOn = flag.safeParse(value).data;
    if (isOn === undefined) return value;
    return isOn ? {} : undefined;
  }, json(schema).optional());

/** The ID of an EC2 resource has 8 or 17 hexadecimal digits (Amazon EC2 User Guide, "Resource IDs"). */
const resourceId = (prefix: string) =>
  z
    .string()
    .trim()
    .regex(
      new RegExp(`^${prefix}-([0-9a-f]{8}|[0-9a-f]{17})$`),
      `must be an ID such as ${prefix}-0123456789abcdef0`,
    );
const distinct = <T>(items: T[]): T[] => [...new Set(items)];

const accountsSchema = list(accountSchema).transform(distinct);

/** A list stands for `vpcEndpointIds`. `true` is refused with the form of an endpoint's ID. */
const privateApiSchema = z.preprocess(
  (value) => {
    if (flag.safeParse(value).data === false) return undefined;
    if (value === true) return { vpcEndpointIds: 'true' };
    const isList = typeof value === 'string' ? !value.trim().startsWith('{') : Array.isArray(value);
    return isList ? { vpcEndpointIds: value } : value;
  },
  json(
    z.strictObject({
      vpcEndpointIds: list(resourceId('vpce'))
        .transform(distinct)
        .refine((ids) => ids.length > 0, 'must have at least one VPC endpoint'),
      adminAccounts: accountsSchema.default([]),
      teamAccounts: z.record(z.string(), accountsSchema).default({}),
      // API Gateway developer guide, "Quotas for configuring and running a REST API".
      policyQuota: number(z.int().min(8_192)).default(8_192),
    }),
  ).optional(),
);

/** IAM policies match cell IDs of up to two digits. An account's quotas end long before (docs/development/fleet.md). */
export const maxCells = 99;

/** The blocks of later cells stay in the range of the first (RFC 1918 and RFC 6598), so that they hide no public address. */
const privateRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'];

/** Retention periods that CloudWatch Logs accepts. */
const retentionDays = [
  1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 3653,
] as const;

/** Each setting is described in settings.ts. */
const contextSchema = z.strictObject({
  deploymentName: z
    .string()
    .regex(/^[a-z][a-z0-9-]{1,30}$/, 'must be 2 to 31 characters: a lower-case letter, then [a-z0-9-]')
    .default('etcd-nanny'),
  trial: flag.default(false),
  ephemeral: flag.default(false),
  destroyWithTenants: flag.default(false),
  cells: number(z.int().min(1).max(maxCells)).default(1),
  closedCells: list(z.string().trim().toLowerCase())
    .transform((ids) => distinct(ids.filter(Boolean)))
    .default([]),
  vpcId: resourceId('vpc').optional(),
  subnetIds: list(resourceId('subnet'))
    .refine(
      (subnets) => subnets.length === 3 && new Set(subnets).size === 3,
      'must be three different subnets, one in each of three zones',
    )
    .optional(),
  zones: list(z.string().regex(/^[a-z0-9-]+$/, 'must be an Availability Zone name or id'))
    .refine(
      (zones) => zones.length === 3 && new Set(zones).size === 3,
      'must be three different zones, e.g. us-east-1a,us-east-1b,us-east-1c',
    )
    .refine(
      (zones) => zones.every(isZoneId) || !zones.some(isZoneId),
      'must be names only or ids only: a name and an id may be the same zone',
    )
    .optional(),
  vpcCidr: cidrBlockSchema(16, 20).optional(),
  clientCidrs: list(cidrBlockSchema(8, 32)).default([]),
  clientSecurityGroupIds: list(resourceId('sg')).transform(distinct).default([]),
  cellEndpoint: switchable(cellEndpointSchema).optional(),
  egress: z.enum(['endpoints', 'nat', 'single-nat', 'nat-instance']).optional(),
  // Accounts on the Free plan can launch t4g.micro but not t4g.nano (EC2 user guide, "Track your Free Tier usage").
  // A t4g.nano can also run out of memory during its setup, despite swap (jamesmoriarty/cfn-cheapest-nat#14).
  natInstanceType: z.enum(['t4g.nano', 't4g.micro']).default('t4g.micro'),
  vpcEndpoints: list(z.enum(awsServices)).transform(distinct).optional(),
  routeTableIds: list(resourceId('rtb')).transform(distinct).optional(),
  jwt: json(jwtSchema).optional(),
  apiAllowedCidrs: list(cidrBlockSchema(8, 32))
    .refine((blocks) => blocks.length <= 50, 'must be at most 50 blocks')
    .default([]),
  privateApi: privateApiSchema.optional(),
  nodeImageUri: z
    .string()
    .min(1, 'must be an image reference such as 123.dkr.ecr.eu-west-1.amazonaws.com/nanny:1')
    .optional(),
  imageCompression: z.enum(['zstd', 'gzip']).default('zstd'),
  etcdVersions: list(etcdVersionSchema).optional(),
  etcdPatches: etcdPatchesSchema.optional(),
  defaultEtcdVersion: etcdVersionSchema.optional(),
  maxTenants: number(z.int().min(1).max(100_000)).default(100),
  // A cell has one Cloud Map namespace: 300 tenants of five members use 1,500 of its 2,000 instances.
  maxTenantsPerCell: number(z.int().min(1).max(2_000)).default(300),
  teams: json(teamsSettingSchema).default([]),
  apiBudgetPercent: number(z.int().min(10).max(1_000)).default(defaultBudgetPercent),
  reserveConcurrency: flag.default(false),
  backupObjectLockDays: number(z.int().min(1).max(3_650)).optional(),
  backupCopy: z
    .preprocess(
      (value) =>
        typeof value === 'string' && !value.trim().startsWith('{') ? { region: value.trim() } : value,
      json(backupCopySchema),
    )
    .optional(),
  restoreSources: list(bucketNameSchema)
    .refine((buckets) => buckets.length <= 3, 'must be at most three buckets')
    .default([]),
  tags: tagsSchema,
  namespaceTags: tagsSchema,
  alarmEmail: z.email('must be a mail address').optional(),
  runbookUrl: z
    .string()
    .min(1, 'must be an address such as https://wiki.example.com/runbooks')
    .default('docs/runbooks'),
  pageAfterMinutes: number(z.int().min(1).max(120)).default(15),
  logRetentionDays: number(z.literal([...retentionDays])).default(30),
} satisfies Record<keyof Settings, z.ZodType>);

export type JwtConfig = z.infer<typeof jwtSchema>;
export type BackupCopyConfig = z.infer<typeof backupCopySchema>;
export type CellEndpointConfig = z.infer<typeof cellEndpointSchema>;
type Context = z.infer<typeof contextSchema>;

export interface CellConfig {
  /** `c1`, `c2`, ... Part of stack names and records: never renumber. */
  readonly id: string;
  /** The block of the VPC that the cell creates. Unused in an existing VPC. */
  readonly vpcCidr: string;
}

type NetworkKey = 'vpcCidr' | 'egress' | 'vpcId' | 'subnetIds' | 'vpcEndpoints' | 'routeTableIds';

export interface Config extends Omit<Context, 'cells' | NetworkKey> {
  readonly cells: readonly CellConfig[];
  /** `existing`: the routes and endpoints of `existingVpc`. */
  readonly egress: NonNullable<Context['egress']> | 'existing';
  /** Absent if each cell creates its own VPC. */
  readonly existingVpc?: ExistingVpc;
}

/** A setting in cdk context is wrong. The message lists every problem, one a line. */
export class ConfigError extends Error {
  constructor(problems: readonly string[]) {
    super(
      `The settings in cdk context (cdk.json or -c key=value) are not valid:\n${problems.map((p) => `  - ${p}`).join('\n')}\n` +
        `Known keys: ${Object.keys(contextSchema.shape).join(', ')}.`,
    );
    this.name = 'ConfigError';
  }
}

/** Keys that the CDK CLI keeps in context for itself, also from a user's own ~/.cdk.json. */
const keysOfCli = ['cli-telemetry', 'acknowledged-issue-numbers', 'tree'];

/** Keys with `:` or `@` belong to the CDK itself: feature flags, options and lookup caches. */
const isOurs = (key: string) => !/[:@]/.test(key) && !keysOfCli.includes(key);

/** @throws ConfigError */
export function parseConfig(context: Readonly<Record<string, unknown>>): Config {
  const own = Object.fromEntries(
    Object.entries(context).filter(([key, value]) => isOurs(key) && value !== undefined),
  );
  const isTrial = flag.safeParse(own.trial).data === true;
  const typed = readFields({ ...(isTrial && trialDefaults(own)), ...own });
  const parsed = contextSchema.safeParse(typed.value);
  const problems = [
    ...typed.problems.map(({ field, message }) => `${field}: ${message}`),
    ...(parsed.error?.issues ?? []).flatMap(describeIssue),
  ];
  if (problems.length > 0 || !parsed.success) throw new ConfigError(problems);
  const conflicts = [
    ...existingVpcProblems(parsed.data),
    ...overriddenLabels(parsed.data),
    ...privateApiProblems(parsed.data),
  ];
  if (conflicts.length > 0) throw new ConfigError(conflicts);
  const { cells, vpcCidr = '10.42.0.0/16', egress = 'endpoints', ...others } = parsed.data;
  const { vpcId, subnetIds, vpcEndpoints, routeTableIds, ...rest } = others;
  const existingVpc = existingVpcOf({ vpcId, subnetIds, zones: rest.zones, vpcEndpoints, routeTableIds });
  const blocks = Array.from({ length: cells }, (_, index) => nextCidrBlock(vpcCidr, index));
  const range = privateRanges.find((each) => containsBlock(each, vpcCidr)) ?? '0.0.0.0/0';
  const beyond = blocks.findIndex((block) => block === undefined || !containsBlock(range, block));
  if (beyond >= 0)
    throw new ConfigError([
      `vpcCidr: there is no block for cell ${beyond + 1} after ${vpcCidr} within ${range}; start lower or use a smaller block`,
    ]);
  const ids = blocks.map((_, index) => `c${index + 1}`);
  const unknown = rest.closedCells.filter((id) => !ids.includes(id));
  if (unknown.length > 0)
    throw new ConfigError([
      `closedCells: there is no cell ${unknown.join(', ')}; the last cell is ${ids.at(-1)}`,
    ]);
  return {
    ...rest,
    ...(existingVpc ? { existingVpc, egress: 'existing' } : { egress }),
    cells: blocks.map((block, index) => ({ id: `c${index + 1}`, vpcCidr: block as string })),
  };
}

function describeIssue(issue: z.core.$ZodIssue): string[] {
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => `${[...issue.path, key].join('.')}: unknown key`);
  return [`${issue.path.join('.')}: ${issue.message}`];
}
