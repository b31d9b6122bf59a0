import { inputs, inputsType } from '../../lambdas/functions/inputs/inputs.ts';
import { containsBlock } from '../../lib/cidr.ts';
import { physicalName, stableHex } from '../aws/names.ts';
import type { CloudContext, Provisioned, ResourceProvider, TemplateResource } from '../aws/service.ts';
import { checkEndpoint } from './vpc-endpoints.ts';

type Describe = (
  resource: TemplateResource,
  id: (prefix: string) => string,
  context: CloudContext,
) => Provisioned;

const plain =
  (prefix: string, attribute?: string): Describe =>
  (_resource, id) => {
    const ref = id(prefix);
    return { ref, attributes: attribute ? { [attribute]: ref } : {} };
  };

/**
 * Types that are accepted without anything behind them, because nothing of this project's behaviour on one machine
 * depends on them: all traffic is loopback, logs are files. Every other type without a provider fails at start.
 */
export const metadataTypes: Readonly<Record<string, Describe>> = {
  'AWS::CDK::Metadata': plain('metadata'),
  'AWS::EC2::VPC': ({ properties }, id) => {
    const ref = id('vpc');
    const attributes = {
      VpcId: ref,
      CidrBlock: properties.CidrBlock,
      DefaultSecurityGroup: id('sg'),
      DefaultNetworkAcl: id('acl'),
    };
    return { ref, attributes };
  },
  'AWS::EC2::Subnet': ({ properties }, id, { region }) => {
    const ref = id('subnet');
    const { AvailabilityZoneId, VpcId, CidrBlock } = properties;
    // AWS maps the numbers of zone ids to letters differently in each account. Here 1 is a, 2 is b, and so on.
    const letter = String.fromCharCode(96 + Number(/\d+$/.exec(AvailabilityZoneId ?? '')?.[0] ?? 1));
    const AvailabilityZone = properties.AvailabilityZone ?? `${region}${letter}`;
    return { ref, attributes: { SubnetId: ref, AvailabilityZone, VpcId, CidrBlock } };
  },
  'AWS::EC2::RouteTable': plain('rtb', 'RouteTableId'),
  'AWS::EC2::Route': plain('r'),
  'AWS::EC2::SubnetRouteTableAssociation': plain('rtbassoc', 'Id'),
  'AWS::EC2::InternetGateway': plain('igw', 'InternetGatewayId'),
  'AWS::EC2::VPCGatewayAttachment': plain('igw-attach'),
  'AWS::EC2::EIP': plain('eipalloc', 'AllocationId'),
  'AWS::EC2::NatGateway': plain('nat', 'NatGatewayId'),
  'AWS::EC2::Instance': plain('i', 'InstanceId'),
  'AWS::IAM::InstanceProfile': plain('profile', 'Arn'),
  'AWS::EC2::SecurityGroup': ({ properties }, id) => {
    const ref = id('sg');
    return { ref, attributes: { GroupId: ref, Id: ref, VpcId: properties.VpcId ?? '' } };
  },
  'AWS::EC2::SecurityGroupIngress': plain('sgr', 'Id'),
  'AWS::EC2::SecurityGroupEgress': plain('sgr', 'Id'),
  'AWS::EC2::NetworkAcl': plain('acl', 'Id'),
  'AWS::EC2::NetworkAclEntry': plain('acle', 'Id'),
  'AWS::EC2::SubnetNetworkAclAssociation': plain('aclassoc', 'AssociationId'),
  'AWS::EC2::VPCEndpoint': (resource, id, { registry }) => {
    checkEndpoint(registry, resource);
    const { properties } = resource;
    const ref = id('vpce');
    const service = String(properties.ServiceName).split('.').at(-1);
    // A list on AWS. Here it has one element: the name for all zones.
    const DnsEntries = `${id('Z').slice(2).toUpperCase()}:${ref}.${service}.vpce.amazonaws.com`;
    return { ref, attributes: { Id: ref, DnsEntries } };
  },
  'AWS::Route53::HostedZone': plain('Z', 'Id'),
  'AWS::Route53::RecordSet': ({ properties }) => ({ ref: properties.Name }),
  'AWS::EC2::FlowLog': plain('fl', 'Id'),
  'AWS::Logs::LogGroup': (resource, _id, { region, accountId }) => {
    const ref = resource.properties.LogGroupName ?? physicalName(resource);
    return { ref, attributes: { Arn: `arn:aws:logs:${region}:${accountId}:log-group:${ref}:*` } };
  },
  'AWS::SSM::Parameter': (resource) => ({
    ref: physicalName(resource),
    attributes: { Value: resource.properties.Value },
  }),
  'AWS::Logs::ResourcePolicy': plain('logs-policy'),
  // CDK's own custom resource that empties the default security group's rules: there are no security groups here.
  'Custom::VpcRestrictDefaultSG': plain('restrict-default-sg'),
  // CDK's own custom resource that empties a bucket with its stack. The cloud's own stacks go with its state.
  'Custom::S3AutoDeleteObjects': plain('auto-delete-objects'),
  // A replication rule applies at once here, and the S3 service runs the job.
  'Custom::Wait': plain('wait'),
  'Custom::BatchReplication': plain('batch-replication'),
  // No function runs yet while the cloud starts, so its code is called directly. A deploy invokes the function.
  [inputsType]: ({ properties }) => {
    const { physicalId, data, reason } = inputs({ RequestType: 'Create', ResourceProperties: properties });
    if (data === undefined) throw new Error(reason);
    return { ref: physicalId, attributes: { ...data } };
  },
};

export function metadataProvider(context: CloudContext): ResourceProvider {
  return {
    types: Object.keys(metadataTypes),
    provision: async (resource) => {
      const id = (prefix: string): string =>
        `${prefix}-${stableHex(17, prefix, resource.stack, resource.logicalId)}`;
      return metadataTypes[resource.type]!(resource, id, context);
    },
    remove: async () => {},
  };
}

/** Whether an IPv4 address lies in a block such as `127.20.0.0/16`. */
export const inBlock = (address: string, block: string): boolean => containsBlock(block, `${address}/32`);
