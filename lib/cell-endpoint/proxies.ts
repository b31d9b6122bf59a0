import { Duration, RemovalPolicy } from 'aws-cdk-lib';
import type * as ec2 from 'aws-cdk-lib/aws-ec2';
import { Platform } from 'aws-cdk-lib/aws-ecr-assets';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import * as logs from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { metricNamespace } from '../../contracts/api/monitoring/tenant-metrics.ts';
import { sizeClasses } from '../../contracts/spec/sizes.ts';
import { cellDimension } from '../../lambdas/model/metric.ts';
import { acknowledge } from '../acknowledge.ts';
import type { CellEndpointConfig, Config } from '../config.ts';
import { imageAt } from '../constructs/node-image.ts';
import { executionRole } from '../constructs/task-roles.ts';
import { ports } from '../ports.ts';
import { endpointMetrics } from './metrics.ts';
import { proxyContainer, proxyHealth, proxyImageFolder } from './proxy-container.ts';

export interface ProxiesProps {
  readonly config: Pick<Config, 'deploymentName' | 'ephemeral' | 'logRetentionDays'>;
  readonly settings: CellEndpointConfig;
  readonly cell: { readonly id: string; readonly namespaceName: string };
  readonly vpc: ec2.IVpc;
  readonly securityGroup: ec2.ISecurityGroup;
}

const containerName = 'proxy';

/** One proxy in each zone. A Fargate service behind a Network Load Balancer, as in restatedev/byoc (lib/byoc.ts). */
export class Proxies extends Construct {
  readonly service: ecs.FargateService;
  readonly logGroup: logs.LogGroup;

  constructor(scope: Construct, id: string, props: ProxiesProps) {
    super(scope, id);
    const { config, vpc } = props;
    this.logGroup = new logs.LogGroup(this, 'Logs', {
      retention: config.logRetentionDays,
      removalPolicy: config.ephemeral ? RemovalPolicy.DESTROY : RemovalPolicy.RETAIN,
    });
    for (const [field, { name }] of Object.entries(endpointMetrics))
      this.logGroup.addMetricFilter(name, {
        filterPattern: logs.FilterPattern.stringValue('$.message', '=', 'connections'),
        metricNamespace: metricNamespace(config.deploymentName),
        metricName: name,
        metricValue: `$.${field}`,
        dimensions: { [cellDimension]: '$.cell' },
      });

    // Not the members' cluster, in which the functions may stop any task.
    const cluster = new ecs.Cluster(this, 'Cluster', { vpc });
    acknowledge(
      cluster,
      'Container Insights bills each metric of each task; ECS reports the CPU and memory of a service for free.',
      'AwsSolutions-ECS4',
    );
    this.service = new ecs.FargateService(this, 'Service', {
      cluster,
      taskDefinition: this.#addTaskDefinition(props),
      desiredCount: vpc.isolatedSubnets.length,
      vpcSubnets: { subnets: vpc.isolatedSubnets },
      securityGroups: [props.securityGroup],
      availabilityZoneRebalancing: ecs.AvailabilityZoneRebalancing.ENABLED,
      minHealthyPercent: 100,
      maxHealthyPercent: 200,
      circuitBreaker: { rollback: true },
      propagateTags: ecs.PropagatedTagSource.SERVICE,
    });
  }

  target(containerPort: number): ecs.IEcsLoadBalancerTarget {
    return this.service.loadBalancerTarget({ containerName, containerPort });
  }

  #addTaskDefinition({ settings, cell }: ProxiesProps): ecs.FargateTaskDefinition {
    const { cpu, memory } = sizeClasses[settings.size];
    const definition = new ecs.FargateTaskDefinition(this, 'Definition', {
      cpu,
      memoryLimitMiB: memory,
      runtimePlatform: {
        cpuArchitecture: ecs.CpuArchitecture.ARM64,
        operatingSystemFamily: ecs.OperatingSystemFamily.LINUX,
      },
      executionRole: executionRole(this, 'etcd-nanny: ECS starts proxies'),
    });
    const linuxParameters = new ecs.LinuxParameters(this, 'Linux');
    linuxParameters.dropCapabilities(ecs.Capability.ALL);
    definition.addContainer(containerName, {
      ...proxyContainer(cell, settings),
      image:
        settings.imageUri === undefined
          ? ecs.ContainerImage.fromAsset(proxyImageFolder, { platform: Platform.LINUX_ARM64 })
          : imageAt(this, 'Repository', settings.imageUri),
      // The user `haproxy` of the official image (docker-library/haproxy, 3.2/alpine/Dockerfile).
      user: '99:99',
      readonlyRootFilesystem: true,
      linuxParameters,
      portMappings: [ports.client, ports.http, proxyHealth.port].map((containerPort) => ({ containerPort })),
      // Two for each connection.
      ulimits: [{ name: ecs.UlimitName.NOFILE, softLimit: 65_535, hardLimit: 65_535 }],
      logging: ecs.LogDrivers.awsLogs({
        logGroup: this.logGroup,
        streamPrefix: containerName,
        mode: ecs.AwsLogDriverMode.NON_BLOCKING,
      }),
      enableRestartPolicy: true,
      restartAttemptPeriod: Duration.seconds(60),
    });
    acknowledge(
      definition,
      "The variables are the proxy's configuration. It has no secrets, because it does not terminate TLS.",
      'AwsSolutions-ECS2',
    );
    return definition;
  }
}
