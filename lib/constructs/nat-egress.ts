import * as ec2 from 'aws-cdk-lib/aws-ec2';
import { Construct } from 'constructs';
import { blockWithin } from '../cidr.ts';
import type { Config } from '../config.ts';
import { NatInstance } from './nat-instance.ts';

export interface NatEgressProps {
  readonly vpc: ec2.Vpc;
  readonly vpcCidr: string;
  /** `nat`: a gateway a zone. The others are in the first zone, without which no member can be started anywhere. */
  readonly egress: Exclude<Config['egress'], 'endpoints' | 'existing'>;
  readonly instanceType: Config['natInstanceType'];
  /** Whether `nanny tunnel` can go through a NAT instance. */
  readonly forTunnels: boolean;
}

/** Index of the block's last quarter. The members' subnets take the other three. */
const lastQuarter = 3;

/**
 * Gives the members' subnets outbound access. It only adds default routes, and public subnets in the unused quarter of
 * the block, so a cell can switch between endpoints and NAT without affecting a subnet or a member.
 */
export class NatEgress extends Construct {
  constructor(scope: Construct, id: string, { vpc, vpcCidr, egress, ...instance }: NatEgressProps) {
    super(scope, id);
    const gateway = new ec2.CfnInternetGateway(this, 'InternetGateway');
    const attachment = new ec2.CfnVPCGatewayAttachment(this, 'Attachment', {
      vpcId: vpc.vpcId,
      internetGatewayId: gateway.ref,
    });
    const prefix = Number(vpcCidr.split('/')[1]) + 2;
    const zones = egress === 'nat' ? vpc.isolatedSubnets : vpc.isolatedSubnets.slice(0, 1);
    const nats = zones.map((members, index): Pick<ec2.CfnRouteProps, 'natGatewayId' | 'instanceId'> => {
      const subnet = new ec2.PublicSubnet(this, `Public${index + 1}`, {
        vpcId: vpc.vpcId,
        availabilityZone: (members.node.defaultChild as ec2.CfnSubnet).attrAvailabilityZone,
        cidrBlock: blockWithin(vpcCidr, 28, lastQuarter * 2 ** (28 - prefix) + index),
        mapPublicIpOnLaunch: egress === 'nat-instance',
      });
      subnet.addDefaultInternetRoute(gateway.ref, attachment);
      if (egress !== 'nat-instance') return { natGatewayId: subnet.addNatGateway().ref };
      const { instanceId } = new NatInstance(this, 'Instance', { vpc, vpcCidr, subnet, ...instance });
      return { instanceId };
    });
    for (const [index, members] of vpc.isolatedSubnets.entries())
      new ec2.CfnRoute(this, `Out${index + 1}`, {
        routeTableId: members.routeTable.routeTableId,
        destinationCidrBlock: '0.0.0.0/0',
        ...(nats[index] ?? nats[0]),
      });
  }
}
