import { type SizeClass, sizeClasses } from '../../../contracts/spec/spec.ts';
import { reservedConcurrency } from '../../../lib/concurrency.ts';
import type { Config } from '../../../lib/config.ts';
import { plural } from '../../output/format.ts';
import { type Outcome, ok, problem, warning } from '../finding.ts';

/**
 * Quotas by their codes in Service Quotas. The names are those of "Amazon ECS endpoints and quotas", "Lambda endpoints and quotas", "Amazon VPC
 * endpoints and quotas" and "Amazon EC2 endpoints and quotas" in the AWS General Reference, which link each to its code;
 * `aws service-quotas list-service-quotas --service-code <service>` lists them.
 */
export const quotas = {
  /** "Fargate On-Demand vCPU resource count" */
  fargate: { service: 'fargate', code: 'L-3032A538' },
  /** "Concurrent executions" */
  lambda: { service: 'lambda', code: 'L-B99A9384' },
  /** "VPCs per Region" */
  vpcs: { service: 'vpc', code: 'L-F678F1CE' },
  /** "Gateway VPC endpoints per Region" */
  gatewayEndpoints: { service: 'vpc', code: 'L-1B52E74A' },
  /** "EC2-VPC Elastic IPs" */
  elasticIps: { service: 'ec2', code: 'L-0263D0A3' },
  /** "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances", in vCPU */
  instances: { service: 'ec2', code: 'L-1216C47A' },
  /** "Storage for General Purpose SSD (gp3) volumes", in TiB */
  gp3: { service: 'ebs', code: 'L-7A658B76' },
  /** "Network interfaces per Region". Despite its name, it is enforced per zone (VPC user guide, "Amazon VPC quotas"). */
  networkInterfaces: { service: 'vpc', code: 'L-DF5E4CA3' },
  /** "Instances per namespace" ("AWS Cloud Map endpoints and quotas") */
  cloudMapInstances: { service: 'AWSCloudMap', code: 'L-D95E8A57' },
} as const;

type Quota = (typeof quotas)[keyof typeof quotas];

export const raise = ({ service, code }: Quota, to: number, region: string): string =>
  `Request an increase, which takes hours to days: aws service-quotas request-service-quota-increase --service-code ${service} --quota-code ${code} --desired-value ${Math.ceil(to)} --region ${region}`;

const members = 3;

export interface FargateInput {
  readonly region: string;
  readonly quota: number;
  readonly inUse: number;
  /** The vCPU that the cells' endpoints need. */
  readonly ofProxies: number;
  /** How many tenants are planned, and of which size. */
  readonly tenants: number;
  readonly size: SizeClass;
}

/** Counts three members for each tenant, and one more member for a replacement in progress. */
export function judgeFargate({ region, quota, inUse, ofProxies, tenants, size }: FargateInput): Outcome {
  const vcpuOfMember = sizeClasses[size].cpu / 1024;
  const fit = Math.max(0, Math.floor((quota - inUse - ofProxies - vcpuOfMember) / (members * vcpuOfMember)));
  const taken = `${inUse > 0 ? `, ${inUse} in use` : ''}${ofProxies > 0 ? `, ${ofProxies} for proxies` : ''}`;
  const says = `${quota} vCPU${taken}: enough for ${plural(fit, `${inUse > 0 ? 'more ' : ''}${size} tenant`)}`;
  if (fit >= tenants) return ok(says);
  const wanted = Math.ceil(inUse + ofProxies + tenants * members * vcpuOfMember + vcpuOfMember);
  const remedy = raise(quotas.fargate, wanted, region);
  return fit === 0 ? problem(says, remedy) : warning(`${says}, not for ${tenants}`, remedy);
}

/** Concurrent Lambda executions for each cell, and as many for the API: docs/getting-started/deploy.md. */
const executions = 50;
/** Lambda keeps this many unreserved (developer guide, "Configuring reserved concurrency for a function"). */
const unreserved = 100;

/** Too few executions are only a warning: everything still gets done, but reconciles are queued. */
export function judgeLambda(available: number, cells: number, region: string, reserves = false): Outcome {
  const wanted = executions * (cells + 1);
  const says = `${plural(available, 'execution')} at once`;
  const toReserve = cells * (reservedConcurrency.join + reservedConcurrency.remediate) + unreserved;
  if (reserves && available < toReserve) {
    return warning(
      `${says}: the first deploy with reserveConcurrency fails below ${toReserve}`,
      raise(quotas.lambda, Math.max(1_000, toReserve), region),
    );
  }
  if (available >= wanted) return ok(says);
  return warning(
    `${says}: repairs and operations wait for each other below ${wanted}`,
    // AWS raises this quota to its usual 1,000 or more, not to less.
    raise(quotas.lambda, Math.max(1_000, wanted), region),
  );
}

/** A quota for a number of resources, and how many of them the deployment needs. */
export interface CountInput {
  readonly what: string;
  readonly quota: Quota;
  readonly most: number;
  readonly used: number;
  readonly needed: number;
  readonly region: string;
  /** What the quota counts if not the resources themselves, such as vCPU. */
  readonly unit?: string;
  /** How many of `unit` make one unit of the quota, such as 1024 GiB for a quota in TiB. @default 1 */
  readonly perQuotaUnit?: number;
}

export function judgeCount(input: CountInput): Outcome {
  const { what, quota, most, used, needed, region, unit = '', perQuotaUnit = 1 } = input;
  const says = `${used} of ${most} ${unit}in use, ${needed === 0 ? 'none more' : `${needed} more`} needed`;
  if (used + needed <= most) return ok(says);
  return problem(
    says,
    `${raise(quota, (used + needed) / perQuotaUnit, region)} Or release ${what} that you do not need.`,
  );
}

/** vCPU of each cell's NAT instance, a t4g.nano or t4g.micro: lib/constructs/nat-instance.ts. */
export const instanceVcpusOf = (egress: Config['egress']): number => (egress === 'nat-instance' ? 2 : 0);

/** Elastic IPs of each cell: lib/constructs/nat-egress.ts. */
export const elasticIpsOf = (egress: Config['egress']): number =>
  egress === 'nat' ? 3 : egress === 'single-nat' ? 1 : 0;
