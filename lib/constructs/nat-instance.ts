import { CfnOutput, Duration, Stack } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { Ec2Action, Ec2InstanceAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { acknowledge } from '../acknowledge.ts';
import { ports } from '../ports.ts';

export interface NatInstanceProps {
  readonly vpc: ec2.Vpc;
  readonly vpcCidr: string;
  readonly instanceType: string;
  /** Where the instance is. The subnet has to give it a public address. */
  readonly subnet: ec2.PublicSubnet;
  readonly forTunnels: boolean;
}

const https = ec2.Port.tcp(443);

/**
 * Replaces CDK's own commands, which fail on the smallest instances: 512 MB are too little for dnf plus the agent
 * that updates itself, and the two wait for each other's lock (aws/aws-cdk#36717, amazonlinux/amazon-linux-2023#397 and
 * #404). These settings survive a reboot.
 */
const setUp = [
  'set -eu',
  'dd if=/dev/zero of=/swapfile bs=1M count=512',
  'chmod 600 /swapfile',
  'mkswap /swapfile',
  'swapon /swapfile',
  "echo '/swapfile none swap defaults 0 0' >> /etc/fstab",
  // aws-cfn-bootstrap provides cfn-signal, which some images lack (amazonlinux/amazon-linux-2023#768).
  'until dnf install -y iptables-services aws-cfn-bootstrap; do sleep 5; done',
  'echo net.ipv4.ip_forward=1 > /etc/sysctl.d/90-nat.conf',
  'sysctl -p /etc/sysctl.d/90-nat.conf',
  'systemctl enable --now iptables',
  'iptables -F FORWARD',
  `iptables -t nat -A POSTROUTING -o "$(ip -4 route show default | awk '{ print $5; exit }')" -j MASQUERADE`,
  'iptables-save > /etc/sysconfig/iptables',
];

/**
 * The cheapest egress: one small instance in one zone, for HTTPS only. If its host fails, EC2 moves it to other
 * hardware with the same id, which the routes name ("simplified automatic recovery", on by default, EC2 User Guide). If
 * its system hangs, an alarm reboots it. A stopped or terminated instance does not come back by itself.
 */
export class NatInstance extends Construct {
  readonly instanceId: string;

  constructor(
    scope: Construct,
    id: string,
    { vpc, vpcCidr, instanceType, subnet, forTunnels }: NatInstanceProps,
  ) {
    super(scope, id);
    const userData = ec2.UserData.forLinux();
    userData.addCommands(...setUp);
    const provider = ec2.NatProvider.instanceV2({
      instanceType: new ec2.InstanceType(instanceType),
      defaultAllowedTraffic: ec2.NatTrafficDirection.NONE,
      userData,
    });
    provider.configureNat({ vpc, natSubnets: [subnet], privateSubnets: [] });
    provider.connections.allowFrom(ec2.Peer.ipv4(vpcCidr), https, 'HTTPS from members and functions');
    provider.connections.allowTo(ec2.Peer.anyIpv4(), https, 'HTTPS to AWS and image registries');
    const [instance] = provider.gatewayInstances as [ec2.Instance];
    instance.node.addDependency(subnet.internetConnectivityEstablished);
    this.instanceId = instance.instanceId;
    // A deploy waits until the instance forwards, and fails if it never does. A newer image makes another instance, and
    // the routes change to that one when it is ready.
    userData.addSignalOnExitCommand(instance);
    const resource = instance.node.defaultChild as ec2.CfnInstance;
    resource.cfnOptions.creationPolicy = { resourceSignal: { count: 1, timeout: 'PT15M' } };
    resource.blockDeviceMappings = [
      { deviceName: '/dev/xvda', ebs: { encrypted: true, volumeType: 'gp3', deleteOnTermination: true } },
    ];
    acknowledge(
      instance,
      'It holds nothing, its status checks are free without detailed monitoring, and a protected one could be neither replaced nor destroyed.',
      'AwsSolutions-EC28',
      'AwsSolutions-EC29',
    );
    this.rebootWhenItHangs();
    if (forTunnels) this.allowTunnels(instance, vpcCidr);
  }

  /** The agent of Systems Manager connects outward by HTTPS, so the instance needs no inbound rule for a tunnel. */
  private allowTunnels(instance: ec2.Instance, vpcCidr: string): void {
    const policy = 'AmazonSSMManagedInstanceCore';
    instance.role.addManagedPolicy(iam.ManagedPolicy.fromAwsManagedPolicyName(policy));
    acknowledge(
      instance,
      'AWS maintains this policy for the agent of Systems Manager.',
      `AwsSolutions-IAM4[Policy::arn:<AWS::Partition>:iam::aws:policy/${policy}]`,
    );
    for (const port of [ports.client, ports.http])
      instance.connections.allowTo(ec2.Peer.ipv4(vpcCidr), ec2.Port.tcp(port), 'Tunnels to tenants (mTLS)');
  }

  /**
   * EC2's automatic recovery watches the status check of the host only, so this alarm watches that of the instance.
   * Three minutes, as AWS advises ("Adding reboot actions to CloudWatch alarms").
   */
  private rebootWhenItHangs(): void {
    const alarm = new cloudwatch.Alarm(this, 'Hangs', {
      alarmDescription: `The NAT instance of ${Stack.of(this).stackName} does not answer: CloudWatch reboots it. This alarm does not page.`,
      metric: new cloudwatch.Metric({
        namespace: 'AWS/EC2',
        metricName: 'StatusCheckFailed_Instance',
        dimensionsMap: { InstanceId: this.instanceId },
        statistic: 'Maximum',
        period: Duration.minutes(1),
      }),
      threshold: 1,
      evaluationPeriods: 3,
      treatMissingData: cloudwatch.TreatMissingData.NOT_BREACHING,
    });
    alarm.addAlarmAction(new Ec2Action(Ec2InstanceAction.REBOOT));
    new CfnOutput(Stack.of(this), 'NatInstanceId', { value: this.instanceId });
  }
}
