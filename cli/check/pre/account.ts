import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import {
  DescribeAddressesCommand,
  DescribeAvailabilityZonesCommand,
  DescribeInstanceTypeOfferingsCommand,
  DescribeVpcEndpointServicesCommand,
  EC2Client,
  paginateDescribeNetworkInterfaces,
  paginateDescribeVolumes,
  paginateDescribeVpcEndpoints,
  paginateDescribeVpcs,
} from '@aws-sdk/client-ec2';
import { BatchGetImageCommand, ECRClient } from '@aws-sdk/client-ecr';
import { ECSClient, ListAccountSettingsCommand } from '@aws-sdk/client-ecs';
import { GetAccountSettingsCommand, LambdaClient } from '@aws-sdk/client-lambda';
import {
  GetAWSDefaultServiceQuotaCommand,
  GetServiceQuotaCommand,
  ServiceQuotasClient,
} from '@aws-sdk/client-service-quotas';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { type AwsAccess, clientOf } from '../../system/aws-access.ts';
import { answered, ask } from '../aws/ask.ts';
import { readMetricData } from '../aws/metric-data.ts';
import { readStacks, type StackView } from '../aws/stacks.ts';
import { readVpc, type VpcReader } from './read-vpc.ts';
import type { Zone } from './zones.ts';

/** Reads the state of an AWS account in one Region. */
export interface Account {
  identity(): Promise<{ readonly account: string; readonly arn: string }>;
  /** Each zone says whether it has what members and functions need. */
  zones(endpointServices: readonly string[]): Promise<Zone[]>;
  quota(quota: { readonly service: string; readonly code: string }): Promise<number>;
  /** Undefined when CloudWatch has no data, as where nothing has run yet. */
  vcpusInUse(service: 'Fargate' | 'EC2'): Promise<number | undefined>;
  /** Concurrent executions of Lambda that no function has reserved. */
  lambdaConcurrency(): Promise<number>;
  /** How long Fargate waits after a retirement notice; undefined if ECS does not say. */
  retirementDays(): Promise<number | undefined>;
  vpcs(): Promise<number>;
  gatewayEndpoints(): Promise<number>;
  existingVpc(vpcId: string): VpcReader;
  elasticIps(): Promise<number>;
  /** The total size of all gp3 volumes. */
  gp3GiB(): Promise<number>;
  interfacesInFullestZone(): Promise<number>;
  stacks(): Promise<StackView[]>;
  /** `missing`, or the platforms that the image is built for, as far as its manifest names them. */
  image(image: EcrImage): Promise<'missing' | readonly string[]>;
}

export interface EcrImage {
  readonly account: string;
  readonly region: string;
  readonly repository: string;
  readonly reference: { readonly imageTag: string } | { readonly imageDigest: string };
}

/**
 * Common instance types of Graviton2, with which Fargate on ARM began. A zone that offers none of them has no ARM
 * machines.
 */
const armMachines = ['m6g.large', 'c6g.large', 't4g.small'];

const indexTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
];
const manifestTypes = [
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
];

/** Reads the account with the caller's own permissions. */
export function readAccount(access: AwsAccess, now: () => Date): Account {
  const config = clientOf(access);
  const ec2 = new EC2Client(config);
  const quotas = new ServiceQuotasClient(config);
  let stacks: Promise<StackView[]> | undefined;
  return {
    async identity() {
      const sts = new STSClient(config);
      const { Account: account = '', Arn: arn = '' } = await ask('sts:GetCallerIdentity', () =>
        sts.send(new GetCallerIdentityCommand({})),
      );
      return { account, arn };
    },
    async zones(endpointServices) {
      const names = endpointServices.map((service) => `com.amazonaws.${access.region}.${service}`);
      const { AvailabilityZones = [] } = await ask('ec2:DescribeAvailabilityZones', () =>
        ec2.send(
          new DescribeAvailabilityZonesCommand({
            Filters: [{ Name: 'zone-type', Values: ['availability-zone'] }],
          }),
        ),
      );
      const { InstanceTypeOfferings = [] } = await ask('ec2:DescribeInstanceTypeOfferings', () =>
        ec2.send(
          new DescribeInstanceTypeOfferingsCommand({
            LocationType: 'availability-zone-id',
            Filters: [{ Name: 'instance-type', Values: armMachines }],
          }),
        ),
      );
      const { ServiceDetails = [] } = await ask('ec2:DescribeVpcEndpointServices', () =>
        ec2.send(
          new DescribeVpcEndpointServicesCommand({ Filters: [{ Name: 'service-name', Values: names }] }),
        ),
      );
      return AvailabilityZones.map(({ ZoneId: id = '', ZoneName: name = '', State }) => ({
        id,
        name,
        isAvailable: State === 'available',
        hasArm: InstanceTypeOfferings.some(({ Location }) => Location === id),
        lacks: endpointServices.filter(
          (_, index) =>
            !ServiceDetails.some(
              ({ ServiceName, AvailabilityZones: zones }) =>
                ServiceName === names[index] && zones?.includes(name),
            ),
        ),
      }));
    },
    quota: ({ service: ServiceCode, code: QuotaCode }) =>
      ask('servicequotas:GetServiceQuota', async () => {
        const applied = await quotas
          .send(new GetServiceQuotaCommand({ ServiceCode, QuotaCode }))
          .catch((error) => {
            // "If the applied quota value is not available for a quota, the quota is not retrieved" (API reference).
            if (answered(error, 'NoSuchResourceException')) return undefined;
            throw error;
          });
        const { Quota } =
          applied ??
          (await ask('servicequotas:GetAWSDefaultServiceQuota', () =>
            quotas.send(new GetAWSDefaultServiceQuotaCommand({ ServiceCode, QuotaCode })),
          ));
        return Quota?.Value ?? 0;
      }),
    vcpusInUse: (service) =>
      ask('cloudwatch:GetMetricData', async () => {
        const usage = await readMetricData(new CloudWatchClient(config), {
          StartTime: new Date(now().getTime() - 15 * 60_000),
          EndTime: now(),
          MetricDataQueries: [{ Id: 'used', MetricStat: vcpuUsage(service) }],
        });
        return usage.get('used')?.values[0];
      }),
    async retirementDays() {
      const command = new ListAccountSettingsCommand({
        name: 'fargateTaskRetirementWaitPeriod',
        effectiveSettings: true,
      });
      const { settings = [] } = await ask('ecs:ListAccountSettings', () =>
        new ECSClient(config).send(command),
      );
      const value = settings[0]?.value;
      return value === undefined ? undefined : Number(value);
    },
    async lambdaConcurrency() {
      const { AccountLimit } = await ask('lambda:GetAccountSettings', () =>
        new LambdaClient(config).send(new GetAccountSettingsCommand({})),
      );
      return AccountLimit?.UnreservedConcurrentExecutions ?? 0;
    },
    vpcs: () =>
      ask('ec2:DescribeVpcs', async () => {
        let count = 0;
        for await (const { Vpcs = [] } of paginateDescribeVpcs({ client: ec2 }, {})) count += Vpcs.length;
        return count;
      }),
    gatewayEndpoints: () =>
      ask('ec2:DescribeVpcEndpoints', async () => {
        let count = 0;
        for await (const { VpcEndpoints = [] } of paginateDescribeVpcEndpoints({ client: ec2 }, {}))
          count += VpcEndpoints.filter(({ VpcEndpointType }) => VpcEndpointType === 'Gateway').length;
        return count;
      }),
    existingVpc: (vpcId) => readVpc(ec2, vpcId),
    elasticIps: () =>
      ask('ec2:DescribeAddresses', async () => {
        const { Addresses = [] } = await ec2.send(new DescribeAddressesCommand({}));
        return Addresses.length;
      }),
    gp3GiB: () =>
      ask('ec2:DescribeVolumes', async () => {
        const Filters = [{ Name: 'volume-type', Values: ['gp3'] }];
        let total = 0;
        for await (const page of paginateDescribeVolumes({ client: ec2, pageSize: 500 }, { Filters }))
          for (const { Size = 0 } of page.Volumes ?? []) total += Size;
        return total;
      }),
    interfacesInFullestZone: () =>
      ask('ec2:DescribeNetworkInterfaces', async () => {
        const counts = new Map<string, number>();
        for await (const page of paginateDescribeNetworkInterfaces({ client: ec2, pageSize: 1_000 }, {}))
          for (const { AvailabilityZone: zone = '' } of page.NetworkInterfaces ?? [])
            counts.set(zone, (counts.get(zone) ?? 0) + 1);
        return Math.max(0, ...counts.values());
      }),
    stacks() {
      stacks ??= readStacks(access);
      return stacks;
    },
    image: ({ account, region, repository, reference }) =>
      ask('ecr:BatchGetImage', async () => {
        const { images = [] } = await new ECRClient({ ...config, region })
          .send(
            new BatchGetImageCommand({
              registryId: account,
              repositoryName: repository,
              imageIds: [reference],
              acceptedMediaTypes: [...indexTypes, ...manifestTypes],
            }),
          )
          .catch((error) => {
            if (answered(error, 'RepositoryNotFoundException')) return { images: [] };
            throw error;
          });
        const [image] = images;
        return image === undefined ? 'missing' : machinesOf(image.imageManifest ?? '{}');
      }),
  };
}

/** "Amazon ECS User Guide, AWS Fargate usage metrics", "Amazon EC2 User Guide, Amazon EC2 usage metrics". */
const vcpuUsage = (service: 'Fargate' | 'EC2') => ({
  Metric: {
    Namespace: 'AWS/Usage',
    MetricName: 'ResourceCount',
    Dimensions: [
      { Name: 'Service', Value: service },
      { Name: 'Type', Value: 'Resource' },
      { Name: 'Resource', Value: 'vCPU' },
      { Name: 'Class', Value: 'Standard/OnDemand' },
    ],
  },
  Period: 300,
  Stat: 'Maximum',
});

/**
 * Only an image index names platforms. An image that was pushed for a single platform names it in its configuration,
 * which this does not read.
 */
function machinesOf(manifest: string): string[] {
  const { manifests = [] } = JSON.parse(manifest) as {
    manifests?: { platform?: { os?: string; architecture?: string } }[];
  };
  return manifests.flatMap(({ platform }) =>
    platform?.architecture === undefined || platform.architecture === 'unknown'
      ? []
      : [`${platform.os}/${platform.architecture}`],
  );
}
